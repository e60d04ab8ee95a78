package report

import (
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Sign says how a column counts towards the closing balance.
type Sign string

// Signs. The amounts themselves have no minus sign, except for a balance below zero.
const (
	Balance Sign = ""
	In      Sign = "+"
	Out     Sign = "-"
)

// Column is one of the amounts in a row.
type Column struct {
	Name string
	Sign Sign
	// Of returns the amount in minor units.
	Of func(*ballastv1.Sums) int64
}

// Label returns the column's name for people, with its sign: "+ paid in".
func (c Column) Label() string {
	return strings.TrimSpace(string(c.Sign) + " " + strings.ReplaceAll(c.Name, "_", " "))
}

// Movements are the columns of rows that have no balance.
var Movements = []Column{
	{"paid_in", In, (*ballastv1.Sums).GetPaidIn},
	{"granted", In, (*ballastv1.Sums).GetGranted},
	{"transferred_in", In, (*ballastv1.Sums).GetTransferredIn},
	{"transferred_out", Out, (*ballastv1.Sums).GetTransferredOut},
	{"used", Out, (*ballastv1.Sums).GetUsed},
	{"refunded", In, (*ballastv1.Sums).GetRefunded},
	{"expired", Out, (*ballastv1.Sums).GetExpired},
	{"revoked", Out, (*ballastv1.Sums).GetRevoked},
}

// withBalances are the movements between an opening and a closing balance.
var withBalances = slices.Concat(
	[]Column{{"opening", Balance, (*ballastv1.Sums).GetOpening}}, Movements, []Column{{"closing", Balance, (*ballastv1.Sums).GetClosing}},
)

// Uncharged is what charges could not book. It is in no other column, and changes no balance.
var Uncharged = Column{Name: "uncharged", Of: (*ballastv1.Sums).GetUncharged}

// WrittenOff is a movement that follows all other columns in files, and that people see only if it
// is not 0. It is always paid credit.
var WrittenOff = Column{"written_off", In, (*ballastv1.Sums).GetWrittenOff}

// The columns that say more about others. They have no paid and free part, and no sign.
var (
	// ofRevoked are parts of what was revoked.
	ofRevoked = []Column{{Name: "paid_out", Of: (*ballastv1.Sums).GetPaidOut}, {Name: "charged_back", Of: (*ballastv1.Sums).GetChargedBack}}
	// ofTransferredIn is the part of what was transferred in that came from another system.
	ofTransferredIn = []Column{{Name: "opening_balances", Of: (*ballastv1.Sums).GetOpeningBalances}}
	// partsOf has these parts by the name of their column.
	partsOf  = map[string][]Column{"revoked": ofRevoked, "transferred_in": ofTransferredIn}
	allParts = slices.Concat(ofRevoked, ofTransferredIn, []Column{Uncharged, WrittenOff})
	// withOwed adds how much of the balances is what customers owe.
	withOwed = slices.Concat(ofRevoked, []Column{
		{Name: "opening_owed", Of: (*ballastv1.Sums).GetOpeningOwed}, {Name: "closing_owed", Of: (*ballastv1.Sums).GetClosingOwed},
	}, ofTransferredIn, []Column{
		Uncharged,
		{Name: "opening_debt", Of: (*ballastv1.Sums).GetOpeningDebt},
		{Name: "closing_debt", Of: (*ballastv1.Sums).GetClosingDebt},
		WrittenOff,
	})
)

// Line is a line of a report's totals, for people.
type Line struct {
	Label string
	// Amounts are in minor units: all credit, and then its paid and its free part. A line that
	// says more about the one above it has only the first.
	Amounts []int64
}

// Lines returns totals from top to bottom, with the signs that make them add up. What customers
// have and what they owe follow the closing balance, and then what stayed uncharged.
func Lines(total Row) (lines []Line) {
	detail := func(label string, amount int64) { lines = append(lines, Line{"  " + label, []int64{amount}}) }
	for _, c := range Totals.Shown(total) {
		lines = append(lines, Line{c.Label(), []int64{c.Of(total.All), total.Paid(c), c.Of(total.Free)}})
		for _, part := range partsOf[c.Name] {
			if amount := part.Of(total.All); amount != 0 {
				detail("of which "+part.Label(), amount)
			}
		}
	}
	owed := total.All.GetClosingDebt()
	detail("customers have", total.All.GetClosing()+owed)
	detail("customers owe", owed)
	if amount := Uncharged.Of(total.All); amount != 0 {
		lines = append(lines, Line{Uncharged.Label(), []int64{amount}})
	}
	return lines
}

// Row has the sums of an account, a code, a day or a whole ledger.
type Row struct {
	// Keys say what it is about. There is one for each of its table's Keys.
	Keys []string
	// All is all money, and Free the part of it that is free credit.
	All, Free *ballastv1.Sums
}

// Paid returns the part of a column that is paid credit.
func (r Row) Paid(c Column) int64 { return c.Of(r.All) - c.Of(r.Free) }

// Layout says which columns a table has.
type Layout struct {
	// Name is the name of the sheet, or of the field in JSON.
	Name    string
	Keys    []string
	Columns []Column
	// Details follow the columns in files.
	Details []Column
}

// The tables of a report.
var (
	Accounts = Layout{"accounts", []string{"account"}, withBalances, withOwed}
	Codes    = Layout{"codes", []string{"code", "code_name"}, Movements, allParts}
	Days     = Layout{"days", []string{"date"}, withBalances, allParts}
	Totals   = Layout{"totals", nil, withBalances, withOwed}
)

// Shown returns the columns that people see of some rows. They add up to the closing balance.
func (l Layout) Shown(rows ...Row) []Column {
	if !slices.ContainsFunc(rows, func(row Row) bool { return WrittenOff.Of(row.All) != 0 }) {
		return l.Columns
	}
	after := slices.IndexFunc(l.Columns, func(c Column) bool { return c.Name == "revoked" })
	return slices.Insert(slices.Clone(l.Columns), after+1, WrittenOff)
}

// Header returns the names of the columns in files: the keys, the amounts, the amounts again for
// paid and for free credit, and the details.
func (l Layout) Header() []string {
	names := slices.Clone(l.Keys)
	for _, suffix := range []string{"", "_paid", "_free"} {
		for _, c := range l.Columns {
			names = append(names, c.Name+suffix)
		}
	}
	for _, c := range l.Details {
		names = append(names, c.Name)
	}
	return names
}

// Cells returns a row in the order of Header, with amounts as decimals.
func (l Layout) Cells(row Row, scale uint32) []string {
	keys, n := len(l.Keys), len(l.Columns)
	cells := make([]string, keys+3*n, keys+3*n+len(l.Details))
	copy(cells, row.Keys)
	zero := amount.Format(0, scale) // most cells have it
	format := func(units int64) string {
		if units == 0 {
			return zero
		}
		return amount.Format(units, scale)
	}
	for i, c := range l.Columns {
		for part, units := range [...]int64{c.Of(row.All), row.Paid(c), c.Of(row.Free)} {
			cells[keys+part*n+i] = format(units)
		}
	}
	for _, c := range l.Details {
		cells = append(cells, format(c.Of(row.All)))
	}
	return cells
}
