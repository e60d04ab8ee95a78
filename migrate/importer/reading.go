package importer

import (
	"context"
	"errors"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
	"github.com/ballastdb/ballast/migrate/totals"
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
	codes    *codeReader
	now      time.Time
	// isList means that the rows are balances, so an empty amount is 0.
	isList bool
	// keepApostrophe has the accounts that exist with an apostrophe before their number.
	keepApostrophe    map[string]bool
	removedApostrophe bool // from an account

	// These are the positions of columns; -1 means that a column is not read.
	id, account, debitAccount, kind, amount, credit, debit int
	time, timeOfDay, expect, reference, currency           int
	expires, free, priority, code, price, priceCurrency    int
	only, starts                                           int

	plans                            planPositions
	marks                            planMarks
	export                           exportColumns
	entry                            entryColumns
	labels                           []int // of Mapping.labelColumns
	inUse                            []int // all of the above except export and labels, and those of leaveOut
	leaveOut, leaveOutWithoutAccount []leaveOut

	// These fields are for ids that are made from content.
	idWith, idWithout    []int
	layout               layout
	layoutTag            string
	copies, legacyCopies *lineValues // the numbers of repeated rows, from 2

	creditWords, debitWords []string
	kinds                   map[string]bool // words that were seen; true: a credit
	findings                []totals.Finding
	verdicts                map[int]totals.Verdict      // by line, of the rows that are no movements
	movementLines           []int                       // as the user has declared
	priceChecks             map[string]*cells.UnitCheck // by currency
	unsignedDebit           int                         // line of the first debit without a minus; 0: none
	cells                   []string                    // reused
}

type leaveOut struct {
	column int
	values []string
}

var (
	creditWords = []string{"credit", "cr", "haben", "crédit", "crédito", "gutschrift"}
	debitWords  = []string{"debit", "dr", "soll", "débit", "débito", "lastschrift"}
)

