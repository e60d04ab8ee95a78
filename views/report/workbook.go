package report

import (
	"context"
	"errors"
	"io"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/workbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Download asks the cluster for a ledger's report and writes its workbook. If the report fails or
// breaks off, nothing is written. labels are the keys of the labels that become columns.
func Download(ctx context.Context, c *client.Client, w io.Writer, ledger string, period *ballastv1.Period, labels ...string) error {
	standby, err := StandbyWarnings(ctx, c, ledger)
	if err != nil {
		return err
	}
	revenue, err := c.ExportRevenue(ctx, "", &ballastv1.ExportRevenueRequest{Ledger: ledger, Period: period})
	if err != nil {
		return err
	}
	stream, err := c.ExportReport(ctx, "", &ballastv1.ExportReportRequest{Ledger: ledger, Period: period, ByDay: true, LabelColumn: labels})
	if err != nil {
		return err
	}
	defer stream.Close()
	r := New(stream)
	r.Revenue, r.Labels, r.Standby = (*Revenue)(revenue), labels, standby
	return r.WriteWorkbook(w)
}

// WriteWorkbook writes the whole report as an Excel workbook, with the sheets summary, accounts,
// codes, days and revenue. If the report breaks off, nothing is written.
func (r *Report) WriteWorkbook(w io.Writer) error {
	book, err := workbook.New(w)
	if err != nil {
		return err
	}
	if err := r.fill(book); err != nil {
		return errors.Join(err, book.Discard())
	}
	return book.Close()
}

func (r *Report) fill(book *workbook.Writer) error {
	summary, err := book.Table("summary", r.Head.GetAsset(), "all credit", "paid credit", "free credit")
	if err != nil {
		return err
	}
	for _, layout := range []Layout{r.WithLabels(Accounts), Codes, Days} {
		sheet, err := book.Table(layout.Name, layout.Header()...)
		if err != nil {
			return err
		}
		if err := r.Each(layout, func(row Row) error { return sheet.Add(layout.workbookCells(row, r.Head.GetScale())...) }); err != nil {
			return err
		}
	}
	for _, row := range r.summary() {
		if err := summary.Add(row...); err != nil {
			return err
		}
	}
	if r.Revenue == nil {
		return nil
	}
	return r.Revenue.fill(book)
}

// workbookCells returns a row whose amounts and code are numbers. Names stay text, also an account
// that is called 007 or =1+1.
func (l Layout) workbookCells(row Row, scale uint32) []any {
	texts := l.Cells(row, scale)
	cells := make([]any, len(texts))
	for i, text := range texts {
		if i < len(l.Keys) && l.Keys[i] != "code" {
			cells[i] = text
		} else {
			cells[i] = workbook.Number(text)
		}
	}
	return cells
}

// summary returns the totals from top to bottom, and below them what the report covers.
func (r *Report) summary() (rows [][]any) {
	for _, warning := range r.Standby {
		rows = append(rows, []any{warning})
	}
	for _, line := range r.Lines() {
		row := []any{line.Label}
		for _, units := range line.Amounts {
			row = append(row, workbook.Number(amount.Format(units, r.Head.GetScale())))
		}
		rows = append(rows, row)
	}
	head := ViewHead(r.Head)
	rows = append(rows, [][]any{
		{},
		{"ledger", head.Ledger},
		{"accounts", strconv.FormatUint(r.Totals.GetAccounts(), 10)},
		{"from", head.Period.From},
		{"until", head.Period.Until},
		{"time zone", head.Period.Timezone},
		{"entries count", Basis(r.Head.GetPeriod())},
		{"as of entry", strconv.FormatUint(head.Sequence, 10)},
	}...)
	for _, warning := range r.Warnings() {
		rows = append(rows, []any{"note", warning})
	}
	return rows
}
