package main

import (
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// lines of `go test -json`, shortened to what the report reads.
const (
	oneOfEach = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:7: wanted 1, found 2\n"}
{"Action":"fail","Package":"p","Test":"TestA"}
{"Action":"run","Package":"p","Test":"TestB"}
{"Action":"pass","Package":"p","Test":"TestB"}
{"Action":"run","Package":"p","Test":"TestC"}
{"Action":"output","Package":"p","Test":"TestC","Output":"    c_test.go:9: no network\n"}
{"Action":"skip","Package":"p","Test":"TestC"}
{"Action":"fail","Package":"p"}
`
	subtests = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"run","Package":"p","Test":"TestA/x"}
{"Action":"pass","Package":"p","Test":"TestA/x"}
{"Action":"run","Package":"p","Test":"TestA/y"}
{"Action":"fail","Package":"p","Test":"TestA/y"}
{"Action":"fail","Package":"p","Test":"TestA"}
{"Action":"fail","Package":"p"}
`
	panicked = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestA","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"p"}
`
	notBuilt = `{"ImportPath":"p [p.test]","Action":"build-output","Output":"p/a.go:3:1: syntax error\n"}
{"ImportPath":"p [p.test]","Action":"build-fail"}
{"Action":"fail","Package":"p","FailedBuild":"p [p.test]"}
`
	leaked = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Output":"goleak: found a goroutine\n"}
{"Action":"fail","Package":"p"}
`
	cutOff = `{"Action":"run","Package":"p","Test":"TestA"}
`
	failsOnce = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:7: by chance\n"}
{"Action":"fail","Package":"p","Test":"TestA"}
{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"fail","Package":"p"}
`
	hangsLater = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"p","Test":"TestA"}
` + panicked
	skipsOnce = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:9: no network\n"}
{"Action":"skip","Package":"p","Test":"TestA"}
` + good
	good = `{"Action":"run","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"p"}
`
)

func TestSummary(t *testing.T) {
	for name, c := range map[string]struct {
		events, summary, says string
		status                int
	}{
		"one of each":        {oneOfEach, "1 passed, 1 failed, 1 skipped", "wanted 1, found 2", 1},
		"skips have reasons": {oneOfEach, "1 passed, 1 failed, 1 skipped", "TestC: no network", 1},
		"subtests are tests": {subtests, "1 passed, 1 failed, 0 skipped", "TestA/y", 1},
		"panic":              {panicked, "0 passed, 1 failed, 0 skipped", "test timed out", 1},
		"does not build":     {notBuilt, "0 passed, 1 failed, 0 skipped", "syntax error", 1},
		"leak":               {leaked, "1 passed, 1 failed, 0 skipped", "found a goroutine", 1},
		"no end":             {cutOff, "0 passed, 1 failed, 0 skipped", "TestA", 1},
		"one round fails":    {failsOnce, "0 passed, 1 failed, 0 skipped", "by chance", 1},
		"one round hangs":    {hangsLater, "0 passed, 1 failed, 0 skipped", "test timed out", 1},
		"one round skips":    {skipsOnce, "0 passed, 0 failed, 1 skipped", "TestA: no network", 1},
		"all good":           {good, "1 passed, 0 failed, 0 skipped", "ok", 0},
		"two runs":           {good + good, "1 passed, 0 failed, 0 skipped", "ok", 0},
		"one of two fails":   {panicked + good, "0 passed, 1 failed, 0 skipped", "test timed out", 1},
		"nothing ran":        {"", "0 passed, 0 failed, 0 skipped", "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			r := newReport(&out, false)
			if err := r.read(strings.NewReader(c.events)); err != nil {
				t.Fatal(err)
			}
			status := r.finish()
			lines := strings.Split(strings.TrimRight(out.String(), "\n"), "\n")
			if last := lines[len(lines)-1]; last != c.summary || status != c.status {
				t.Errorf("last line %q and status %d, wanted %q and %d", last, status, c.summary, c.status)
			}
			if !strings.Contains(out.String(), c.says) {
				t.Errorf("%q is missing in:\n%s", c.says, out.String())
			}
		})
	}
}

func TestALongTestWithSubtestsIsNotLeftOnceItHasRun(t *testing.T) {
	skipped := strings.ReplaceAll(strings.TrimSuffix(skipsOnce, good), "no network", long.Reason) + `{"Action":"pass","Package":"p"}` + "\n"
	ran := strings.ReplaceAll(subtests, `"fail"`, `"pass"`)
	r := newReport(&strings.Builder{}, false)
	if err := r.read(strings.NewReader(skipped + ran + skipped)); err != nil {
		t.Fatal(err)
	}
	if left := r.with("long"); len(left) > 0 {
		t.Errorf("%v is left to make test-all", left)
	}
}

func TestRunsAreReadAtTheSameTime(t *testing.T) {
	var out strings.Builder
	r := newReport(&out, false)
	var runs sync.WaitGroup
	for _, name := range []string{"q", "s"} {
		runs.Go(func() {
			if err := r.read(strings.NewReader(strings.ReplaceAll(oneOfEach, `"p"`, `"`+name+`"`))); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()
	if r.finish(); !strings.HasSuffix(out.String(), "\n2 passed, 2 failed, 2 skipped\n") {
		t.Error(out.String())
	}
}

func TestStrictFailsOnlyForMissingTools(t *testing.T) {
	for reason, summary := range map[string]string{
		"no PgBouncer is installed here":                        "1 passed, 1 failed, 0 skipped",
		`exec: \"node\": executable file not found in /usr/bin`: "1 passed, 1 failed, 0 skipped",
		"it takes minutes: add -measure 10000000":               "1 passed, 0 failed, 1 skipped",
		"set BALLAST_SLOW=1":                                    "Tests left to `make test-slow`: 1\n\n1 passed, 0 failed, 0 skipped",
		"the kernel has no huge pages":                          "1 passed, 0 failed, 1 skipped",
	} {
		var out strings.Builder
		r := newReport(&out, false)
		r.strict = true
		events := strings.ReplaceAll(good, `"p"`, `"q"`) + strings.ReplaceAll(skipsOnce, "no network", reason)
		if err := r.read(strings.NewReader(events)); err != nil {
			t.Fatal(err)
		}
		if r.finish(); !strings.HasSuffix(out.String(), "\n"+summary+"\n") {
			t.Errorf("want %s:\n%s", summary, &out)
		}
	}
}

func TestTheSlowestComeFirst(t *testing.T) {
	const events = `{"Action":"pass","Package":"p","Test":"TestQuick","Elapsed":0.1}
{"Action":"pass","Package":"p","Test":"TestA","Elapsed":6}
{"Action":"pass","Package":"p","Test":"TestB","Elapsed":20}
{"Action":"pass","Package":"p","Test":"TestB","Elapsed":5}
{"Action":"pass","Package":"p","Elapsed":31.1}
`
	var out strings.Builder
	r := newReport(&out, false)
	if err := r.read(strings.NewReader(events)); err != nil {
		t.Fatal(err)
	}
	r.finish()
	const want = "slowest packages:\n   31.1 s  p\n\nslowest tests:\n   20.0 s  p TestB\n    6.0 s  p TestA\n\n3 passed"
	if !strings.Contains(out.String(), want) {
		t.Errorf("the report is:\n%s", &out)
	}
}