// newReading finds the columns, and decides how numbers and dates are written. The columns at the
// positions in ignored do not count for ids.
func newReading(ctx context.Context, o *run, t *table.Table, m Mapping, ignored []int) (*reading, error) {
	m.IDFromRow = m.IDFromRow && !m.Total // sums have ids of their own
	if len(m.Columns) > 0 && m.kindColumn() && m.Kind == DefaultMapping().Kind && len(m.Missing(m.Columns, []string{m.Kind})) > 0 {
		m.KindIs = "credit" // without a kind among --columns, all rows are credits
	}
	r := &reading{
		Mapping: m, table: t, prefix: o.IDPrefix, scale: o.scale, asset: o.asset, codes: o.codes,
		isList: o.OpeningBalances, keepApostrophe: o.keepApostrophe, priceChecks: map[string]*cells.UnitCheck{}, now: o.store.Now(),
		creditWords: slices.Concat(creditWords, m.CreditIs), debitWords: slices.Concat(debitWords, m.DebitIs),
		dates: cells.Dates{DayZero: t.DayZero()}, kinds: map[string]bool{}, copies: newLineValues(), legacyCopies: newLineValues(),
	}
	if err := r.findColumns(ctx); err != nil {
		return nil, err
	}
	r.layout = r.findLayout().without(ignored).withoutLabels(r.labels)
	r.layoutTag = r.layout.tag()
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
	if err = r.decideFormats(ctx); err == nil {
		err = r.findTotals(ctx, o)
	}
	if err == nil && r.IDFromRow {
		err = r.numberEqualRows(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

func (r *reading) findColumns(ctx context.Context) error {
	err := r.table.FindHeader(ctx, r.columns(), r.Currency)
	if missing, ok := errors.AsType[*table.MissingColumnError](err); ok {
		return &UsageError{Problem: r.adviceFor(missing)}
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
	r.id = find(!r.IDFromRow && !r.Total && !r.LabelsOnly, r.ID)
	r.account = find(r.ToAccount == "", r.Account)
	r.debitAccount = find(r.ToAccount == "", r.DebitAccount)
	r.kind = find(r.kindColumn(), r.Kind)
	r.amount = find(!r.twoColumns() && !r.LabelsOnly, r.Amount)
	r.credit, r.debit = find(true, r.Credit), find(true, r.Debit)
	r.time, r.timeOfDay = find(true, r.Time), find(true, r.TimeOfDay)
	r.expect, r.reference, r.currency = find(true, r.Expect), find(true, r.Reference), find(true, r.Currency)
	r.currency = r.currencyOfAmount()
	r.expires, r.free, r.priority = find(true, r.Expires), find(true, r.Free), find(true, r.Priority)
	r.code = find(true, r.Code)
	r.only, r.starts = find(true, r.Only), find(true, r.Starts)
	r.price, r.priceCurrency = find(true, r.Price), find(true, r.PriceCurrency)
	r.plans = planPositions{
		left: find(true, r.Left), periodEnds: find(true, r.PeriodEnds), from: find(true, r.From), every: find(true, r.Every),
		periodStarts: find(true, r.PeriodStarts), everyCount: find(true, r.EveryCount),
		rollover: find(true, r.Rollover), name: find(true, r.PlanName),
	}
	r.marks = r.findPlanMarks()
	r.export, r.entry = r.findExportColumns(), r.findEntryColumns()
	r.labels = r.positions(r.labelColumns())
	r.idWithout = r.positions(append([]string{r.Expect}, r.IDWithout...))
	if len(r.IDWith) > 0 && find(true, r.IDWith[0]) >= 0 {
		r.idWith = r.positions(r.IDWith)
	}
	r.leaveOut, r.leaveOutWithoutAccount = r.rules(r.LeaveOut), r.rules(r.LeaveOutWithoutAccount)
	r.inUse = []int{
		r.id, r.account, r.debitAccount, r.kind, r.amount, r.credit, r.debit, r.time, r.timeOfDay, r.expect, r.reference, r.currency,
		r.expires, r.free, r.priority, r.code, r.price, r.priceCurrency, r.only, r.starts,
	}
	r.inUse = append(r.inUse, r.plans.all()...)
	for _, rule := range slices.Concat(r.leaveOut, r.marks.lastPeriod) {
		r.inUse = append(r.inUse, rule.column)
	}
	return nil
}

// currencyOfAmount chooses among columns of one name. Some banks write a currency after the balance
// and another after the amount.
func (r *reading) currencyOfAmount() int {
	if r.currency < 0 {
		return -1
	}
	header, after := r.table.Header(), max(r.amount, r.credit, r.debit)+1
	if i := slices.Index(header[after:], header[r.currency]); i >= 0 {
		return after + i
	}
	for header[after-1] != header[r.currency] {
		after--
	}
	return after - 1
}

// positions returns the positions of those columns that the file has.
func (r *reading) positions(names []string) (found []int) {
	for _, name := range names {
		if column := r.table.Column(name); name != "" && column >= 0 {
			found = append(found, column)
		}
	}
	return found
}

// rules returns the rules for those columns that the file has.
func (r *reading) rules(valuesByColumn map[string][]string) (found []leaveOut) {
	for name, values := range valuesByColumn {
		if column := r.table.Column(name); column >= 0 {
			found = append(found, leaveOut{column, values})
		}
	}
	return found
}

func (r *reading) isAmount(column int) bool {
	return column == r.amount || column == r.credit || column == r.debit
}

// decideFormats reads all cells with numbers and dates, if the flags do not say how they are
// written.
func (r *reading) decideFormats(ctx context.Context) error {
	needsOrder := r.order == cells.AnyOrder && (r.time >= 0 || r.expires >= 0 || r.starts >= 0 || r.readsPlans())
	if r.notation != cells.Undecided && !needsOrder && r.kind < 0 && r.debit < 0 {
		return nil
	}
	numbers := cells.Numbers{Scale: r.scale}
	for line, err := range r.table.Rows(ctx) {
		if err != nil {
			return err
		}
		if line.Problem != "" {
			continue
		}
		for _, column := range []int{r.amount, r.credit, r.debit, r.expect, r.price, r.plans.left, r.plans.rollover} {
			if column >= 0 {
				numbers.See(cells.WithoutAsset(cell(line.Cells, column), r.asset), line.Line)
			}
		}
		r.seeDebit(line)
		for _, column := range []int{r.time, r.expires, r.starts, r.plans.from, r.plans.periodStarts, r.plans.periodEnds} {
			if column >= 0 {
				r.dates.See(line.Cells[column], line.Line)
			}
		}
	}
	var numbersErr, datesErr error
	if r.notation == cells.Undecided {
		r.notation, numbersErr = numbers.Notation()
	}
	if needsOrder {
		r.order, datesErr = r.dates.Order()
	}
	if err := errors.Join(numbersErr, datesErr); err != nil {
		return &UsageError{Problem: err.Error()}
	}
	return nil
}

// numberEqualRows finds the rows that repeat an earlier one, for their ids and their legacy ids.
func (r *reading) numberEqualRows(ctx context.Context) error {
	contents, legacy := newKeys(maphash.MakeSeed()), newKeys(maphash.MakeSeed())
	defer contents.close()
	defer legacy.close()
	for line, err := range r.table.Rows(ctx) {
		if err == nil && line.Problem == "" {
			err = legacy.add(r.legacyContent(line), line.Line)
		}
		if err == nil && line.Problem == "" && !r.leftOut(line.Cells) {
			err = contents.add(r.content(line.Cells, true), line.Line)
		}
		if err != nil {
			return err
		}
	}
	return errors.Join(
		contents.repeated(func(_, line, nth int) error { return r.copies.put(line, nth) }),
		legacy.repeated(func(_, line, nth int) error { return r.legacyCopies.put(line, nth) }),
	)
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
	text = cells.WithoutApostrophe(text)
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
	return errors.Join(r.copies.close(), r.legacyCopies.close())
}
