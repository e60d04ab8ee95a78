package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// smokeTails runs tails at its smallest. It returns what was printed, and the directory of results.
func smokeTails(t *testing.T, flags string) (printed, results string) {
	t.Helper()
	dir := t.TempDir()
	results = t.TempDir()
	args := append(strings.Fields("tails --smoke --accounts 200 --rate 1000 --rounds 1 --steady 1s --resync 1s "+flags),
		"--dir", dir, "--out", results, "--ballastd", filepath.Join(testbuild.Programs(t, "ballastd"), "ballastd"))
	var out bytes.Buffer
	code := run(t.Context(), args, stdio{&out, &out})
	if code != exitDone {
		t.Fatalf("exit code %d\n%s", code, &out)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("%v is left on the disk, %v", left, err)
	}
	return out.String(), results
}

func wantMatch(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("want %s in\n%s", pattern, text)
	}
}

func TestTailsOfBallastWhileReplicasResynchronise(t *testing.T) {
	printed, results := smokeTails(t, "--systems ballast --phases resync --trace 100ms")
	wantMatch(t, printed, `resync: .*, [1-9]\d* resyncs`)
	traces, _ := filepath.Glob(filepath.Join(results, "round-1-resync-node-*.trace"))
	if len(traces) != 2 {
		t.Fatalf("traces: %v, want those of the two members that stay", traces)
	}
	if trace, err := os.ReadFile(traces[0]); err != nil || !bytes.HasPrefix(trace, []byte("go 1.")) {
		t.Errorf("%s is no execution trace: %v", traces[0], err)
	}
}

func TestTailsOfHoldsAndARestart(t *testing.T) {
	printed, _ := smokeTails(t, "--load prepaid --phases steady,restart")
	wantMatch(t, printed, `\| three replicas: median and p99 \| [\d.,]+ and [\d.,]+ ms \| p99`)
	wantMatch(t, printed, `\| a restart, and loading the snapshot alone \| [\d.]+ and [\d.]+ s \|`)
	wantMatch(t, printed, "Redis is skipped: it has no grants")
}

func TestTailsOfRedis(t *testing.T) {
	if _, err := exec.LookPath("redis-server"); err != nil {
		t.Skip(err)
	}
	printed, _ := smokeTails(t, "--systems redis")
	wantMatch(t, printed, `\| the longest call \| [\d.,]+ ms \|`)
	wantMatch(t, printed, `resync: .*, [1-9]\d* resyncs`)
}

func TestTailsRefusesWrongFlags(t *testing.T) {
	for _, flag := range []string{
		"--systems=etcd", "--systems=redis,redis", "--phases=", "--load=debits", "--steady=1500ms", "--resync=1h", "--accounts=-1",
		"--rate=0", "--rounds=0", "--trace=4m",
	} {
		var out bytes.Buffer
		name, _, _ := strings.Cut(flag, "=")
		if code := run(t.Context(), []string{"tails", flag}, stdio{&out, &out}); code != exitUsage || !strings.Contains(out.String(), name) {
			t.Errorf("%s: exit code %d, %q", flag, code, &out)
		}
	}
}
