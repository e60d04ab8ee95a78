package fsm

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// The entry about an ended grant or a renewed allowance is *late*: it counts from an instant before
// its log time (see due.go in package ledger). This file lets reads go by that instant.

// ErrDue: late entries are still to be written, so the accounts do not add up yet. Try again when
// more is applied.
var ErrDue = errors.New("entries about ended grants are still being written")

// AwaitWritten waits until all entries that count from an instant up to at are written, as far as
// log time has come. Reads of many accounts or of system accounts need that, and so does a
// statement of a range that has ended.
func (f *FSM) AwaitWritten(ctx context.Context, at int64) error {
	for {
		var written bool
		var applied uint64
		f.ReadIndexed(func(s *ledger.State, index uint64) { written, applied = s.WrittenThrough(at), index })
		if written {
			return nil
		}
		if err := f.WaitApplied(ctx, applied+1); err != nil {
			return err
		}
	}
}

// Overdue returns how far the oldest late entry that is not written yet lies behind log time.
func (f *FSM) Overdue() (overdue time.Duration) {
	f.Read(func(s *ledger.State) { overdue = time.Duration(s.Overdue()) })
	return overdue
}

// ReadMoney does the same as ReadIndexed for a function that reads balances or grants. If their
// accounts are too far behind for one read, it waits for their entries and calls read again.
func (f *FSM) ReadMoney(ctx context.Context, read func(state *ledger.State, index uint64)) error {
	for {
		var inBudget bool
		var now int64
		f.ReadIndexed(func(s *ledger.State, index uint64) {
			inBudget, now = s.TryRead(func(s *ledger.State) { read(s, index) }), s.LogTime()
		})
		if inBudget {
			return nil
		}
		if err := f.AwaitWritten(ctx, now); err != nil {
			return err
		}
	}
}

// addLate adds the late entries that count by a time to a balance after the entries that were
// written by then.
func (w *walk) addLate(b *PastBalance, time int64) error {
	if !b.Account.System {
		b.Posted += b.Account.Unwritten
		b.Restricted += b.Account.UnwrittenRestricted
	}
	return w.eachLate(b.Account.System, b.Sequence, time, func(e *format.Entry) {
		b.Posted, b.LastSequence = b.Posted+e.ChangeOf(w.slot), e.Sequence
		b.Restricted += e.RestrictedOf(w.slot).Change
	})
}

// eachLate passes to do the account's entries above after that count by a time. For a customer they
// are the next ones in its statement, because the instants in a statement never go back. A system
// account's late entries lie between others.
func (w *walk) eachLate(system bool, after uint64, time int64, do func(*format.Entry)) error {
	if system {
		return w.reader.EachLate(w.goOn, after, w.newest, time, func(e *format.Entry) {
			if concerns(e, w.slot) {
				do(e)
			}
		})
	}
	return w.forward(after, w.newest, AllKinds, func(e *format.Entry) error {
		switch {
		case e.EffectiveTime() <= time:
			do(e)
		case !mayPrecedeLate(e):
			return errStopWalk
		}
		return nil
	})
}

// mayPrecedeLate reports whether an entry may have been written while earlier instants were still
// due. Before cluster version 4, catching up could open a top-up on its way. The last step of a
// catch-up may write only what follows from its earlier steps.
func mayPrecedeLate(e *format.Entry) bool {
	switch e.Kind {
	case format.EntryTopUpOpened, format.EntryTopUpHeldBack, format.EntryLowBalance, format.EntryBalanceRecovered, format.EntryAllowanceAlert:
		return true
	}
	return false
}

// EachLate passes to do the entries of all accounts, above after and up to until, that count by a
// time. after is the last entry that was written by then. It reads the journal on until a new log
// time begins with an entry that does not count by the time. Nothing that does was due any more
// then. It stops if goOn returns an error.
func (r *Reader) EachLate(goOn func() error, after, until uint64, time int64, do func(*format.Entry)) error {
	var e format.Entry
	for logTime := time; after < until; after, logTime = e.Sequence, e.Time {
		if err := cmp.Or(goOn(), r.Read(after+1, &e)); err != nil {
			return err
		}
		if e.EffectiveTime() <= time {
			do(&e)
		} else if e.Time != logTime && !mayPrecedeLate(&e) {
			break
		}
	}
	return nil
}
