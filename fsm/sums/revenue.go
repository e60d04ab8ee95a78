package sums

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// ErrNoRevenue means that a revenue report names an account whose figures would always be 0.
var ErrNoRevenue = errors.New("has no revenue of its own")

// Line is a kind of movement in the revenue report.
type Line uint8

// The lines of the revenue report. Those before LineEarned raise the deferred value less what is
// receivable, and the others lower it.
const (
	LineSold Line = iota
	LineTransferredIn
	// LineOpeningBalances is the net value that came from another system. Callers see it as a part
	// of LineTransferredIn.
	LineOpeningBalances
	// LineAdded is the value that credit gained when a grant paid for a transfer at face value.
	LineAdded
	// LineBadDebt is the receivable debt that was written off, less reversals.
	LineBadDebt
	LineEarned
	LineBreakage
	LineRevoked
	LinePaidOut
	LineChargedBack
	LineTransferredOut
	lines
)

// Position is what stands between a business and its customers at an instant.
type Position struct {
	// Deferred is what customers have paid for the credit that they still have. Receivable is what
	// they owe, without the debt that is earned only when it is paid. That is Disputed, the debt
	// from chargebacks, and Unpaid, what charges owe beyond the overdraft.
	Deferred, Receivable, Disputed, Unpaid int64
}

// Revenue is the revenue report for one currency, in its minor units.
type Revenue struct {
	// Currency is empty for the ledger's asset.
	Currency         string
	Opening, Closing Position
	Lines            [lines]int64
	// Ending is the part of the closing value that expired at the instant of the close.
	Ending int64
	// WrittenOff is all debt that was written off, less reversals. It includes LineBadDebt.
	WrittenOff int64
}

// RevenueReport adds up what a ledger's customers have paid, as of one state. The caller must close
// it. It needs 17 bytes for each account and 16 for each grant in a foreign currency, and nothing
// for each entry.
type RevenueReport struct {
	*view
	// ChildrenLeftOut counts the accounts that are selected without their customers.
	// They have no revenue of their own. Run sets it.
	ChildrenLeftOut uint64

	period   Period
	filter   ledger.Filter
	named    map[uint32]bool // nil: all accounts
	pinned   *fsm.Accounts
	holdings *ledger.Holdings

	// These are by the account's slot. All but selected go back in time with the scan.
	selected         []bool
	plain            []int64
	disputed, unpaid map[uint32]int64

	tally tally
	// rows begins with the ledger's asset. Until Run ends, Opening has the changes of the period.
	rows []*Revenue
}

