package sums

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Query selects the accounts and the period of a report.
type Query struct {
	// Ledger must exist. Empty: all ledgers, and the report has no totals.
	Ledger string
	Period Period
	// Accounts selects these accounts. None: all customers' accounts without a parent, with System
	// also the ledger's own accounts, and with Children also those with a parent.
	Accounts         []string
	System, Children bool
	// Filter narrows both selections, by the accounts as they are now.
	Filter ledger.Filter
	// Top asks only for the rows of so many accounts that spent the most. 0: all rows.
	Top int
	// Totals asks for totals.
	Totals bool
	// Preserve is how many bytes of changed accounts to keep while the report runs.
	Preserve uint64
}

// Row has the sums of one account.
type Row struct {
	Account, Ledger, Parent string
	Scale                   uint8
	System                  bool
	Sums
	// Restricted is what is left of credit for certain codes at the close.
	Restricted int64

	leftOut bool // it counts in Report.LeftOut
}

// LeftOut describes the accounts with a parent that a filter selects without any account above
// them. Their spending belongs to customers outside the report, so the totals lack it.
type LeftOut struct {
	Children uint64
	// Spent is what they and the accounts below them used, less refunds, in minor units.
	Spent int64
}

// inTotals reports whether the account's money is a customer's, and in no other row.
func (r *Row) inTotals() bool { return !r.System && r.Parent == "" }

// Report adds up accounts as of one state. The caller must close it.
type Report struct {
	*view
	query Query
	// A report has either the named accounts, or a pin on all accounts with their free credit.
	named  []account
	pinned *fsm.Accounts
	free   map[uint32]int64

	tally    *tally
	sum      Sums
	accounts uint64 // in sum
	// LeftOut is complete after Each, if the query asks for totals.
	LeftOut LeftOut
}

