package fsm

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// PastBalance is an account's posted balance right after an entry.
type PastBalance struct {
	// Account as it is at Index.
	Account ledger.Account
	// Sequence is the last entry that counts, or 0 if none does. If several entries have the same
	// log time, all of them count.
	Sequence uint64
	// Posted was the balance at that point, in minor units, and Restricted what was left of its
	// credit for certain codes.
	Posted, Restricted int64
	// LastSequence was the account's newest entry at that point, or 0 if it had none.
	LastSequence uint64
	// Final reports that this answer can no longer change. A balance is not final if log time has
	// not passed the requested time yet.
	Final bool
	// Index and LogTime of the state that was read.
	Index   uint64
	LogTime int64
}

// BalanceAfter returns an account's balance right after an entry; 0 means before the first entry.
// It fails with ErrUnknownEntry if the entry does not exist yet, with ErrUnknownAccount if the
// account does not exist or did not exist then, and with ErrExpired or ErrMissing if the entries it
// needs have expired or have not arrived here yet.
func (f *FSM) BalanceAfter(ctx context.Context, account []byte, sequence uint64) (PastBalance, error) {
	st, newest, err := f.statementHead(ctx, account, 0)
	if err == nil && sequence > newest {
		err = fmt.Errorf("%w: sequence %d is outside the range 1 to %d", ErrUnknownEntry, sequence, newest)
	}
	if err != nil {
		return PastBalance{}, err
	}
	w := f.openWalk(ctx, &st.Account)
	defer func() { _ = w.close() }() // it only read
	return w.balanceAfter(&st, sequence, true)
}

// BalanceAt returns an account's balance at a log time in Unix nanoseconds, after all entries that
// count from that time or an earlier one. It fails like BalanceAfter, but never with
// ErrUnknownEntry, because future entries do not count.
func (f *FSM) BalanceAt(ctx context.Context, account []byte, time int64) (PastBalance, error) {
	st, newest, err := f.statementHead(ctx, account, time)
	if err == nil && st.Account.System && st.mayBeLate {
		if err = f.AwaitWritten(ctx, time); err == nil {
			st, newest, err = f.statementHead(ctx, account, time)
		}
	}
	if err != nil {
		return PastBalance{}, err
	}
	after := newest
	if time < st.LogTime {
		c, beginning := f.journal.Cursor(), f.journal.Beginning()
		defer c.Close()
		var first uint64
		if time < beginning.Time {
			err = &journal.ExpiredError{Beginning: beginning}
		} else {
			first, err = sequenceAt(ctx, c, time+1, beginning.Sequence, newest)
		}
		if err != nil {
			return PastBalance{}, fmt.Errorf("balance of account %q: %w", account, err)
		}
		after = first - 1
	}
	w := f.openWalk(ctx, &st.Account)
	defer func() { _ = w.close() }() // it only read
	b, err := w.balanceAfter(&st, after, time < st.LogTime)
	if err == nil && st.mayBeLate {
		err = w.addLate(&b, time)
	}
	return b, err
}

// balanceAfter reads the account's next entry, which also holds the balance before it. So it needs
// no older entry.
func (w *walk) balanceAfter(st *Statement, sequence uint64, final bool) (PastBalance, error) {
	a := &st.Account
	b := PastBalance{
		Account: *a, Sequence: sequence, Posted: a.Posted - a.Unwritten, LastSequence: a.LastSequence, Final: final,
		Restricted: a.Restricted - a.UnwrittenRestricted, Index: st.Index, LogTime: st.LogTime,
	}
	if sequence >= a.LastSequence {
		return b, nil
	}
	next, err := w.firstAbove(sequence)
	if err != nil {
		return PastBalance{}, fmt.Errorf("balance of account %q: %w", a.ID, err)
	}
	if next.Kind == format.EntryAccountCreated || next.Kind == format.EntryLedgerCreated {
		return PastBalance{}, fmt.Errorf("%w: %q was opened by entry %d", ErrUnknownAccount, a.ID, next.Sequence)
	}
	if b.LastSequence, err = leadsOn(next, a.Slot); err != nil {
		return PastBalance{}, err
	}
	restricted := next.RestrictedOf(a.Slot)
	b.Restricted = restricted.After - restricted.Change
	switch {
	case next.HasDebit && next.DebitSlot == a.Slot:
		b.Posted = next.DebitPosted + next.Amount
	case next.CreditSlot == a.Slot:
		b.Posted = next.CreditPosted - next.Amount
	} // otherwise the account has a parent, and its balance is always 0
	return b, nil
}
