package table

import (
	"cmp"
	"context"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// TotalSearch describes a table for FindTotals. The position of a column that is not read is -1.
type TotalSearch struct {
	// ID, Account, Time and Kind are the columns that a row of data fills.
	ID, Account, Time, Kind int
	// Amounts are the columns that are added up. A total may be rounded to Places decimals.
	Amounts  [2]int
	Places   uint32
	Notation cells.Notation
	Asset    string
	// IsDebit, if set, replaces the sign as the direction of a row.
	IsDebit func(row []string) bool
	// IsAccount reports whether a name such as "Total" is a customer.
	IsAccount func(name string) bool
	// Unchecked, if set, reports whether the user has asked to ignore the total with this label.
	Unchecked func(column int, label string) bool
}

// Totals are the rows in which a table adds up its other rows.
type Totals struct {
	Lines map[int]bool
	// Wrong is the first total that the rows do not add up to; nil if there is none.
	Wrong *WrongTotal
	// Unsure is the line of the first total that could also be a shop or a customer, or 0.
	Unsure int
	// Suspect is the line of the last row, if that row counts as data but has the sum of a column.
	Suspect int
	// Labelled is the first line that counts as data although it is clearly labelled as a total.
	Labelled int
}

// WrongTotal is a total whose Stated amount differs from the Sum of the rows.
type WrongTotal struct {
	Line               int
	Label, Stated, Sum string
}

// FindTotals finds the totals and subtotals, and checks them against all other rows.
//
// A row such as "Total Fitness" may have the sum of the rows above by chance. But a subtotal never
// comes alone, so such a row counts as a subtotal only if other totals confirm that reading.
// Likewise, a "Europe Total" with another amount is a wrong subtotal only if the sums confirm that.
func (t *Table) FindTotals(ctx context.Context, s TotalSearch) (Totals, error) {
	found, err := t.scanTotals(ctx, s, true, nil)
	if err != nil {
		return Totals{}, err
	}
	if len(found.doubtful) > 0 {
		pivot, err := t.scanTotals(ctx, s, true, found.doubtful)
		if err != nil || pivot.confirmed && len(pivot.Lines) > 1 {
			return pivot.Totals, err
		}
	}
	if found.Unsure == 0 || found.Wrong == nil && len(found.Lines) > 1 {
		return found.Totals, nil
	}
	other, err := t.scanTotals(ctx, s, false, nil)
	if found.Wrong != nil && other.Wrong != nil {
		return found.Totals, err
	}
	return other.Totals, err
}

// sums are the sums of some rows: of both columns as they are written, of credits and of debits.
type sums struct {
	columns [2]big.Rat
	in, out big.Rat
	rows    int
}

func (s *sums) add(other *sums) {
	addTo := func(sum, amount *big.Rat) {
		if amount.Sign() != 0 {
			sum.Add(sum, amount)
		}
	}
	addTo(&s.columns[0], &other.columns[0])
	addTo(&s.columns[1], &other.columns[1])
	addTo(&s.in, &other.in)
	addTo(&s.out, &other.out)
	s.rows += other.rows
}

func (s *sums) net() *big.Rat { return new(big.Rat).Sub(&s.in, &s.out) }

// summedRow is a row as the search sees it. Its sums have no rows if it has no amount.
type summedRow struct {
	sums
	line, gap int // gap counts the empty lines above the row
	cells     []string
	label     cells.TotalLabel // the clearest, which is in column
	column    int
	hasText   bool
}

func (r *summedRow) cell(column int) string {
	if column < 0 || cells.Null(r.cells[column]) {
		return ""
	}
	return cells.Name(r.cells[column])
}

// fills reports whether the row has a value in a column, other than the label of a total.
func (r *summedRow) fills(column int) bool {
	return r.cell(column) != "" && (column != r.column || r.label < cells.TotalOrName)
}

type totalScan struct {
	TotalSearch
	Totals
	namedSubtotals bool
	all, group     *sums   // of all rows of data, and of those since the last total
	closed         []*sums // of the earlier groups
	above, first   *summedRow
	dataLabel      cells.TotalLabel // the clearest in a row of data

	doubtful  []int // lines of data with an account such as "Europe Total" that no correct total includes
	assumed   []int // lines that are read as subtotals, in ascending order
	confirmed bool  // a row such as "Europe Total", or the last total, is near its sum
	lastTotal int   // a line
}

func (t *Table) scanTotals(ctx context.Context, search TotalSearch, namedSubtotals bool, assumed []int) (*totalScan, error) {
	s := &totalScan{TotalSearch: search, Totals: Totals{Lines: map[int]bool{}}, namedSubtotals: namedSubtotals, all: &sums{}, group: &sums{}}
	s.assumed = assumed
	var pending *summedRow // until it is known whether another amount follows
	next := t.headerLine + 1
	for line, err := range t.Rows(ctx) {
		if err != nil {
			return s, err
		}
		row := s.read(t, line)
		row.gap = line.Line - next
		next = line.Line + 1 + strings.Count(strings.Join(line.Cells, ""), "\n")
		if row.rows == 0 {
			if line.Problem == "" && s.cannotBeData(row, false) {
				s.Lines[row.line] = true
			}
			continue
		}
		if pending != nil {
			s.see(pending, false)
		}
		pending = row
	}
	if pending != nil {
		s.see(pending, true)
		s.judgeFirst()
	}
	return s, nil
}

func (s *totalScan) read(t *Table, line Row) *summedRow {
	row := &summedRow{line: line.Line, cells: make([]string, len(t.header))}
	copy(row.cells, line.Cells) // a total may lack the last cells
	for column, text := range row.cells {
		i := slices.Index(s.Amounts[:], column)
		if i < 0 {
			row.hasText = row.hasText || row.cell(column) != ""
			if label := cells.ReadTotalLabel(text); label > row.label {
				row.label, row.column = label, column
			}
			continue
		}
		number, err := t.Number(cells.WithoutAsset(row.cell(column), s.Asset), s.Notation)
		if err != nil || t.CheckCells(line, column) != nil {
			continue
		}
		amount, ok := new(big.Rat).SetString(number.Decimal)
		if !ok {
			continue
		}
		row.columns[i].Set(amount)
		side := &row.in
		if i == 1 || s.IsDebit == nil && amount.Sign() < 0 || s.IsDebit != nil && s.IsDebit(row.cells) {
			side = &row.out
		}
		side.Add(side, new(big.Rat).Abs(amount))
		row.rows = 1
	}
	return row
}

func (s *totalScan) hasID(r *summedRow) bool { return s.ID != s.Account && r.fills(s.ID) }

func (s *totalScan) isAnonymous(r *summedRow) bool {
	return !r.fills(s.ID) && !r.fills(s.Account) && !r.fills(s.Time)
}

// isIncomplete reports whether a row has no id, and lacks a value that the row above has.
func (s *totalScan) isIncomplete(r *summedRow) bool {
	return !s.hasID(r) && slices.ContainsFunc([]int{s.ID, s.Account, s.Time, s.Kind}, func(column int) bool {
		isName := column == s.Account && r.cell(column) != ""
		return column >= 0 && !isName && !r.fills(column) && (s.above == nil || s.above.fills(column))
	})
}

// mayBeInvoice reports whether a text such as "Total for October" may describe a movement. The row
// needs its own id, and an account or a time.
func (s *totalScan) mayBeInvoice(r *summedRow) bool {
	label := r.cell(r.column)
	if cells.SumLabel(label) || slices.Contains(cells.Words(label), "balance") || r.column == s.Time || r.column == s.Kind {
		return false
	}
	return len(s.closed) == 0 && s.hasID(r) && (r.fills(s.Account) || s.Account < 0 && r.fills(s.Time))
}

// mayBeSubtotal reports whether a row has a label such as "Europe Total" in place of an account.
func (s *totalScan) mayBeSubtotal(r *summedRow) bool {
	if r.label != cells.TotalInName || s.above == nil || s.Account < 0 || s.hasID(r) {
		return false
	}
	words := cells.Words(r.cell(r.column))
	return words[len(words)-1] == "total" && (r.column == s.Account || s.isAnonymous(r))
}

// isNearSum reports whether the rounding of several rows explains how a total differs from their
// sum.
func (s *totalScan) isNearSum(r *summedRow, of *sums) bool {
	difference, _ := new(big.Rat).Sub(r.net(), of.net()).Float64()
	return of.rows > 1 && r.net().Sign() != 0 && math.Abs(difference)*math.Pow10(int(s.Places)) < float64(of.rows+1)/2
}

// cannotBeData reports whether a row is a total, whatever its amount is.
func (s *totalScan) cannotBeData(r *summedRow, last bool) bool {
	if r.label < cells.TotalOrName || s.mayBeInvoice(r) && !s.closesGroups(r) || s.hasID(r) && r.net().Sign() == 0 {
		return false
	}
	label := r.cell(r.column)
	if s.isIncomplete(r) {
		return true
	}
	if label == r.cell(s.Account) {
		return (r.label == cells.ClearlyTotal || cells.SumLabel(label) && (last || s.isAnonymous(r))) && !s.IsAccount(label)
	}
	standsApart := s.above != nil && !s.hasID(r) && r.gap > s.above.gap
	if r.label == cells.ClearlyTotal && s.above != nil && s.dataLabel < r.label && (last || standsApart || len(s.closed) > 0) {
		return true
	}
	return last && standsApart || s.isAnonymous(r) && cells.SumLabel(label)
}

// repeatsSum reports whether the amount of a row shows that the row is a total.
func (s *totalScan) repeatsSum(r *summedRow, last bool) bool {
	if r.label == cells.NoTotal {
		isBare := !r.hasText && s.above.hasText || s.Account >= 0 && s.isAnonymous(r) && s.all.rows > 1
		return isBare && (r.hasColumnsOf(s.all) || r.hasColumnsOf(s.group))
	}
	if s.isIncomplete(r) || s.isAnonymous(r) && s.Account >= 0 {
		return s.closesGroups(r)
	}
	rows := 0 // that add up to this row
	for _, of := range []*sums{s.group, s.all} {
		if r.net().Sign() != 0 && r.net().Cmp(of.net()) == 0 {
			rows = of.rows
		}
	}
	switch {
	case rows == 0, s.above.label >= r.label:
		return false
	case r.label == cells.ClearlyTotal && rows > 1:
		return true
	case s.hasID(r) && r.label < cells.ClearlyTotal:
		return false
	}
	isTotal := s.namedSubtotals || last && rows > 1 && r.label == cells.TotalOrName
	if isTotal {
		s.Unsure = cmp.Or(s.Unsure, r.line)
	}
	return isTotal
}

// hasColumnsOf reports whether the row has an amount, and each is the exact sum of its column.
func (r *summedRow) hasColumnsOf(of *sums) bool {
	fits := func(i int) bool { return r.columns[i].Sign() == 0 || r.columns[i].Cmp(&of.columns[i]) == 0 }
	return r.in.Sign()+r.out.Sign() > 0 && fits(0) && fits(1)
}

// see takes the next row that has an amount.
func (s *totalScan) see(r *summedRow, last bool) {
	s.first = cmp.Or(s.first, r)
	_, isAssumed := slices.BinarySearch(s.assumed, r.line)
	switch {
	case isAssumed, s.mayBeSubtotal(r) && s.isAnonymous(r), s.cannotBeData(r, last):
		if s.above != nil && s.Wrong == nil && !s.closesGroups(r) {
			s.noteWrong(r, last && !s.mayBeSubtotal(r))
		}
	case s.above == nil || !s.repeatsSum(r, last):
		if last && r.hasColumnsOf(s.all) {
			s.Suspect = r.line
		}
		if r.label == cells.ClearlyTotal {
			s.Labelled = cmp.Or(s.Labelled, r.line)
		}
		if s.mayBeSubtotal(r) && !s.IsAccount(r.cell(s.Account)) {
			s.doubtful = append(s.doubtful, r.line)
		}
		s.all.add(&r.sums)
		s.group.add(&r.sums)
		s.above, s.dataLabel = r, max(s.dataLabel, r.label)
		return
	}
	if s.mayBeInvoice(r) {
		s.Unsure = cmp.Or(s.Unsure, r.line)
	}
	if i, _ := slices.BinarySearch(s.doubtful, s.lastTotal); i < len(s.doubtful) && s.closesGroups(r) {
		s.doubtful = s.doubtful[:i]
	}
	s.confirmed = s.confirmed || s.mayBeSubtotal(r) && s.isNearSum(r, s.group) || last && s.isNearSum(r, s.all)
	s.Lines[r.line], s.lastTotal = true, r.line
	s.closed = append(s.closed, s.group)
	s.group = &sums{}
}

// judgeFirst handles a total that stands above its rows.
func (s *totalScan) judgeFirst() {
	switch r := s.first; {
	case s.Lines[r.line] && s.Wrong == nil && s.differingColumn(r, s.all) >= 0:
		s.noteWrong(r, true)
	case r.label == cells.ClearlyTotal && s.above != nil && s.above.label < r.label && s.all.rows > 2:
		if new(big.Rat).Add(r.net(), r.net()).Cmp(s.all.net()) == 0 {
			s.Lines[r.line] = true
		}
	}
}

// closesGroups reports whether a total covers the rows since any earlier total, or since the start.
func (s *totalScan) closesGroups(r *summedRow) bool {
	var covered sums
	for _, group := range slices.Backward(append(s.closed, s.group)) {
		covered.add(group)
		if covered.rows > 0 && s.differingColumn(r, &covered) < 0 {
			return true
		}
	}
	return false
}

// differingColumn returns the index of an amount that is neither the sum of its column nor the
// balance of the rows, or -1. A label such as "Total credits" may also mean one direction.
func (s *totalScan) differingColumn(r *summedRow, of *sums) int {
	size := func(amount *big.Rat) string { return strings.TrimPrefix(amount.FloatString(int(s.Places)), "-") }
	for i, column := range s.Amounts {
		fitting := []string{size(&of.columns[i]), size(of.net())}
		if r.label == cells.TotalInName || slices.ContainsFunc(cells.Words(r.cell(r.column)), directions.Has) {
			fitting = append(fitting, size(&of.in), size(&of.out))
		}
		isEmpty := column < 0 || r.columns[i].Sign() == 0 && r.columns[1-i].Sign() != 0
		if !isEmpty && !slices.Contains(fitting, size(&r.columns[i])) {
			return i
		}
	}
	return -1
}

var directions = cells.SetOf("credits, debits")

func (s *totalScan) noteWrong(r *summedRow, ofAll bool) {
	of := s.group
	if ofAll || of.rows == 0 {
		of = s.all
	}
	if label, i := r.cell(r.column), s.differingColumn(r, of); s.Unchecked == nil || !s.Unchecked(r.column, label) {
		s.Wrong = &WrongTotal{r.line, label, r.columns[i].FloatString(int(s.Places)), of.columns[i].FloatString(int(s.Places))}
	}
}