// OpenReport begins a report at the present state. It fails with fsm.ErrDue if entries about ended
// grants are outstanding, with fsm.ErrUnknownAccount if a named account is not in the ledger, and
// like a read of the journal if this member lacks entries that the report needs.
func (s *Store) OpenReport(q Query) (opened *Report, err error) {
	r := &Report{view: s.openView(s.machine.OpenKeepingReader, scanHolds), query: q, tally: newTally(q.Period, false)}
	defer func() {
		if opened == nil {
			err = errors.Join(err, r.Close())
		}
	}()
	if len(q.Accounts) > 0 {
		s.machine.ReadIndexed(func(state *ledger.State, index uint64) {
			r.see(state, index, q.Ledger)
			err = r.readNamed(state)
		})
	} else {
		err = r.readAll()
	}
	if err == nil {
		err = r.checkHoles(&q.Period)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// readNamed fails with fsm.ErrDue if the named accounts are too far behind for one read.
func (r *Report) readNamed(state *ledger.State) (err error) {
	if !state.TryRead(func(state *ledger.State) { err = r.readEach(state) }) {
		return fsm.ErrDue
	}
	return err
}

func (r *Report) readEach(state *ledger.State) error {
	for _, id := range r.query.Accounts {
		a, err := readAccount(state, id)
		switch {
		case err != nil:
			return err
		case r.query.Ledger != "" && a.Ledger != r.query.Ledger:
			return fmt.Errorf("%w: %q", fsm.ErrUnknownAccount, id)
		case a.System && state.HasDue():
			return fsm.ErrDue
		}
		if found, _ := state.AccountBySlot(a.slot); state.Selects(&r.query.Filter, &found) {
			r.named = append(r.named, a)
		}
	}
	slices.SortFunc(r.named, func(a, b account) int { return cmp.Compare(a.slot, b.slot) })
	r.named = slices.CompactFunc(r.named, func(a, b account) bool { return a.slot == b.slot })
	return nil
}

// readAll takes the accounts of a small ledger as if they were named, and otherwise pins all.
func (r *Report) readAll() error {
	see := func(state *ledger.State, index uint64) { r.see(state, index, r.query.Ledger) }
	small, err := r.store.machine.ReadSmallLedger(r.query.Ledger, func(state *ledger.State, index uint64, accounts []ledger.Account) {
		see(state, index)
		s := selector{Query: &r.query}
		for i := range accounts {
			if hasRow, leftOut := s.selects(&accounts[i], state.Selects(&s.Filter, &accounts[i])); hasRow || leftOut {
				a := accountOf(state, &accounts[i])
				a.leftOut = leftOut
				r.named = append(r.named, a)
			}
		}
		r.LeftOut.Children = s.leftOut
	})
	if err == nil && !small {
		q := &r.query
		r.pinned, r.free, err = fsm.PinWith(r.store.machine, q.Preserve, q.Filter.ReadsLabels(), see, (*ledger.State).PinFreeCredit)
	}
	if err != nil {
		return err
	}
	return r.checkKept(&r.query.Period)
}

// checkHoles fails if this member lacks entries that the period does not exclude. A caller can
// still ask another member if the report fails before it has begun.
func (v *view) checkHoles(p *Period) error {
	var after format.Entry
	for _, hole := range v.store.machine.JournalHoles() {
		next := hole.Until.Sequence + 1
		if next > v.Sequence || v.reader.Read(next, &after) != nil || !p.excludesUpTo(after.Time) {
			return &journal.MissingError{Hole: hole}
		}
	}
	return nil
}

// Abandon releases the memory that the state keeps for the report, and lets Each fail with the
// reason. Unlike the other methods, it may be called while Each runs.
func (r *Report) Abandon(reason error) {
	if r.pinned != nil {
		r.pinned.Close(reason)
	}
}

// Close ends the report.
func (r *Report) Close() error {
	r.Abandon(nil)
	return r.close()
}

// Each yields the accounts in order of opening. Call it once. It leaves out customers' accounts
// that were opened after the period, unless they have a movement that counts by its end. While it
// has nothing to yield, it calls working now and then. It stops at the first error: that of either
// function, ErrOverflow, ErrTooLarge, or that of a read of the accounts or the journal.
//
// With Query.Top it yields the largest spenders instead, in that order, and at its end.
func (r *Report) Each(working func() error, yield func(*Row) error) error {
	if r.query.Top == 0 {
		return r.each(working, yield)
	}
	var top []Row
	err := r.each(working, func(row *Row) error {
		top = rank(top, row, r.query.Top)
		return nil
	})
	for i := 0; i < len(top) && err == nil; i++ {
		err = yield(&top[i])
	}
	return err
}

// rank adds a row to the at most n that have spent the most. Older accounts win a tie.
func rank(top []Row, row *Row, n int) []Row {
	at := sort.Search(len(top), func(i int) bool { return top[i].All.spent() < row.All.spent() })
	if at == n || row.All.spent() <= 0 {
		return top
	}
	return slices.Insert(top[:min(len(top), n-1)], at, *row)
}

func (r *Report) each(working func() error, yield func(*Row) error) error {
	emit := func(row *Row) error {
		if r.query.Totals && row.inTotals() {
			r.tally.merge(&r.sum, &row.Sums)
			r.accounts++
		}
		if r.query.Totals && row.leftOut {
			r.tally.add(&r.LeftOut.Spent, row.All.spent())
		}
		if r.tally.err != nil || row.leftOut && !r.query.Children {
			return r.tally.err
		}
		return yield(row)
	}
	r.goOn = func() error { return cmp.Or(r.tally.err, working()) }
	if r.pinned != nil {
		return r.scanAll(emit)
	}
	for i := range r.named {
		a := &r.named[i]
		existed, err := r.walk(a, r.tally, r.query.Totals && a.inTotals())
		if err == nil && existed {
			err = emit(&a.Row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Totals returns the sums of the customers' accounts that Each has yielded, and their number.
func (r *Report) Totals() (totals Totals, accounts uint64, err error) {
	totals, err = r.tally.totals(&r.sum, r.store.nameOf)
	return totals, r.accounts, err
}