// OpenRevenue begins the revenue report of a ledger, or of some of its accounts. Of the query, it
// ignores System, Children and Totals. It fails like OpenReport.
func (s *Store) OpenRevenue(q Query) (opened *RevenueReport, err error) {
	r := &RevenueReport{view: s.openView(s.machine.OpenKeepingReader, 0), period: q.Period, filter: q.Filter, rows: []*Revenue{{}}}
	defer func() {
		if opened == nil {
			err = errors.Join(err, r.Close())
		}
	}()
	var unknown error
	see := func(state *ledger.State, index uint64) {
		r.see(state, index, q.Ledger)
		unknown = r.name(state, q.Accounts)
	}
	r.pinned, r.holdings, err = fsm.PinWith(s.machine, q.Preserve, q.Filter.ReadsLabels(), see, (*ledger.State).PinHoldings)
	if err = cmp.Or(err, unknown); err == nil {
		err = cmp.Or(r.checkKept(&q.Period), r.checkHoles(&q.Period))
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// name restricts the report to some accounts, if there are any.
func (r *RevenueReport) name(state *ledger.State, accounts []string) error {
	if len(accounts) > 0 {
		r.named = map[uint32]bool{}
	}
	for _, id := range accounts {
		a, ok := state.AsWritten().Account([]byte(id))
		if !ok || a.Ledger != r.Ledger.Name {
			return fmt.Errorf("%w: %q", fsm.ErrUnknownAccount, id)
		}
		if a.System || a.Parent != "" {
			return fmt.Errorf("%q %w", id, ErrNoRevenue)
		}
		r.named[a.Slot] = true
	}
	return nil
}

// Abandon does the same as Report.Abandon.
func (r *RevenueReport) Abandon(reason error) {
	if r.pinned != nil {
		r.pinned.Close(reason)
	}
}

// Close ends the report.
func (r *RevenueReport) Close() error {
	r.Abandon(nil)
	return r.close()
}

// Run returns a row for the ledger's asset, and then one for each other currency that has a figure,
// in order of code. Call it once. It calls working now and then, and fails like Report.Each.
func (r *RevenueReport) Run(working func() error) ([]Revenue, error) {
	r.goOn = func() error { return cmp.Or(r.tally.err, working()) }
	if err := r.readPresent(); err != nil {
		return nil, err
	}
	if err := r.scanBack(); err != nil {
		return nil, err
	}
	var rows []Revenue
	for _, row := range r.rows {
		changes := row.Opening
		row.Opening = row.Closing
		r.subtractPosition(&row.Opening, &changes)
		returned := row.Lines[LineRevoked] // callers show the sum of these three
		r.tally.add(&returned, row.Lines[LinePaidOut])
		r.tally.add(&returned, row.Lines[LineChargedBack])
		transferred := row.Lines[LineTransferredIn] // and of these two
		r.tally.add(&transferred, row.Lines[LineOpeningBalances])
		if row.Currency == "" || *row != (Revenue{Currency: row.Currency}) {
			rows = append(rows, *row)
		}
	}
	slices.SortFunc(rows, func(a, b Revenue) int { return cmp.Compare(a.Currency, b.Currency) })
	return rows, r.tally.err
}

// readPresent sets the closing positions to the present ones.
func (r *RevenueReport) readPresent() error {
	defer r.Abandon(nil)
	h, now := r.holdings, &r.rows[0].Closing
	r.selected = make([]bool, r.pinned.Count())
	s := selector{Query: &Query{Ledger: r.Ledger.Name, Filter: r.filter}}
	r.pinned.Prepare(&r.filter)
	err := r.pinned.Each(func(a *ledger.Account) error {
		if selected, _ := s.selects(a, (r.named == nil || r.named[a.Slot]) && r.filter.Selects(a)); selected {
			r.selected[a.Slot] = true
			h.Granted[a.Slot] = a.Posted - h.Granted[a.Slot] // its memory becomes that of plain
			r.addPosition(now, new(positionOf(h.Granted[a.Slot], h.Disputed[a.Slot], h.Unpaid[a.Slot])))
			r.tally.add(&now.Deferred, h.AtFace[a.Slot])
		}
		return r.step(1)
	})
	r.ChildrenLeftOut = s.leftOut
	if err != nil {
		return err
	}
	for _, g := range h.Foreign {
		if r.selected[g.Account] {
			r.tally.add(&r.rowOf(string(g.Currency[:])).Closing.Deferred, g.Value)
		}
	}
	r.plain = h.Granted
	r.disputed, r.unpaid = h.Disputed, h.Unpaid
	r.holdings = nil
	return nil
}

// positionOf returns the position of a plain balance, of which some is debt that is not earned.
func positionOf(plain, disputed, unpaid int64) Position {
	booked := plain + disputed + unpaid
	return Position{Deferred: max(0, booked), Receivable: -min(0, booked), Disputed: disputed, Unpaid: unpaid}
}

// scanBack undoes the entries after the period, and counts the other entries, the newest first.
// That way it knows each account's plain balance after each entry, which no entry records.
func (r *RevenueReport) scanBack() error {
	first, err := r.firstEntry(&r.period)
	if err != nil {
		return err
	}
	last, err := r.lastEntry()
	if err != nil {
		return err
	}
	later := sweep{view: r.view, period: &r.period, take: r.undo, wants: func(slot uint32) (bool, bool) {
		return int(slot) < len(r.selected) && r.selected[slot], false
	}}
	if err := later.run(last); err != nil {
		return err
	}
	var e format.Entry
	for sequence := last; sequence >= first; sequence-- {
		if err := cmp.Or(r.step(1), r.reader.Read(sequence, &e)); err != nil {
			return err
		}
		if !counts(&e) {
			continue
		}
		if e.HasDebit && r.selected[e.DebitSlot] {
			r.count(&e, e.DebitSlot)
		}
		if r.selected[e.CreditSlot] {
			r.count(&e, e.CreditSlot)
		}
	}
	return nil
}

// lastEntry returns the newest entry that may count in the period or at the instant of its close.
func (r *RevenueReport) lastEntry() (last uint64, err error) {
	p := &r.period
	if p.ByEvent || !p.endsBy(r.LogTime-1) {
		return r.Sequence, nil
	}
	next, err := r.firstEntry(&Period{From: p.Until + 1})
	if err != nil {
		return 0, err
	}
	last = next - 1
	err = r.reader.EachLate(func() error { return r.step(1) }, last, r.Sequence, p.Until, func(e *format.Entry) { last = e.Sequence })
	return last, err
}

// undo takes a record from after the period out of the closing positions. The order of such records
// does not matter, because a position depends only on the balances that remain.
func (r *RevenueReport) undo(slot uint32, later *record) {
	change := r.takeBack(slot, later.column.change(later.amount)-later.inGrants, later.disputed, later.unpaid)
	r.subtractPosition(&r.rows[0].Closing, &change)
	if later.currency == overflowed {
		r.tally.err = ErrOverflow
	} else if later.deferred != 0 {
		r.tally.subtract(&r.rowOf(later.currency.String()).Closing.Deferred, later.deferred)
	}
}

// takeBack undoes changes of an account's plain balance and of its debt that is not earned. It
// returns what they had added to its position.
func (r *RevenueReport) takeBack(slot uint32, toPlain, toDisputed, toUnpaid int64) Position {
	disputed, unpaid := r.disputed[slot], r.unpaid[slot]
	change := positionOf(r.plain[slot], disputed, unpaid)
	r.plain[slot] -= toPlain
	if toDisputed != 0 {
		r.disputed[slot] -= toDisputed
	}
	if toUnpaid != 0 {
		r.unpaid[slot] -= toUnpaid
	}
	r.subtractPosition(&change, new(positionOf(r.plain[slot], disputed-toDisputed, unpaid-toUnpaid)))
	return change
}

// count counts what an entry means for one of its accounts, and takes that account back to before
// the entry.
func (r *RevenueReport) count(e *format.Entry, slot uint32) {
	s := &r.side
	s.explain(e, slot, r.roles)
	r.tally.err = cmp.Or(r.tally.err, s.err)
	change := r.takeBack(slot, s.toPlain, s.disputed, s.unpaid)
	r.addPosition(&s.values[0].change, &change)

	at := r.period.timeOf(e.EffectiveTime(), e.EventTime)
	for i := range s.values {
		switch v := &s.values[i]; {
		case r.period.endsBy(at):
			r.subtractPosition(&r.rowOf(v.currency).Closing, &v.change)
			if e.Kind == format.EntryGrantExpired && e.More().Due == r.period.Until {
				r.tally.add(&r.rowOf(v.currency).Ending, v.lines[LineBreakage])
			}
		case !r.period.beginsAfter(at):
			r.addToPeriod(r.rowOf(v.currency), v)
			if e.More().WriteOff {
				r.tally.add(&r.rowOf(v.currency).WrittenOff, e.ChangeOf(slot))
			}
		}
	}
}

// addToPeriod adds an entry's value in one currency to its row. What the entry's lines do not
// explain of the change in position was earned.
func (r *RevenueReport) addToPeriod(row *Revenue, v *value) {
	t, earned := &r.tally, &row.Lines[LineEarned]
	r.addPosition(&row.Opening, &v.change)
	t.subtract(earned, v.change.Deferred)
	t.add(earned, v.change.Receivable)
	for line, amount := range &v.lines {
		switch {
		case amount == 0:
			continue
		case Line(line) < LineEarned:
			t.add(earned, amount)
		default:
			t.subtract(earned, amount)
		}
		t.add(&row.Lines[line], amount)
	}
}

func (r *RevenueReport) rowOf(currency string) *Revenue {
	for _, row := range r.rows {
		if row.Currency == currency {
			return row
		}
	}
	r.rows = append(r.rows, &Revenue{Currency: currency})
	return r.rows[len(r.rows)-1]
}

func (r *RevenueReport) addPosition(sum, p *Position) {
	r.tally.add(&sum.Deferred, p.Deferred)
	r.tally.add(&sum.Receivable, p.Receivable)
	r.tally.add(&sum.Disputed, p.Disputed)
	r.tally.add(&sum.Unpaid, p.Unpaid)
}

func (r *RevenueReport) subtractPosition(sum, p *Position) {
	r.tally.subtract(&sum.Deferred, p.Deferred)
	r.tally.subtract(&sum.Receivable, p.Receivable)
	r.tally.subtract(&sum.Disputed, p.Disputed)
	r.tally.subtract(&sum.Unpaid, p.Unpaid)
}
