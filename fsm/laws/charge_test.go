package laws

import (
	"bytes"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// charge bills a job whose hold is open, has ended, was refused, never came, or is not named.
func (g *generator) charge(a *action) bool {
	g.spend(a)
	a.Amount *= pick[int64](g, 0, 1, 1, 1, 1, 2, 10)
	holds := g.earlier(format.KindHold)
	switch n := g.IntN(10); {
	case n < 4 && g.openHold(a):
	case n < 8 && len(holds) > 0:
		a.Hold = pick(g, holds...).ID
	case g.oneIn(2):
		a.Hold = g.id()
	}
	if i := slices.IndexFunc(holds, func(h action) bool { return bytes.Equal(h.ID, a.Hold) }); i >= 0 && !g.oneIn(10) {
		a.Debit, a.account = holds[i].Debit, holds[i].account
	}
	return g.follows(format.Version10)
}

// earlier returns the actions of a kind that both runs have had, whether or not they took effect.
func (g *generator) earlier(kind format.Kind) (actions []action) {
	for _, s := range g.steps {
		for _, a := range s.actions {
			if a.Kind == kind && s.twin == alike {
				actions = append(actions, a)
			}
		}
	}
	return actions
}

// recallCharges adds to charges what a leader finds in history: their entries, and the ends of
// their holds.
func (r *run) recallCharges(ops []format.Operation) {
	found := make([]*format.Entry, len(ops))
	for i := range ops {
		if op := &ops[i]; op.Kind == format.KindCharge && r.firsts[string(op.ID)] != 0 {
			found[i] = &r.entries[r.firsts[string(op.ID)]-1]
		}
	}
	r.state.SetFound(ops, found)
	for _, op := range r.state.LackingHolds(ops) {
		if op.Kind != format.KindCharge {
			continue
		}
		op.HoldEnd = &format.HoldEnd{}
		for i := range r.entries {
			if e := &r.entries[i]; bytes.Equal(e.Hold, op.Hold) && e.Remaining == 0 {
				*op.HoldEnd = format.HoldEndOf(e)
				op.OwnFacts().HoldInParts = e.InParts
				op.Facts.HoldCode = r.entries[r.firsts[string(op.Hold)]-1].Code
			}
		}
	}
}

// charging has the kinds of histories that are mostly about jobs.
var charging = []format.Kind{
	format.KindCharge, format.KindCharge, format.KindCharge, format.KindCharge, format.KindHold, format.KindHold, format.KindHold,
	format.KindVoid, format.KindCapture, format.KindCredit, format.KindCredit, format.KindGrant, format.KindGrant, format.KindRefund,
	format.KindSetLimits, format.KindSetVelocity, format.KindSetTopUp, format.KindSettleTopUp,
}

func TestJobsAreChargedOnceInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 8, version: newest, only: charging}, 2*histories, map[string]bool{})
}

func TestHistoriesHaveEveryOutcomeOfACharge(t *testing.T) {
	seen := map[string]bool{}
	for n := range uint64(histories) {
		_, p := generate(history{law: 8, version: newest, only: charging}, 1, n)
		for _, s := range p.first.steps {
			if len(s.Operations) != 1 || s.Operations[0].Kind != format.KindCharge {
				continue
			}
			res, e := s.Results[0], &format.Entry{}
			if res.Code == format.CodeApplied && res.Sequence != 0 {
				e = &p.first.entries[res.Sequence-1]
			}
			hadHold := p.first.firsts[string(s.Operations[0].Hold)] != 0
			for outcome, is := range map[string]bool{
				"releases a part of its hold":     e.Kind == format.EntryHoldCaptured && e.Released > 0,
				"overruns its hold in part":       e.More().Excess > 0 && res.Uncharged > 0,
				"voids its hold":                  e.Kind == format.EntryHoldVoided,
				"follows the end of its hold":     e.Kind == format.EntryDebit && hadHold,
				"books nothing":                   res.Amount == 0 && res.Uncharged > 0,
				"draws grants for a child":        len(e.More().Parts) > 0 && len(e.More().Levels) > 0,
				"is repeated after the id window": e.Time != 0 && s.Time-e.Time > int64(format.DefaultSettings().IDWindow),
				"is a conflict":                   res.Code == format.CodeConflict,
				"names another account's hold":    res.Code == format.CodeHoldMismatch,
				"names a hold in parts":           res.Code == format.CodeHoldInParts,
				"names a captured hold":           res.Code == format.CodeHoldCaptured,
				"takes a reserved hold":           e.Kind == format.EntryHoldCaptured && p.first.judge.jobNamed(e.Hold).reserved,
			} {
				seen[outcome] = seen[outcome] || is
			}
		}
	}
	if len(seen) == 0 {
		t.Error("no history has a charge")
	}
	for outcome, ok := range seen {
		if !ok {
			t.Errorf("no charge %s", outcome)
		}
	}
}
