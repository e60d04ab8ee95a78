package sums

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
)

// ErrSystemAccount: usage was asked of one of a ledger's own accounts.
var ErrSystemAccount = errors.New("the account is one of the ledger's own accounts")

// Usage returns the sums of one customer's account, by code, by child account and, if the period
// has a zone, by day. It fails with fsm.ErrUnknownAccount, ErrSystemAccount, ErrOverflow,
// ErrTooLarge, or like a read of the journal.
func (s *Store) Usage(ctx context.Context, id string, p Period) (_ Head, _ Totals, err error) {
	v := s.openView(s.machine.OpenReader, walkHolds)
	defer func() { err = errors.Join(err, v.close()) }()
	a, err := v.seeCustomer(ctx, id)
	if err != nil {
		return Head{}, Totals{}, err
	}
	t := newTally(p, true)
	v.goOn = pace.Checkpoint(ctx)
	if _, err := v.walk(&a, t, true); err != nil {
		return Head{}, Totals{}, err
	}
	totals, err := t.totals(&a.Sums, s.nameOf)
	return v.Head, totals, err
}

// seeCustomer begins a view with the present state, and returns a customer's account in it.
func (v *view) seeCustomer(ctx context.Context, id string) (a account, err error) {
	late := v.store.machine.ReadMoney(ctx, func(state *ledger.State, index uint64) {
		if a, err = readAccount(state, id); err == nil {
			v.see(state, index, a.Ledger)
		}
	})
	if err == nil && a.System {
		err = ErrSystemAccount
	}
	return a, cmp.Or(late, err)
}

// account is an account with what a walk starts from. Its closing balances are the present ones.
type account struct {
	Row
	slot      uint32
	newest    uint64 // its newest entry
	unwritten []format.Entry
	inGrants  inGrants
}

func readAccount(state *ledger.State, id string) (account, error) {
	found, ok := state.Account([]byte(id))
	if !ok {
		return account{}, fmt.Errorf("%w: %q", fsm.ErrUnknownAccount, id)
	}
	return accountOf(state, &found), nil
}

func accountOf(state *ledger.State, found *ledger.Account) account {
	a := account{
		Account: found.ID, Ledger: found.Ledger, Scale: found.Scale, Parent: found.Parent, System: found.System,
		slot: found.Slot, newest: found.LastSequence, unwritten: state.Unwritten(found.Slot),
	}
	a.All.Closing, a.Free.Closing = found.Posted, state.FreeCredit([]byte(found.ID))
	a.Restricted = found.Restricted
	a.inGrants = inGrants{found.InGrants, found.InGrants}
	return a
}

// walker follows one account's entries back.
type walker struct {
	*view
	account   *account
	tally     *tally
	breakDown bool

	entry format.Entry
	existence
}

// existence finds out from an account's records whether the account existed in a period.
type existence struct {
	// openedLater is set if the account was opened after the period, and moved if it has a movement
	// that counts before the period's end.
	openedLater, moved bool
}

// note takes a record, and reports whether the record counts after the period.
func (x *existence) note(p *Period, r *record) (isLater bool) {
	isLater = p.endsBy(p.timeOf(r.booked, r.event))
	x.moved = x.moved || !isLater && r.column != noColumn
	x.openedLater = x.openedLater || r.previous == 0 && p.endsBy(r.booked)
	return isLater
}

func (x *existence) existed() bool { return !x.openedLater || x.moved }

// walk completes an account's sums, and reports whether the account existed in the period. With
// breakDown it also counts the postings in the tally's cells.
func (v *view) walk(a *account, t *tally, breakDown bool) (existed bool, err error) {
	w := walker{view: v, account: a, tally: t, breakDown: breakDown}
	for i := range a.unwritten {
		w.count(&a.unwritten[i], entryCode{})
	}
	w.openedLater = false // an unwritten entry may lack its link
	summaries := cursor{catalog: &v.store.catalog}
	defer summaries.Close()
	for next := a.newest; next > t.floor && err == nil && t.err == nil; {
		if next <= v.Beginning.Sequence {
			err = v.checkKept(&t.period)
			break
		}
		var records []record
		if p := summaries.pieceWith(a.slot, next); p != nil {
			records, _ = summaries.read(p, span{v.Beginning.Sequence, next}, t.period.endsBefore(p))
		}
		if len(records) > 0 {
			next, err = w.takeRecords(records), v.step(len(records))
		} else if next, err = w.takeEntry(next); err == nil {
			err = v.step(journalCost)
		}
	}
	if err != nil {
		return false, err
	}
	t.open(&a.Row, a.inGrants)
	return a.System || w.existed(), t.err
}

// takeEntry counts an entry, and returns the next one to count, or 0 at the end.
func (w *walker) takeEntry(sequence uint64) (next uint64, err error) {
	e, period := &w.entry, &w.tally.period
	next, err = w.readOwn(w.account, sequence, e)
	if err != nil || period.excludesUpTo(e.Time) {
		return 0, err
	}
	code, err := w.codeIn(period, e)
	w.count(e, code)
	return next, err
}

// readOwn reads an entry of an account, and returns the account's entry before it, or 0.
func (v *view) readOwn(a *account, sequence uint64, e *format.Entry) (previous uint64, err error) {
	if err := v.reader.Read(sequence, e); err != nil {
		return 0, err
	}
	previous, ok := e.Previous(a.slot)
	if !ok || previous >= sequence {
		return 0, fmt.Errorf("%w: entry %d has no valid link to the previous entry of account %q", journal.ErrCorrupt, sequence, a.Account)
	}
	return previous, nil
}

// takeRecords does the same as takeEntry for records from a summary.
func (w *walker) takeRecords(records []record) (next uint64) {
	for i := len(records) - 1; i >= 0; i-- {
		r := &records[i]
		if w.tally.period.excludesUpTo(r.booked + r.late) {
			return 0
		}
		r.expireCode(w.Beginning.Sequence)
		w.post(r)
	}
	return records[0].previous
}

func (w *walker) count(e *format.Entry, code entryCode) {
	records := w.recordsOf(e, w.account.slot, code)
	for i := range records {
		w.post(&records[i])
	}
}

func (w *walker) post(r *record) {
	t := w.tally
	if isLater := w.note(&t.period, r); isLater {
		w.account.Restricted -= r.restricted
	}
	t.undo(&w.account.inGrants, r)
	if r.column != noColumn && t.post(&w.account.All, &w.account.Free, &r.posting) && w.breakDown {
		t.breakDown(r)
	}
}

// codeIn returns an entry's code if it counts in the period. Other codes are not worth a search.
func (v *view) codeIn(p *Period, e *format.Entry) (entryCode, error) {
	if at := p.timeOf(e.EffectiveTime(), e.EventTime); p.beginsAfter(at) || p.endsBy(at) {
		return entryCode{}, nil
	}
	return v.codes.of(e)
}
