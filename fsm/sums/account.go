package sums

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// ErrSystemAccount: usage was asked of one of a ledger's own accounts.
var ErrSystemAccount = errors.New("the account is one of the ledger's own accounts")

// Usage returns the sums of one customer's account, by code, by child account and, if the period
// has a zone, by day. It fails with fsm.ErrUnknownAccount, ErrSystemAccount, ErrOverflow,
// ErrTooLarge, or like a read of the journal.
func (s *Store) Usage(ctx context.Context, id string, p Period) (_ Head, _ Totals, err error) {
	v := s.openView(s.machine.OpenReader, walkHolds)
	defer func() { err = errors.Join(err, v.close()) }()
	a, err := v.seeCustomer(id)
	if err != nil {
		return Head{}, Totals{}, err
	}
	t := newTally(p, true)
	v.goOn = ctx.Err
	if _, err := v.walk(&a, t, true); err != nil {
		return Head{}, Totals{}, err
	}
	totals, err := t.totals(&a.Sums, s.nameOf)
	return v.Head, totals, err
}

// seeCustomer begins a view with the present state, and returns a customer's account in it.
func (v *view) seeCustomer(id string) (a account, err error) {
	v.store.machine.ReadIndexed(func(state *ledger.State, index uint64) {
		if a, err = readAccount(state, id); err == nil {
			v.see(state, index, a.Ledger)
		}
	})
	if err == nil && a.System {
		err = ErrSystemAccount
	}
	return a, err
}

// account is an account with what a walk starts from. Its closing balances are the present ones.
type account struct {
	Row
	slot      uint32
	newest    uint64 // its newest entry
	rewound   bool   // it has newer entries, which do not count
	unwritten []format.Entry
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
		Row:  Row{Account: found.ID, Ledger: found.Ledger, Scale: found.Scale, Parent: found.Parent, System: found.System},
		slot: found.Slot, newest: found.LastSequence, unwritten: state.Unwritten(found.Slot),
	}
	a.All.Closing, a.Free.Closing = found.Posted, state.FreeCredit([]byte(found.ID))
	a.Restricted = found.Restricted
	return a
}

// walker follows one account's entries back.
type walker struct {
	*view
	account   *account
	tally     *tally
	breakDown bool

	entry    format.Entry
	postings []posting
	// openedLater is set if the account was opened after the period, and moved if it has a movement
	// that counts before the period's end.
	openedLater, moved bool
}

// walk completes an account's sums, and reports whether the account existed in the period. With
// breakDown it also counts the postings in the tally's cells.
func (v *view) walk(a *account, t *tally, breakDown bool) (existed bool, err error) {
	w := walker{view: v, account: a, tally: t, breakDown: breakDown}
	for i := range a.unwritten {
		w.count(&a.unwritten[i], entryCode{})
	}
	summaries := summaryReader{view: v, slot: a.slot}
	if a.rewound { // a run with its newest entry may have later ones
		summaries.tried = summaries.firstOf(a.newest)
	}
	for next := a.newest; next != 0 && err == nil && t.err == nil; {
		if next <= v.Beginning.Sequence {
			err = v.checkKept(&t.period)
			break
		}
		if r := summaries.runEndingAt(next); r != nil {
			next, err = w.takeRun(r), v.step(len(r.postings))
		} else if next, err = w.takeEntry(next); err == nil {
			err = v.step(1)
		}
	}
	if err != nil {
		return false, err
	}
	t.open(&a.Row)
	return a.System || !w.openedLater || w.moved, t.err
}

// takeEntry counts an entry, and returns the next one to count, or 0 at the end.
func (w *walker) takeEntry(sequence uint64) (next uint64, err error) {
	e, period := &w.entry, &w.tally.period
	if err := w.reader.Read(sequence, e); err != nil || period.excludesUpTo(e.Time) {
		return 0, err
	}
	next, ok := e.Previous(w.account.slot)
	if !ok || next >= sequence {
		return 0, fmt.Errorf("%w: entry %d has no valid link to the previous entry of account %q",
			journal.ErrCorrupt, sequence, w.account.Account)
	}
	if opens(e) && e.CreditSlot == w.account.slot {
		w.openedLater = period.endsBy(e.Time)
	}
	code, err := w.codeIn(period, e)
	w.count(e, code)
	return next, err
}

// takeRun does the same as takeEntry for the entries of a run.
func (w *walker) takeRun(r *run) (next uint64) {
	for i := range r.postings {
		w.post(&r.postings[i])
	}
	if w.tally.period.excludesUpTo(r.firstTime) {
		return 0
	}
	return r.previous
}

func (w *walker) count(e *format.Entry, code entryCode) {
	w.postings = w.roles.appendPostings(w.postings[:0], e, w.account.slot, code)
	w.postings = appendRestricted(w.postings, e, w.account.slot)
	for i := range w.postings {
		w.post(&w.postings[i])
	}
}

func (w *walker) post(p *posting) {
	t := w.tally
	isLater := t.period.endsBy(t.period.timeOf(p.booked, p.event))
	if p.restricted != 0 {
		if isLater {
			w.account.Restricted -= p.restricted
		}
		return
	}
	w.moved = w.moved || !isLater
	if t.post(&w.account.All, &w.account.Free, p) && w.breakDown {
		t.breakDown(p)
	}
}

// codeIn returns an entry's code if it counts in the period. Other codes are not worth a search.
func (v *view) codeIn(p *Period, e *format.Entry) (entryCode, error) {
	if at := p.timeOf(e.EffectiveTime(), e.EventTime); p.beginsAfter(at) || p.endsBy(at) {
		return entryCode{}, nil
	}
	return v.codes.of(e)
}

// opens reports whether an entry opens the account at its CreditSlot.
func opens(e *format.Entry) bool { return e.Kind == format.EntryAccountCreated }
