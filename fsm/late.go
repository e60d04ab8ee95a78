package fsm

import (
	"context"
	"errors"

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

// addLate adds the late entries that count by a time to a balance after the entries that were
// written by then.
func (f *FSM) addLate(ctx context.Context, st *Statement, b *PastBalance, time int64) error {
	add := func(e *format.Entry) {
		b.Posted, b.LastSequence = b.Posted+e.ChangeOf(st.Account.Slot), e.Sequence
		b.Restricted += e.RestrictedOf(st.Account.Slot).Change
	}
	if st.Account.System {
		return f.eachLateOfAll(ctx, st, b.Sequence, time, add)
	}
	b.Posted += st.Account.Unwritten
	b.Restricted += st.Account.UnwrittenRestricted
	return f.eachLate(ctx, st, b.Sequence, time, add)
}

// lastLate returns the last of an account's entries above after that count by a time, or after if
// there is none.
func (f *FSM) lastLate(ctx context.Context, st *Statement, after uint64, time int64) (last uint64, err error) {
	last = after
	each := f.eachLate
	if st.Account.System {
		each = f.eachLateOfAll
	}
	if st.mayBeLate {
		err = each(ctx, st, after, time, func(e *format.Entry) { last = e.Sequence })
	}
	return last, err
}

// eachLate passes to do a customer's entries above after that count by a time. They are the next
// ones in its statement, because the instants in a statement never go back.
func (f *FSM) eachLate(ctx context.Context, st *Statement, after uint64, time int64, do func(*format.Entry)) error {
	for limit := 1; ; limit = 256 { // usually the first is not late
		s := search{slot: st.Account.Slot, after: after, last: st.Account.LastSequence, limit: limit}
		found, more, err := s.run(ctx, f.journal)
		if err != nil {
			return err
		}
		for i := range found {
			switch e := &found[i]; {
			case e.EffectiveTime() <= time:
				do(e)
			case !mayPrecedeLate(e):
				return nil
			}
			after = found[i].Sequence
		}
		if !more {
			return nil
		}
	}
}

// mayPrecedeLate reports whether an entry may have been written while earlier instants were still
// due. Before cluster version 4, catching up could open a top-up on its way.
func mayPrecedeLate(e *format.Entry) bool { return e.Kind == format.EntryTopUpOpened }

// eachLateOfAll does the same as eachLate for a system account, whose late entries lie between
// others. It reads the journal on until a new log time begins with an entry that does not count by
// the time. Nothing that does was due any more then.
func (f *FSM) eachLateOfAll(ctx context.Context, st *Statement, after uint64, time int64, do func(*format.Entry)) (err error) {
	c := f.journal.Cursor()
	defer func() { err = errors.Join(err, c.Close()) }()
	for logTime := time; after < st.Account.LastSequence; {
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := c.Following(after, bytesForward)
		if err != nil {
			return readError(after+1, err)
		}
		if len(b) == 0 {
			return ErrChanged
		}
		for len(b) > 0 && after < st.Account.LastSequence {
			e, n, err := format.DecodeEntry(b)
			late := e.EffectiveTime() <= time
			if err != nil || !late && e.Time != logTime && !mayPrecedeLate(&e) {
				return err
			}
			if late && concerns(&e, st.Account.Slot) {
				do(&e)
			}
			after, logTime, b = e.Sequence, e.Time, b[n:]
		}
	}
	return nil
}
