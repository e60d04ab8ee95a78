package laws

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 15.

// stop says how an account itself is stopped.
type stop uint8

const (
	running stop = iota
	suspended
	frozen
)

func stopOf(isFrozen, isSuspended bool) stop {
	switch {
	case isSuspended:
		return suspended
	case isFrozen:
		return frozen
	}
	return running
}

// strictestStop returns the strictest stop of an account and its ancestors.
func (a *account) strictestStop() (strictest stop) {
	for level := a; level != nil; level = level.parent {
		strictest = max(strictest, level.stop)
	}
	return strictest
}

func (j *Judge) followStop(c *change) {
	switch e := c.entry; {
	case e.Kind == format.EntryFrozenSet:
		if c.stop == frozen && e.Suspended {
			j.report(15, c.account, "a suspension ends a freeze", "is suspended by entry %d", e.Sequence)
		}
		c.stop = stopOf(e.Frozen, e.Suspended)
	case e.Kind == format.EntryTopUpOpened && c.stop != running:
		j.report(15, c.account, "a stopped customer's card is charged", "is charged %d", e.TopUp.Amount)
	case c.startsWork():
		spender := c.account
		if levels := e.More().Levels; len(levels) > 0 {
			spender = j.accounts[levels[0].Slot]
		}
		if spender.strictestStop() != running {
			j.report(15, spender, "a stopped account starts new work", "has entry %d of kind %d", e.Sequence, e.Kind)
		}
	}
}

// startsWork reports whether a change is a hold, or takes money out for anything but running work
// or a correction.
func (c *change) startsWork() bool {
	e := c.entry
	if e.More().Overrun || e.More().OpeningBalance {
		return false
	}
	outflows := []format.EntryKind{format.EntryDebit, format.EntryTransfer, format.EntryUpTo, format.EntryPayout}
	paysOut := c.pays && slices.Contains(outflows, e.Kind)
	return paysOut || e.Kind == format.EntryHoldCreated
}

// judgeRunningWork checks that only a freeze keeps running work from paying.
func (j *Judge) judgeRunningWork(s *Step) {
	if len(s.Results) != 1 {
		return
	}
	op, res := &s.Operations[0], &s.Results[0]
	isRunningWork := op.Kind == format.KindCharge || op.Kind == format.KindCapture || op.GetTerms().Overrun ||
		op.Kind == format.KindSettleTopUp // of the top-up's source
	if !isRunningWork || res.Replayed || res.Code != format.CodeAccountFrozen || res.Side != format.SideDebit {
		return
	}
	if spender := j.accounts[res.Account-1]; spender.strictestStop() != frozen {
		j.report(15, spender, "running work cannot pay without a freeze", "is refused %s", op.ID)
	}
}
