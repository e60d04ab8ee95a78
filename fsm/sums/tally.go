package sums

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
)

// MaxCells is the most combinations of day, code and child account in one answer.
const MaxCells = 100_000

// Errors of a period that is too long for its entries.
var (
	// ErrOverflow: a sum does not fit into an int64.
	ErrOverflow = errors.New("a sum does not fit into 64 bits")
	// ErrTooLarge: the answer has more than MaxCells cells.
	ErrTooLarge = fmt.Errorf("there are more than %d combinations of day, code and child account", MaxCells)
)

// Columns are the movements of a period between its two balances, in minor units.
type Columns struct {
	Opening int64
	Moved   [columns]int64
	Closing int64
}

// spent returns what was used, less what was refunded.
func (c *Columns) spent() int64 { return c.Moved[Used] - c.Moved[Refunded] }

// Sums are the columns of all money, and of the part of it that is free credit.
type Sums struct {
	All, Free Columns
	// OpeningOwed and ClosingOwed add up the customers' balances that are below 0, without their
	// sign. Sums by code, child or day lack them.
	OpeningOwed, ClosingOwed int64
	// OpeningDebt and ClosingDebt do the same for the plain balances, which leave out grants.
	OpeningDebt, ClosingDebt int64
}

// Totals are sums with their breakdown.
type Totals struct {
	Sums
	// Codes are in order of code, Children in order of id, and Days oldest first.
	Codes    []CodeSums
	Children []ChildSums
	Days     []DaySums
	// UnknownCodes is the number of movements whose code is in an expired entry.
	UnknownCodes uint64
}

// CodeSums are the movements with one code. They have no balances.
type CodeSums struct {
	Code uint32
	Sums
}

// ChildSums are what a child account and those below it spent. They have no balances.
type ChildSums struct {
	Account string
	Sums
	Codes []CodeSums
}

// DaySums are the sums of a day that has movements.
type DaySums struct {
	Date  string
	Start int64 // Unix nanoseconds
	Sums
	Codes    []CodeSums
	Children []ChildSums
}

// tally adds up postings. Its first error stays in err, and makes its numbers worthless.
type tally struct {
	period   Period
	calendar calendar
	byChild  bool
	// If spent is set, it gets what each account below has spent, and there are no cells.
	spent map[uint32]int64
	// If references is set, it gets the records, and there are no cells.
	references *referenceTally
	// floor is the newest entry that a walk need not count. A walk that ends there has no balances.
	floor uint64

	cells        map[cell]*Sums
	lastCell     cell
	lastSums     *Sums
	unknownCodes uint64
	checked
}

// cell is the smallest group of postings that an answer shows.
type cell struct {
	day         int64 // its first instant
	code, child uint32
}

func newTally(p Period, byChild bool) *tally {
	return &tally{period: p, calendar: calendar{zone: p.Zone}, byChild: byChild, cells: map[cell]*Sums{}}
}

// checked does the only arithmetic on amounts, and notes an overflow in err.
type checked struct{ err error }

func (t *checked) add(sum *int64, n int64) {
	before := *sum
	if *sum += n; (*sum < before) != (n < 0) {
		t.err = ErrOverflow
	}
}

func (t *checked) subtract(sum *int64, n int64) {
	before := *sum
	if *sum -= n; (*sum > before) != (n < 0) {
		t.err = ErrOverflow
	}
}

// addTo adds to a column. Uncharged saturates, because no balance limits it: otherwise one caller's
// absurd costs would make the whole ledger's report fail.
func (t *tally) addTo(c *Columns, column Column, n int64) {
	if column == Uncharged {
		n = min(n, math.MaxInt64-c.Moved[column])
	}
	t.add(&c.Moved[column], n)
}

// post counts a posting in an account's columns, whose closing balance starts as the present one.
// free may be nil if the posting has no free credit. It reports whether the posting is in the
// period.
func (t *tally) post(all, free *Columns, p *posting) bool {
	switch at := t.period.timeOf(p.booked, p.event); {
	case t.period.endsBy(at):
		if t.add(&all.Closing, -p.column.change(p.amount)); p.free != 0 {
			t.add(&free.Closing, -p.column.change(p.free))
		}
	case !t.period.beginsAfter(at):
		t.move(all, free, p)
		return true
	}
	return false
}

func (t *tally) move(all, free *Columns, p *posting) {
	t.addTo(all, p.column, p.amount)
	if p.free != 0 {
		t.add(&free.Moved[p.column], p.free)
	}
}

// breakDown counts a record of the period in its cell.
func (t *tally) breakDown(r *record) {
	p := &r.posting
	switch {
	case t.err != nil:
		return
	case t.spent != nil:
		t.addSpent(p)
		return
	case t.references != nil:
		t.err = t.references.add(r, t.period.timeOf(p.booked, p.event))
		return
	}
	c := cell{code: p.code}
	if t.byChild {
		c.child = p.child
	}
	if t.period.Zone != nil {
		c.day = t.calendar.dayOf(t.period.timeOf(p.booked, p.event)).first
	}
	if t.lastSums == nil || c != t.lastCell {
		if t.lastCell, t.lastSums = c, sumsIn(t.cells, c); len(t.cells) > MaxCells {
			t.err = ErrTooLarge
		}
	}
	if t.move(&t.lastSums.All, &t.lastSums.Free, p); p.unknownCode {
		t.unknownCodes++
	}
}

func sumsIn[K comparable](m map[K]*Sums, key K) *Sums {
	s := m[key]
	if s == nil {
		s = &Sums{}
		m[key] = s
	}
	return s
}

// inGrants is how much of an account's balance is in grants at both ends of a period. Both start
// as the present amount.
type inGrants struct{ opening, closing int64 }

