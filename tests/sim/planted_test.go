//go:build planted

package sim

import (
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// TestPlantedBugsAreFound turns on one known bug at a time, and plays the ordinary stories until
// one of them finds it. It needs the build of `make simulate-planted`.
func TestPlantedBugsAreFound(t *testing.T) {
	const most = 300
	for _, bug := range []struct{ variable, name, evidence string }{
		{"BALLAST_PLANT", "ack-before-commit", string(history.Lost)},
		{"BALLAST_PLANT", "stale-as-linearizable", string(history.WentBack)},
		{"BALLAST_PLANT", "forget-refusals", string(history.RefusedTookEffect)},
		{"BALLAST_PLANT", "unknown-as-not-done", string(history.NotDoneTookEffect)},
		{"BALLAST_PLANT", "charge-twice", string(history.AppliedTwice)},
		{"BALLAST_PLANT", "forget-refused-charges", string(history.Forgotten)},
		{"BALLAST_PLANT", "wrong-debt-limit", string(history.NotLinearizable)},
		{"BALLAST_UNGUARD", "confirmed-members", "a member on untouched data is refused"},
		{"BALLAST_UNGUARD", "keep-log", "an intact volume cannot be recovered"}, // its log was overwritten
		{"BALLAST_UNGUARD", "await-history", "an acknowledged entry cannot be read"},
		{"BALLAST_UNGUARD", "superseded", "the old history takes money"},
	} {
		t.Run(bug.name, func(t *testing.T) {
			t.Parallel()
			for seed := *firstSeed; seed < *firstSeed+most; seed++ {
				broken := playRepeatedly(t, *repeat, func() outcome { return playSeed(t, seed, bug.variable+"="+bug.name) }).Broken
				if i := slices.IndexFunc(broken, func(b string) bool { return strings.HasPrefix(b, bug.evidence) }); i >= 0 {
					t.Logf("seed %d finds it: %s", seed, broken[i])
					if repeatable() {
						t.Logf("to repeat it exactly: make simulate-planted BUG=%s SEED=%d ARGS=-light=%t", bug.name, seed, *light)
					}
					return
				}
			}
			t.Errorf("%d stories do not find it", most)
		})
	}
}
