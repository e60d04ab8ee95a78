package report

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/csvtext"
	"github.com/ballastdb/ballast/internal/workbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Revenue is what a ledger's customers have paid in a period, and what became of that money.
type Revenue client.Revenue

// revenueLine is one amount of a revenue report.
type revenueLine struct {
	// name is that in files, and label that for people. Either may be empty, and the line is then
	// left out there.
	name, label string
	of          func(*ballastv1.Revenue) int64
	// rare lines are shown to people only if they are not 0.
	rare bool
}

var revenueLines = []revenueLine{
	{"opening", "deferred at opening", (*ballastv1.Revenue).GetOpening, false},
	{"sold", "+ sold", (*ballastv1.Revenue).GetSold, false},
	{"earned", "- earned", (*ballastv1.Revenue).GetEarned, false},
	{"breakage", "- breakage", (*ballastv1.Revenue).GetBreakage, false},
	{"returned", "- returned", (*ballastv1.Revenue).GetReturned, false},
	{"revoked", "  of which revoked", (*ballastv1.Revenue).GetRevoked, true},
	{"paid_out", "  of which paid out", (*ballastv1.Revenue).GetPaidOut, true},
	{"charged_back", "  of which charged back", (*ballastv1.Revenue).GetChargedBack, true},
	{"transferred_in", "+ transferred in", (*ballastv1.Revenue).GetTransferredIn, true},
	{"", "  of which opening balances", (*ballastv1.Revenue).GetOpeningBalances, true},
	{"transferred_out", "- transferred out", (*ballastv1.Revenue).GetTransferredOut, true},
	{"added", "+ added by spending grants", (*ballastv1.Revenue).GetAdded, true},
	{"", "+ bad debt", (*ballastv1.Revenue).GetBadDebt, true},
	{"", "+ change in receivable", moreReceivable, true},
	{"closing", "deferred at close", (*ballastv1.Revenue).GetClosing, false},
	{"", "  of which ends with the period", (*ballastv1.Revenue).GetClosingEnding, true},
	{"opening_receivable", "", (*ballastv1.Revenue).GetOpeningReceivable, false},
	{"closing_receivable", "receivable at close", (*ballastv1.Revenue).GetClosingReceivable, false},
	{"opening_disputed", "", (*ballastv1.Revenue).GetOpeningDisputed, false},
	{"closing_disputed", "owed for chargebacks", (*ballastv1.Revenue).GetClosingDisputed, true},
	{"closing_ending", "", (*ballastv1.Revenue).GetClosingEnding, false},
	{"opening_balances", "", (*ballastv1.Revenue).GetOpeningBalances, false},
	{"opening_unpaid", "", (*ballastv1.Revenue).GetOpeningUnpaid, false},
	{"closing_unpaid", "delivered and unpaid", (*ballastv1.Revenue).GetClosingUnpaid, true},
	{"written_off", "written off", (*ballastv1.Revenue).GetWrittenOff, true},
	{"bad_debt", "", (*ballastv1.Revenue).GetBadDebt, false},
}

func moreReceivable(r *ballastv1.Revenue) int64 {
	return r.GetClosingReceivable() - r.GetOpeningReceivable()
}

// Warnings returns the sentences that a reader must see beside the report.
func (r *Revenue) Warnings() []string {
	return append(Warnings(r.Head, 0), leftOut(r.ChildrenLeftOut, "To see that spending, leave out --revenue and --journal.")...)
}

// Table returns the report for people: a column for each currency, and the lines from top to
// bottom. Each row begins with its label. Unless all is set, it leaves out rare lines that are 0.
func (r *Revenue) Table(all bool) (currencies []string, rows [][]string) {
	for _, c := range r.Currencies {
		if c.GetUnits() {
			currencies = append(currencies, c.GetCurrency()+" (units)")
		} else {
			currencies = append(currencies, c.GetCurrency())
		}
	}
	for _, line := range revenueLines {
		used := slices.ContainsFunc(r.Currencies, func(c *ballastv1.Revenue) bool { return line.of(c) != 0 })
		if line.label == "" || line.rare && !used && !all {
			continue
		}
		row := []string{line.label}
		for _, c := range r.Currencies {
			row = append(row, amount.Format(line.of(c), c.GetScale()))
		}
		rows = append(rows, row)
	}
	return currencies, rows
}

// records returns the report for programs: the names of the columns, and a row for each currency.
func (r *Revenue) records() (header []string, rows [][]string) {
	header = []string{"currency", "units"}
	for _, c := range r.Currencies {
		rows = append(rows, []string{c.GetCurrency(), strconv.FormatBool(c.GetUnits())})
	}
	for _, line := range revenueLines {
		if line.name == "" {
			continue
		}
		header = append(header, line.name)
		for i, c := range r.Currencies {
			rows[i] = append(rows[i], amount.Format(line.of(c), c.GetScale()))
		}
	}
	return header, rows
}

// WriteCSV writes a row for each currency. It escapes formulas, unless raw is set.
func (r *Revenue) WriteCSV(w io.Writer, raw bool) error {
	header, rows := r.records()
	return writeCSV(w, raw, header, rows)
}

func writeCSV(w io.Writer, raw bool, header []string, rows [][]string) error {
	out := csvtext.NewWriter(w, raw)
	err := out.Write(header)
	for _, row := range rows {
		err = errors.Join(err, out.Write(row))
	}
	return errors.Join(err, out.Flush())
}

// WriteJSON writes the report as one object. Its rows have the names of the columns in CSV.
// The notes come first among its warnings.
func (r *Revenue) WriteJSON(w io.Writer, notes ...string) error {
	header, rows := r.records()
	view := struct {
		HeadView
		Currencies []map[string]any `json:"currencies"`
		Warnings   []string         `json:"warnings"`
	}{HeadView: ViewHead(r.Head), Warnings: slices.Insert(r.Warnings(), 0, notes...)}
	for i, row := range rows {
		object := map[string]any{}
		for column, cell := range row {
			object[header[column]] = cell
		}
		object["units"] = r.Currencies[i].GetUnits()
		view.Currencies = append(view.Currencies, object)
	}
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	return out.Encode(view)
}

// fill adds the sheet revenue to a workbook.
func (r *Revenue) fill(book *workbook.Writer) error {
	currencies, rows := r.Table(true)
	sheet, err := book.Table("revenue", append([]string{"revenue"}, currencies...)...)
	if err != nil {
		return err
	}
	for _, row := range rows {
		cells := []any{row[0]}
		for _, text := range row[1:] {
			cells = append(cells, workbook.Number(text))
		}
		err = errors.Join(err, sheet.Add(cells...))
	}
	return errors.Join(err, sheet.Add(), sheet.Add("as of entry", strconv.FormatUint(r.Head.GetSequence(), 10)))
}
