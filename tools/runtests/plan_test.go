package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sample returns a package with one file of tests.
func sample(t *testing.T, importPath, source string) goPackage {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a_test.go"), []byte("package a\nimport \"testing\"\n"+source), 0o600); err != nil {
		t.Fatal(err)
	}
	p := goPackage{ImportPath: importPath, Dir: dir, TestGoFiles: []string{"a_test.go"}}
	p.parse()
	return p
}

// selected returns the tests that go test runs for a batch, as PACKAGE.TEST.
func selected(b batch) (tests []string) {
	pattern := func(flag, otherwise string) *regexp.Regexp {
		if i := slices.Index(b.flags, flag); i >= 0 {
			return regexp.MustCompile(b.flags[i+1])
		}
		return regexp.MustCompile(otherwise)
	}
	run := pattern("-run", "")
	skip := pattern("-skip", "^$")
	for _, p := range b.packages {
		for _, name := range testNames(p) {
			if run.MatchString(name) && !skip.MatchString(name) {
				tests = append(tests, filepath.Base(p.ImportPath)+"."+name)
			}
		}
	}
	return tests
}

func TestPlan(t *testing.T) {
	helper := sample(t, "m/internal/testing/db", `func Start(t *testing.T) { find(t) }; func find(t *testing.T) { t.Skipf("") }`)
	packages := []goPackage{
		sample(t, "m/plain", `import "m/internal/testing/db"
			func (f fixture) open(t *testing.T) { db.Start(t) }
			func TestAlone(t *testing.T) {}
			func TestDatabase(t *testing.T) { fixture{}.open(t) }
			func TestProperty(t *testing.T) { rapid.Check(t, func(t *rapid.T) { t.Skip() }) }`),
		sample(t, "m/busy", `func TestAlone(t *testing.T) { go work() }
			func TestTool(t *testing.T) { t.Run("", func(t *testing.T) { t.Skip() }) }
			func TestAgainstModel(t *testing.T) {}
			func TestDiskFaults(t *testing.T) { t.SkipNow() }`),
		sample(t, "m/namesake", `func TestTool(t *testing.T) {}`),
		sample(t, "m/client", `func TestLanes(t *testing.T) { go work() }; func TestTwins(t *testing.T) {}`),
		sample(t, "m/examples/demo", `func TestDemo(t *testing.T) {}`),
		sample(t, "m/tests/suite", `func TestCluster(t *testing.T) { go work() }`),
		sample(t, "m/tests/suite/model", `func TestModel(t *testing.T) { go work() }`),
	}
	s := findSkipping(append(packages, helper))
	t.Setenv("BALLAST_SLOW", "")
	usual := newPlan(packages, s, needsRace)
	t.Setenv("BALLAST_SLOW", "1")
	p := newPlan(packages, s, needsRace)
	for name, c := range map[string]struct {
		batch batch
		want  string
	}{
		"quick":  {p.quick, "plain.TestAlone plain.TestProperty busy.TestAlone client.TestLanes demo.TestDemo"},
		"suites": {p.suites, "suite.TestCluster"},
		"racing": {p.racing, "busy.TestAlone busy.TestTool client.TestLanes client.TestTwins"},
		"rest": {p.rest, "plain.TestDatabase busy.TestTool busy.TestAgainstModel busy.TestDiskFaults " +
			"namesake.TestTool client.TestTwins model.TestModel"},
		"usual racing":    {usual.racing, "client.TestLanes"},
		"matching racing": {p.matching("Tool").racing, "busy.TestTool"},
		"matching rest":   {p.matching("Tool").rest, "namesake.TestTool"},
	} {
		if got := strings.Join(selected(c.batch), " "); got != c.want {
			t.Errorf("%s has %s, want %s", name, got, c.want)
		}
	}
}

func TestEveryTestOfTheModuleRuns(t *testing.T) {
	packages, err := list(t.Context(), []string{"work"})
	if err != nil {
		t.Fatal(err)
	}
	p := newPlan(packages, findSkipping(packages), needsRace)
	quick := selected(p.quick)
	planned := slices.Concat(quick, selected(p.suites), selected(p.racing), selected(p.rest))
	for _, test := range selected(batch{packages: packages}) {
		if !slices.Contains(planned, test) {
			t.Errorf("nothing runs %s", test)
		}
	}
	for _, name := range lengthy {
		if !slices.ContainsFunc(planned, func(test string) bool { return strings.HasSuffix(test, "."+name) }) {
			t.Errorf("lengthy.go names %s, which does not exist", name)
		}
	}
	if !slices.Contains(quick, "demo.TestDemo") {
		t.Error("make test lacks the test that forms a cluster, kills its leader and compares the books")
	}
	if !slices.Contains(quick, "sim.TestStories") {
		t.Error("make test lacks the simulator's stories")
	}
	for _, pkg := range p.quick.packages {
		if len(testNames(pkg)) > 0 && len(selected(batch{p.quick.flags, []goPackage{pkg}})) == 0 {
			t.Errorf("make test runs no test of %s: add one that needs only Go", pkg.ImportPath)
		}
	}
}

func TestSuitesAreNeverAnsweredFromTheCache(t *testing.T) {
	t.Setenv("GOFLAGS", "")
	packages := []goPackage{sample(t, "m/tests/suite", `func TestCluster(t *testing.T) {}`)}
	p := newPlan(packages, findSkipping(packages), needsRace)
	for _, suites := range []batch{p.suites, p.matching("TestCluster").suites} {
		if !slices.Contains(suites.flags, "-count=1") {
			t.Errorf("with the flags %q, a suite would pass without running after a change to the server", suites.flags)
		}
	}
}
