package laws

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// A judge that has only the journal, as in the simulator, does not know the cluster version.
func TestNewTermsEndAWaitForAJudgeWithoutTheVersion(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	for _, threshold := range []int64{5000, 5000, 6000} {
		op := withThreshold(threshold)
		op.Caps[0] = format.Cap{Limit: 1, Window: int64(day)}
		c.send(op)
		if c.policy().Open != "" {
			c.send(settlement(format.OutcomeSucceeded))
		}
	}
	var j Judge
	heldBack := 0
	for _, step := range c.steps {
		for _, v := range j.Observe(&Step{Time: step.Time, Entries: step.Entries}) {
			t.Error(v)
		}
		for i := range step.Entries {
			if step.Entries[i].Kind == format.EntryTopUpHeldBack {
				heldBack++
			}
		}
	}
	if heldBack != 2 {
		t.Errorf("%d entries say that a top-up is held back, want one for each threshold", heldBack)
	}
}
