package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// sample returns a package with one file of tests.
func sample(t *testing.T, folder, source string) goPackage {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a_test.go"), []byte("package a\n"+source), 0o600); err != nil {
		t.Fatal(err)
	}
	return goPackage{ImportPath: module + folder, Dir: dir, TestGoFiles: []string{"a_test.go"}}
}

func TestPlan(t *testing.T) {
	const startsGoroutine = `func TestA() { go work() }`
	packages := []goPackage{
		sample(t, "plain", ""), sample(t, "busy", startsGoroutine), sample(t, "client", startsGoroutine),
		sample(t, "tests/e2e", startsGoroutine), sample(t, "tests/e2e/model", startsGoroutine),
		sample(t, "tests/sim", ""), sample(t, "tests/years", ""),
	}
	t.Setenv("GOFLAGS", "")
	t.Setenv("BALLAST_SLOW", "")
	usual := newPlan(packages, needsRace, "")
	t.Setenv("BALLAST_SLOW", "1")
	slowTier := newPlan(packages, needsRace, "TestA")
	for name, c := range map[string]struct {
		batch batch
		want  string
	}{
		"quick":       {usual.quick, "plain busy client tests/e2e/model tests/sim"},
		"suites":      {usual.suites, "tests/e2e"},
		"alone":       {usual.alone, "tests/years"},
		"racing":      {usual.racing, "client"},
		"slow racing": {slowTier.racing, "busy client"},
	} {
		if got := strings.ReplaceAll(strings.Join(c.batch.packages, " "), module, ""); got != c.want {
			t.Errorf("%s has %s, want %s", name, got, c.want)
		}
	}
	for _, suites := range []batch{usual.suites, usual.alone, slowTier.suites} {
		if !slices.Contains(suites.flags, "-count=1") {
			t.Errorf("with the flags %q, a suite would pass without running after a change to the server", suites.flags)
		}
	}
	var got []string
	for _, p := range packages {
		got = append(got, partOf(p))
	}
	if want := strings.Fields("packages packages packages e2e packages packages others"); !slices.Equal(got, want) {
		t.Errorf("the parts are %q, want %q", got, want)
	}
}

func TestEachTestRunsInTheTierThatItStates(t *testing.T) {
	long.Test(t)
	for _, c := range []struct{ flag, slow, want string }{
		{"-all=false", "", "race detector: 3\n\nTests left to `make test-slow`: 1\n\n1 passed, 0 failed, 0 skipped\n"},
		{"-all", "", "Tests left to `make test-slow`: 1\n\n4 passed, 0 failed, 0 skipped\n"},
		{"-all", "1", "\n5 passed, 0 failed, 0 skipped\n"},
	} {
		t.Setenv("BALLAST_SLOW", c.slow)
		var out bytes.Buffer
		code := run(t.Context(), []string{c.flag, "./testdata/tiers"}, &out, t.Output())
		if code != 0 || !strings.HasSuffix(out.String(), c.want) || strings.Contains(out.String(), "test-all") == (c.flag == "-all") {
			t.Errorf("with %s and BALLAST_SLOW=%s, the status is %d, and the report is:\n%s", c.flag, c.slow, code, &out)
		}
	}
}
