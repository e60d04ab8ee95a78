package console

import (
	"cmp"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// codesShown is how many codes of a movement have a line of their own. The workbook has all.
const codesShown = 12

// figures are the totals of a report, as the page about the books shows them.
type figures struct {
	Head     *ballastv1.ReportHead
	Totals   *ballastv1.ReportTotals
	Warnings []string
	// Used and Balance are nil for a single day.
	Used, Balance *chart
	// Lines lead from the opening to the closing balance.
	Lines []line
	// HasFree means that the lines tell paid and free credit apart.
	HasFree bool
	// Decimals is the most that an amount has.
	Decimals int
	// Unexplained is the sum of all closing balances, with those of the ledger's own accounts.
	// Every entry takes from one account what it gives to another, so it must be 0.
	Unexplained int64
	// Holds is nil unless the period is running.
	Holds *holdTotal
}

// line is a balance, a movement, or the part of a movement that has one code.
type line struct {
	// OnlyInColumns means that the line moves credit between paid and free, and changes no total.
	OnlyInColumns bool
	// Sign is set only for a movement.
	Sign, Name, Meaning string
	Paid, Free, Total   string
	// Codes are the parts of a movement.
	Codes []line
	// Share is a code's percentage of its movement. Colour is its colour in the chart.
	Share, Colour int
}

// movement is a kind of change to the customers' balances.
type movement struct {
	sign, name, meaning string
	of                  func(*ballastv1.Sums) int64
	// always means that it is shown even if it is zero.
	always bool
}

var (
	opening   = movement{"", "Opening balance", "all customers' balances at the start", (*ballastv1.Sums).GetOpening, true}
	movements = []movement{
		{"+", "Brought over", "opening balances from another system, less corrections", (*ballastv1.Sums).GetOpeningBalances, false},
		{"+", "Paid in", "credits and top-ups", (*ballastv1.Sums).GetPaidIn, true},
		{"+", "Granted", "grants, allowances and goodwill", (*ballastv1.Sums).GetGranted, false},
		{"−", "Used", "charges and captured holds", (*ballastv1.Sums).GetUsed, true},
		{"+", "Refunded", "charges that were given back", (*ballastv1.Sums).GetRefunded, true},
		{"−", "Expired", "what was left of grants at their end", (*ballastv1.Sums).GetExpired, true},
		{"−", "Revoked", "payouts, chargebacks, and other credit that was taken back", (*ballastv1.Sums).GetRevoked, false},
		{"+", "Written off", "debt that was given up, less what came back", (*ballastv1.Sums).GetWrittenOff, false},
		{"+", "Transferred", "free credit that became paid credit, as in a transfer", transferred, false},
	}
	closing = movement{"", "Closing balance", "all customers' balances at the end", (*ballastv1.Sums).GetClosing, true}
)

// transferred is 0 for all credit together, because transfers between customers cancel out. But
// free credit that one customer sends arrives as paid credit.
func transferred(s *ballastv1.Sums) int64 {
	return s.GetTransferredIn() - s.GetOpeningBalances() - s.GetTransferredOut()
}

func (v *pageRequest) readFigures(page *books) (*figures, error) {
	stream, err := v.client.ExportReport(v.ctx, "", &ballastv1.ExportReportRequest{
		Ledger: page.Ledger.GetName(), Period: page.wirePeriod(), IncludeSystem: true, ByDay: true,
	})
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	f := &figures{Head: stream.Head, Totals: stream.Totals}
	for row, err := range stream.Rows() { // the totals follow the rows
		if err != nil {
			return nil, err
		}
		f.Unexplained += row.GetSums().GetClosing()
	}
	f.Warnings = report.Warnings(f.Head, f.Totals.GetUnknownCodes())
	if page.Running() {
		f.Holds = v.readHoldTotal(page, f)
	}
	f.addLines()
	if page.Period.IsMonth() && !page.Ahead() {
		data := chartData{
			days: daysOf(page.Period, f.Totals.GetDays()), scale: f.Head.GetScale(),
			link: func(date string) string { return page.address(booksPath, date) },
		}
		f.Used = data.usageChart(f.Totals.GetCodes())
		data.days = slices.DeleteFunc(data.days, func(day chartDay) bool { return day.sums == nil && day.From.After(v.Now) })
		f.Balance = data.balanceChart(f.Totals.GetSums().GetOpening())
	}
	return f, nil
}

// Headline returns the lines that add up to the closing balance.
func (f *figures) Headline() []line {
	return slices.DeleteFunc(slices.Clone(f.Lines[:len(f.Lines)-1]), func(l line) bool { return l.OnlyInColumns })
}

// Have returns the sum of the customers' cash and grants at the close, in minor units.
func (f *figures) Have() int64 { return f.Totals.GetSums().GetClosing() + f.Debt() }

// Debt returns what customers owe at the close, in minor units.
func (f *figures) Debt() int64 { return f.Totals.GetSums().GetClosingDebt() }

// text writes an amount, and keeps track of the longest.
func (f *figures) text(units int64) string {
	text := amountText(units, f.Head.GetScale())
	f.Decimals = max(f.Decimals, decimals(text))
	return text
}

func (f *figures) line(name string, total, free int64) line {
	f.HasFree = f.HasFree || free != 0
	return line{Name: name, Paid: f.text(total - free), Free: f.text(free), Total: f.text(total), Colour: codesCharted}
}

func (f *figures) addLines() {
	for _, m := range slices.Concat([]movement{opening}, movements, []movement{closing}) {
		total, free := m.of(f.Totals.GetSums()), m.of(f.Totals.GetFree())
		if total == 0 && free == 0 && !m.always {
			continue
		}
		l := f.line(m.name, total, free)
		if l.Sign, l.Meaning, l.OnlyInColumns = m.sign, m.meaning, total == 0 && !m.always; !l.OnlyInColumns {
			l.Codes = f.byCode(m)
		}
		f.Lines = append(f.Lines, l)
	}
}

// byCode splits a movement by code, the largest part first. The parts add up to the movement.
func (f *figures) byCode(m movement) (parts []line) {
	codes := slices.DeleteFunc(slices.Clone(f.Totals.GetCodes()), func(c *ballastv1.CodeSums) bool {
		return m.of(c.GetSums()) == 0 && m.of(c.GetFree()) == 0
	})
	if len(codes) == 1 && codes[0].GetCode() == 0 {
		return nil
	}
	slices.SortStableFunc(codes, func(x, y *ballastv1.CodeSums) int { return cmp.Compare(m.of(y.GetSums()), m.of(x.GetSums())) })
	whole, colours := m.of(f.Totals.GetSums()), coloursOf(f.Totals.GetCodes())
	rest, restFree := whole, m.of(f.Totals.GetFree())
	for _, code := range codes[:min(len(codes), codesShown)] {
		total, free := m.of(code.GetSums()), m.of(code.GetFree())
		part := f.line(codeLabel(code), total, free)
		part.Share, part.Colour = share(total, whole), colourOf(code.GetCode(), colours)
		parts, rest, restFree = append(parts, part), rest-total, restFree-free
	}
	if more := len(codes) - codesShown; more > 0 {
		part := f.line(plural(more, "more code"), rest, restFree)
		part.Share = share(rest, whole)
		parts = append(parts, part)
	}
	return parts
}