// undo takes a record out of the ends of the period that lie before it.
func (t *tally) undo(g *inGrants, r *record) {
	at := t.period.timeOf(r.booked, r.event)
	if !t.period.beginsAfter(at) {
		t.subtract(&g.opening, r.inGrants)
	}
	if t.period.endsBy(at) {
		t.subtract(&g.closing, r.inGrants)
	}
}

// open sets a row's opening balances from the closing ones, and its debts.
func (t *tally) open(r *Row, g inGrants) {
	r.All.Opening, r.Free.Opening = t.apply(r.All.Closing, &r.All, -1), t.apply(r.Free.Closing, &r.Free, -1)
	t.checkParts(&r.All)
	if !r.System {
		t.subtract(&r.OpeningOwed, min(0, r.All.Opening))
		t.subtract(&r.ClosingOwed, min(0, r.All.Closing))
		r.OpeningDebt, r.ClosingDebt = t.debt(r.All.Opening, g.opening), t.debt(r.All.Closing, g.closing)
	}
}

// debt returns how far a balance is below 0 without the part that is in grants.
func (t *tally) debt(balance, granted int64) int64 {
	if balance >= granted {
		return 0
	}
	t.subtract(&granted, balance)
	return granted
}

// apply returns a balance after the movements, or with a sign of -1 before them. Only the result
// must fit into an int64.
func (t *tally) apply(balance int64, c *Columns, sign int64) int64 {
	wraps := 0
	for column, amount := range c.Moved {
		n, before := sign*Column(column).change(amount), balance
		if balance += n; (balance < before) != (n < 0) {
			wraps += cmp.Compare(n, 0)
		}
	}
	if wraps != 0 {
		t.err = ErrOverflow
	}
	return balance
}

// merge adds all columns of s to sum.
func (t *tally) merge(sum, s *Sums) {
	t.mergeColumns(&sum.All, &s.All)
	t.mergeColumns(&sum.Free, &s.Free)
	t.add(&sum.OpeningOwed, s.OpeningOwed)
	t.add(&sum.ClosingOwed, s.ClosingOwed)
	t.add(&sum.OpeningDebt, s.OpeningDebt)
	t.add(&sum.ClosingDebt, s.ClosingDebt)
}

func (t *tally) mergeColumns(sum, c *Columns) {
	t.add(&sum.Opening, c.Opening)
	t.add(&sum.Closing, c.Closing)
	for column, amount := range c.Moved {
		t.addTo(sum, Column(column), amount)
	}
	t.checkParts(sum)
}

// AllRevoked returns what was revoked, paid out and charged back. The sums that a Store returns
// are checked, so it fits.
func (c *Columns) AllRevoked() int64 {
	return c.Moved[Revoked] + c.Moved[PaidOut] + c.Moved[ChargedBack]
}

// AllTransferredIn returns what came from other accounts and from another system. It fits, as the
// result of AllRevoked does.
func (c *Columns) AllTransferredIn() int64 { return c.Moved[TransferredIn] + c.Moved[OpeningBalances] }

// totals breaks down the sums of the accounts whose postings were counted in cells. name returns
// the id of a child account.
func (t *tally) totals(whole *Sums, name func(slot uint32) string) (Totals, error) {
	cells := slices.SortedFunc(maps.Keys(t.cells), func(a, b cell) int { return cmp.Compare(a.day, b.day) })
	totals := Totals{Sums: *whole, UnknownCodes: t.unknownCodes}
	_, totals.Codes = t.byCode(cells)
	totals.Children = t.byChildren(cells, name)
	all, free := whole.All.Opening, whole.Free.Opening
	for t.period.Zone != nil && len(cells) > 0 {
		n := 1
		for n < len(cells) && cells[n].day == cells[0].day {
			n++
		}
		d := DaySums{Date: t.calendar.dayOf(cells[0].day).date, Start: cells[0].day, Children: t.byChildren(cells[:n], name)}
		d.Sums, d.Codes = t.byCode(cells[:n])
		d.All.Opening, d.Free.Opening = all, free
		all, free = t.apply(all, &d.All, 1), t.apply(free, &d.Free, 1)
		d.All.Closing, d.Free.Closing = all, free
		totals.Days, cells = append(totals.Days, d), cells[n:]
	}
	return totals, t.err
}

// byCode returns the sum of some cells, and their sums by code.
func (t *tally) byCode(cells []cell) (sum Sums, codes []CodeSums) {
	groups := map[uint32]*Sums{}
	for _, c := range cells {
		t.merge(sumsIn(groups, c.code), t.cells[c])
	}
	for _, code := range slices.Sorted(maps.Keys(groups)) {
		t.merge(&sum, groups[code])
		codes = append(codes, CodeSums{code, *groups[code]})
	}
	return sum, codes
}

func (t *tally) byChildren(cells []cell, name func(uint32) string) (children []ChildSums) {
	groups := map[uint32][]cell{}
	for _, c := range cells {
		if c.child != 0 {
			groups[c.child] = append(groups[c.child], c)
		}
	}
	for slot, group := range groups {
		child := ChildSums{Account: name(slot)}
		child.Sums, child.Codes = t.byCode(group)
		children = append(children, child)
	}
	slices.SortFunc(children, func(a, b ChildSums) int { return cmp.Compare(a.Account, b.Account) })
	return children
}

// checkParts checks that the results of AllRevoked and AllTransferredIn fit.
func (t *tally) checkParts(c *Columns) {
	revoked, transferred := c.Moved[Revoked], c.Moved[TransferredIn]
	t.add(&revoked, c.Moved[PaidOut])
	t.add(&revoked, c.Moved[ChargedBack])
	t.add(&transferred, c.Moved[OpeningBalances])
}
