package sim

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/ballastdb/ballast/internal/pace"
)

// seedRuntime is set only in a build with the overlay, whose edits.go lists what the seed decides.
var seedRuntime func(seed uint64)

// ownFolder is the same path in every process, and leads to the process's working directory.
const ownFolder = "/proc/self/cwd"

// repeatable reports whether a seed always gives the same timeline.
func repeatable() bool {
	_, err := os.Stat(ownFolder)
	return seedRuntime != nil && err == nil
}

// enter returns a world's path for its folder. Paths appear in logs and messages, so they must not
// differ between repeatable runs.
func enter(dir string) string {
	if !repeatable() {
		return dir
	}
	check(os.Chdir(dir))
	return ownFolder
}

// removeChance makes the caller's next bubble depend on the seed alone, if this build can do so.
func removeChance(seed uint64) {
	if repeatable() {
		pace.ThreadTime = func() time.Duration { return 0 }
		cryptotest.SetGlobalRandom(new(testing.T), seed) // it refuses a parallel test, even one that runs alone
		seedRuntime(seed)
	}
}

// playRepeatedly calls play so many times, and fails if repeatable runs differ. Other runs end at
// the first broken promise.
func playRepeatedly(t *testing.T, times int, play func() outcome) outcome {
	t.Helper()
	o := play()
	for run := 2; run <= times && (repeatable() || len(o.Broken) == 0); run++ {
		before := o
		o = play()
		if difference := firstDifference(string(before.timeline), string(o.timeline)); difference != "" && repeatable() {
			t.Errorf("runs %d and %d differ, so something depends on the real machine (see tests/README.md): %s", run-1, run, difference)
			break
		}
	}
	return o
}

// firstDifference shows the first line in which two timelines differ. It returns "" if none does.
func firstDifference(a, b string) string {
	these, those := strings.Split(a+"\n(the end)", "\n"), strings.Split(b+"\n(the end)", "\n")
	for i := range min(len(these), len(those)) {
		if these[i] != those[i] {
			return fmt.Sprintf("line %d\n< %s\n> %s", i+1, these[i], those[i])
		}
	}
	return ""
}

// sayHowToRepeat prints the command for a test that has failed. choice has variables for make.
func sayHowToRepeat(t *testing.T, seed uint64, choice string) {
	t.Helper()
	switch {
	case !t.Failed():
	case repeatable():
		t.Logf("to repeat it exactly: make simulate SEED=%d SEEDS=1 %s", seed, choice)
	default:
		t.Logf("this run cannot be repeated exactly. To try it again: make simulate OVERLAY=off SEED=%d SEEDS=1 REPEAT=100 %s", seed, choice)
		t.Logf("to look for a failure that repeats: make simulate SEEDS=300 %s", choice)
	}
}

func TestFirstDifference(t *testing.T) {
	for other, want := range map[string]string{
		"a\nb": "", "a\nc\nd": "line 2\n< b\n> c", "a": "line 2\n< b\n> (the end)", "a\nb\nc": "line 3\n< (the end)\n> c",
	} {
		if got := firstDifference("a\nb", other); got != want {
			t.Errorf("%q: got %q, want %q", other, got, want)
		}
	}
}
