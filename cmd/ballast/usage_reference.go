package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// perReference is the value of --per that asks for a row for each reference.
const perReference = "reference"

// referenceRow is the total of a reference, in JSON.
type referenceRow struct {
	// Account is set in the totals of ballast find.
	Account   string `json:"account,omitempty"`
	Reference string `json:"reference"`
	Charges   uint64 `json:"charges"`
	Used      string `json:"used"`
	Refunded  string `json:"refunded"`
	Net       string `json:"net"`
	// First and Last are empty if there is no charge.
	First     string `json:"first"`
	Last      string `json:"last"`
	Uncharged string `json:"uncharged,omitempty"`
}

func viewReferenceTotal(t *ballastv1.ReferenceTotal, scale uint32) referenceRow {
	row := referenceRow{
		Reference: t.GetReference(), Charges: t.GetCharges(), Used: amount.Format(t.GetUsed(), scale),
		Refunded: amount.Format(t.GetRefunded(), scale), Net: amount.Format(t.GetUsed()-t.GetRefunded(), scale),
		First: timetext.Format(t.GetFirstTime()), Last: timetext.Format(t.GetLastTime()),
	}
	if t.GetUncharged() != 0 {
		row.Uncharged = amount.Format(t.GetUncharged(), scale)
	}
	return row
}

type referenceUsageView struct {
	Account string `json:"account"`
	report.HeadView
	Rows     []referenceRow `json:"rows"`
	Warnings []string       `json:"warnings"`
	Read     *readView      `json:"read,omitempty"`
}

// referenceUsage is a question about the totals of references.
type referenceUsage struct {
	account string
	// reference is empty for all references.
	reference string
	period    *ballastv1.Period
	read      *readFlags
}

// totals returns all totals. The head is that of the first page, whose entries all pages count.
func (q referenceUsage) totals(ctx context.Context, c *client.Client) (*ballastv1.ReportHead, []*ballastv1.ReferenceTotal, error) {
	if q.reference != "" {
		answer, err := c.ReferenceTotal(ctx, q.account, q.reference, q.period, q.read.options()...)
		return answer.GetHead(), []*ballastv1.ReferenceTotal{answer.GetTotal()}, err
	}
	page, err := c.ReferenceTotalsPage(ctx, q.account, q.period, "", q.read.options()...)
	head, totals := page.GetHead(), page.GetTotals()
	for page.GetNextPageToken() != "" {
		page, err = c.ReferenceTotalsPage(ctx, q.account, q.period, page.GetNextPageToken(), q.read.options()...)
		totals = append(totals, page.GetTotals()...)
	}
	return head, totals, err
}

func (q referenceUsage) show(ctx context.Context, a *cli.App, c *client.Client) error {
	head, totals, err := q.totals(ctx, c)
	if err != nil {
		return accountError(err, q.account)
	}
	view := referenceUsageView{
		Account: q.account, HeadView: report.ViewHead(head), Rows: []referenceRow{}, Warnings: report.ReferenceWarnings(head),
		Read: q.read.viewIfStale(),
	}
	for _, total := range totals {
		view.Rows = append(view.Rows, viewReferenceTotal(total, head.GetScale()))
	}
	if err := a.Write(view.grid(a.Format == render.Table, q.reference != ""), view); err != nil {
		return err
	}
	if q.period != nil {
		a.Note("%s", caption("Usage of "+q.account, head.GetPeriod(), head.GetSequence()))
	}
	printWarnings(a, view.Warnings)
	q.read.printAge(a)
	return nil
}

func (v *referenceUsageView) grid(table, onlyOne bool) *render.Grid {
	name := render.Column{Name: "reference", Shorten: true, Least: 20}
	if onlyOne { // the user has typed it, so the times need the room more
		name = render.Column{Name: "reference", Drop: 1}
	}
	g := &render.Grid{Columns: []render.Column{
		name,
		{Name: "charges", Right: true},
		{Name: "used", Right: true},
		{Name: "refunded", Right: true},
		{Name: "net", Right: true},
		{Name: "first", Time: true, Drop: 2},
		{Name: "last", Time: true, Drop: 3},
	}}
	for _, r := range v.Rows {
		if table {
			r.Reference = cmp.Or(r.Reference, "(none)")
		}
		g.Add(r.Reference, strconv.FormatUint(r.Charges, 10), r.Used, r.Refunded, r.Net, r.First, r.Last)
	}
	addColumnIfUsed(g, render.Column{Name: "uncharged", Right: true}, v.Rows, func(r referenceRow) string { return r.Uncharged })
	return g
}

// foundTotals adds up a reference that ballast find has found several times. It returns the totals
// for JSON, and the notes for people. A failure is only a note, because the entries were found.
func foundTotals(
	ctx context.Context, c *client.Client, reference string, found []*ballastv1.Entry, options []client.ReadOption,
) (rows []referenceRow, notes []string) {
	payers := activity.PayersOf(reference, found, false)
	totals, err := activity.Totals(ctx, c, reference, payers, options...)
	for _, t := range totals {
		row := viewReferenceTotal(t.ReferenceTotal, t.Head.GetScale())
		row.Account = t.Account
		rows = append(rows, row)
		notes = append(notes, fmt.Sprintf("Total for %s: %s of %s in all, %s refunded, from %s to %s UTC.", t.Account,
			render.Count(row.Charges, "charge", "charges"), row.Used, row.Refunded, inSeconds(t.GetFirstTime()), inSeconds(t.GetLastTime())))
	}
	switch command := "ballast usage ACCOUNT --reference " + cli.ShellWord(reference); {
	case err != nil:
		notes = append(notes, fmt.Sprintf("A total is missing: %s\nFor one customer or one period, run: %s", cli.InWords(err), command))
	case len(payers) > activity.MaxTotals:
		notes = append(notes, fmt.Sprintf("Only the first %d customers have a total. For another, run: %s", activity.MaxTotals, command))
	}
	return rows, notes
}
