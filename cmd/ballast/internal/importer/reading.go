package importer

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cells"
	"github.com/ballastdb/ballast/cmd/ballast/internal/table"
)

// reading says how to interpret the cells of a file. It is decided once, for all rows.
type reading struct {
	Mapping
	table    *table.Table
	prefix   string
	scale    uint32
	asset    string
	notation cells.Notation
	dates    cells.Dates
	order    cells.Order
	zone     *time.Location

	id, account, kind, amount, credit, debit int // positions of columns; -1: not read
	time, timeOfDay, expect, reference       int
	currency                                 int
	leaveOut                                 []leaveOut
	idWithout                                []int

	creditWords, debitWords []string
	kinds                   map[string]bool // words that were seen; true: a credit
	copies                  *notes          // numbers of repeated rows, from 2
	sums                    cells.Sums
	hadText                 bool     // the last row had more than amounts
	unsignedDebit           int      // line of the first debit without a minus; 0: none
	cells                   []string // reused
}

type leaveOut struct {
	column int
	values []string
}

var (
	creditWords = []string{"credit", "cr", "haben", "crédit", "crédito", "gutschrift"}
	debitWords  = []string{"debit", "dr", "soll", "débit", "débito", "lastschrift"}
)

// understand finds the columns, and decides how numbers and dates are written.
func understand(ctx context.Context, t *table.Table, m Mapping, prefix string, scale uint32, asset string) (*reading, error) {
	m.IDFromRow = m.IDFromRow && !m.Total // sums have ids of their own
	r := &reading{
		Mapping: m, table: t, prefix: prefix, scale: scale, asset: asset,
		creditWords: slices.Concat(creditWords, m.CreditIs), debitWords: slices.Concat(debitWords, m.DebitIs),
		dates: cells.Dates{DayZero: t.DayZero()}, kinds: map[string]bool{}, copies: newNotes(),
	}
	if err := r.findColumns(ctx); err != nil {
		return nil, err
	}
	var err error
	if r.zone, err = m.zone(); err != nil {
		return nil, err
	}
	if r.notation, err = m.notation(); err != nil {
		return nil, err
	}
	switch {
	case m.DayFirst:
		r.order = cells.DayFirst
	case m.MonthFirst:
		r.order = cells.MonthFirst
	}
	if err := r.decide(ctx); err != nil {
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

func (r *reading) findColumns(ctx context.Context) error {
	err := r.table.FindHeader(ctx, r.columns())
	var missing *table.MissingColumnError
	if errors.As(err, &missing) {
		return &UsageError{Problem: r.wayTo(missing)}
	}
	if err != nil {
		return err
	}
	find := func(wanted bool, name string) int {
		if !wanted || name == "" {
			return -1
		}
		return r.table.Column(name)
	}
	r.id = find(!r.IDFromRow && !r.Total, r.ID)
	r.account = find(r.ToAccount == "", r.Account)
	r.kind = find(r.kindColumn(), r.Kind)
	r.amount = find(!r.twoColumns(), r.Amount)
	r.credit, r.debit = find(true, r.Credit), find(true, r.Debit)
	r.time, r.timeOfDay = find(true, r.Time), find(true, r.TimeOfDay)
	r.expect, r.reference, r.currency = find(true, r.Expect), find(true, r.Reference), find(true, r.Currency)
	for _, name := range append([]string{r.Expect}, r.IDWithout...) {
		if column := find(true, name); column >= 0 {
			r.idWithout = append(r.idWithout, column)
		}
	}
	for name, values := range r.LeaveOut {
		r.leaveOut = append(r.leaveOut, leaveOut{r.table.Column(name), values})
	}
	return nil
}

// decide reads all cells with numbers and dates, if the flags do not say how they are written.
func (r *reading) decide(ctx context.Context) error {
	if r.notation != cells.Undecided && (r.time < 0 || r.order != cells.AnyOrder) && !r.IDFromRow && r.kind < 0 && r.debit < 0 {
		return nil
	}
	numbers := cells.Numbers{Scale: r.scale}
	contents := newKeys(maphash.MakeSeed())
	defer contents.close()
	for line, err := range r.table.Rows(ctx) {
		if err != nil {
			return err
		}
		if line.Problem != "" {
			continue
		}
		for _, column := range []int{r.amount, r.credit, r.debit, r.expect} {
			if column >= 0 {
				numbers.See(line.Cells[column], line.Line)
			}
		}
		r.seeDebit(line)
		if r.time >= 0 {
			r.dates.See(line.Cells[r.time], line.Line)
		}
		if r.IDFromRow {
			if err := contents.add(r.content(line.Cells), line.Line); err != nil {
				return err
			}
		}
	}
	var numbersErr, datesErr error
	if r.notation == cells.Undecided {
		r.notation, numbersErr = numbers.Notation()
	}
	if r.order == cells.AnyOrder && r.time >= 0 {
		r.order, datesErr = r.dates.Order()
	}
	if err := errors.Join(numbersErr, datesErr); err != nil {
		return &UsageError{Problem: err.Error()}
	}
	return contents.repeated(func(_, line, nth int) error { return r.copies.put(line, nth) })
}

// seeDebit records the first debit without a minus. The notation need not be known for that.
func (r *reading) seeDebit(line table.Row) {
	if r.unsignedDebit > 0 {
		return
	}
	text := cell(line.Cells, r.debit)
	if r.kind >= 0 {
		if credit, err := r.isCredit(cells.Name(line.Cells[r.kind])); err == nil && !credit {
			text = cell(line.Cells, r.amount)
		}
	}
	if text == "" || r.leftOut(line.Cells) {
		return
	}
	number, err := cells.ReadNumber(text, cells.Point)
	if err != nil {
		number, err = cells.ReadNumber(text, cells.Comma)
	}
	if err == nil && !isZero(number.Decimal) && !strings.HasPrefix(number.Decimal, "-") {
		r.unsignedDebit = line.Line
	}
}

// close ends the reading. An error means that rows may have been misread.
func (r *reading) close() error {
	return r.copies.close()
}
