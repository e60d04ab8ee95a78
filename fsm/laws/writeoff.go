package laws

import "github.com/ballastdb/ballast/fsm/format"

// This file has law 21, and laws 1 to 3 for write-offs. For these, a write-off counts as cash, and
// its reversal as the chargeback of that cash.

// writeOffs is what an account's write-offs mean for money that comes back.
type writeOffs struct {
	// writtenOff has what still stands of each write-off, by its entry.
	writtenOff map[uint64]int64
	// undone is the entry whose money has come back in this step, or 0. freeBefore is the free cash
	// that the account had before.
	undone     uint64
	freeBefore int64
	// isBack means that this step has brought written-off debt back, and isPaidByGrants that grants
	// have paid debt since.
	isBack, isPaidByGrants bool
}

// freeCash returns the plain balance that is not held.
func (a *account) freeCash() int64 { return a.plain() - a.held + a.pinned }

func (j *Judge) followWriteOffs(c *change) {
	switch e := c.entry; {
	case e.Kind == format.EntryDebtPaid && c.isBack && c.toPlain > 0:
		c.isPaidByGrants = true
	case e.More().WriteOff && c.pays:
		c.isBack = true
		if c.writtenOff[e.Original] -= e.Amount; c.writtenOff[e.Original] < 0 {
			j.report(21, c.account, "more comes back than was written off", "has %d left of entry %d", c.writtenOff[e.Original], e.Original)
		}
	case e.More().WriteOff:
		if c.writtenOff == nil {
			c.writtenOff = map[uint64]int64{}
		}
		c.writtenOff[e.Sequence] = e.Amount
		if c.plain() > 0 {
			j.report(21, c.account, "a write-off exceeds the debt", "has a plain balance of %d", c.plain())
		}
	case e.Kind == format.EntryReversal && !c.pays && c.undone == 0:
		c.undone, c.freeBefore = e.Original, c.freeCash()-c.toPlain
	}
}

// judgeWriteOffs checks that a step's reversal has freed no cash, if a later write-off still
// stands, and that the reversal of a write-off has taken cash before grants.
func (j *Judge) judgeWriteOffs(a *account, s *Step) {
	for sequence, stands := range a.writtenOff {
		if a.undone != 0 && len(s.Operations) == 1 && sequence > a.undone && stands > 0 && a.freeCash() > max(0, a.freeBefore) {
			j.report(21, a, "money comes back although debt stays written off", "has %d, and %d is written off", a.freeCash(), stands)
			break
		}
	}
	if a.isPaidByGrants && len(s.Operations) == 1 && a.freeCash() > 0 {
		if op := s.Operations[0]; op.Kind == format.KindReverse && op.GetSource().WriteOff {
			j.report(21, a, "grants pay a reversed write-off before cash does", "has %d in cash", a.freeCash())
		}
	}
	a.undone, a.isBack, a.isPaidByGrants = 0, false, false
}

// oweWrittenOff follows the reversal of a write-off. Whatever pays that debt has paid for what went
// before.
func (j *Judge) oweWrittenOff(c *change) {
	debt := -c.amount
	c.cash.add(c.amount, c.amount)
	c.otherDebt += c.entry.More().BadDebt
	j.oweWithoutCharge(c, debt, true)
}
