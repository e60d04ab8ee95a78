package main

import (
	"context"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/accountfilter"
	"github.com/ballastdb/ballast/views/report"
)

// askRevenue asks for the revenue of a report's accounts and period.
func (f *reportFlags) askRevenue(
	ctx context.Context, a *cli.App, c *client.Client, of *ballastv1.ExportReportRequest,
) (*client.Revenue, error) {
	return openBooks(ctx, a, c, f.source, func(ctx context.Context, r booksRequest) (*client.Revenue, error) {
		return c.ExportRevenue(ctx, r.endpoint, &ballastv1.ExportRevenueRequest{
			Ledger: of.GetLedger(), Period: of.GetPeriod(), Accounts: of.GetAccounts(), Filter: of.GetFilter(),
			LeastIndex: r.least, FromLeader: r.fromLeader,
		})
	})
}

func (f *reportFlags) writeRevenue(ctx context.Context, a *cli.App, c *client.Client, of *ballastv1.ExportReportRequest) error {
	answer, err := f.askRevenue(ctx, a, c, of)
	if err != nil {
		return err
	}
	accountfilter.LimitFinal(answer.Head, of.GetFilter())
	r := (*report.Revenue)(answer)
	switch {
	case f.journal:
		err = f.writeJournal(a, r, of.GetAccounts())
	case a.Format == render.CSV:
		err = r.WriteCSV(a.Out, a.Raw)
	case a.Format == render.JSON:
		err = r.WriteJSON(a.Out, f.selected.notesForThePast()...)
	default:
		err = a.Write(revenueGrid(r, a.Wide), nil)
	}
	if err != nil {
		return err
	}
	a.Note("%s", caption("Revenue of ledger "+r.Head.GetLedger(), r.Head.GetPeriod(), r.Head.GetSequence()))
	printWarnings(a, append(f.selected.notesForThePast(), r.Warnings()...))
	return nil
}

func (f *reportFlags) writeJournal(a *cli.App, r *report.Revenue, accounts []string) error {
	named := func(c *ballastv1.Revenue) bool { return strings.EqualFold(c.GetCurrency(), f.currency) }
	if _, isCurrency := client.CurrencyScale(strings.ToUpper(f.currency)); f.currency != "" && !isCurrency &&
		!slices.ContainsFunc(r.Currencies, named) {
		return cli.Usagef("--currency %q is neither a currency nor the ledger's asset, %s.", f.currency, r.Head.GetAsset())
	}
	if own := r.Currencies[0]; own.GetUnits() && f.currency == "" {
		a.Note("Credit without a price is left out, because %s is not a currency. To book it anyway, add --currency %s.",
			own.GetCurrency(), cli.ShellWord(own.GetCurrency()))
	}
	if f.currency != "" && !slices.ContainsFunc(r.Currencies, named) {
		a.Note("The journal is empty, because the revenue report has nothing in %s.", strings.ToUpper(f.currency))
	}
	if f.selected.filter != nil { // or this journal would have the id of the whole ledger's
		accounts = append(accounts, f.selected.words)
	}
	return r.WriteJournal(a.Out, report.JournalOptions{
		Currency: f.currency, Accounts: accounts, Prefix: f.journalPrefix, Rounded: f.rounded, Raw: a.Raw,
	})
}

func revenueGrid(r *report.Revenue, all bool) *render.Grid {
	currencies, rows := r.Table(all)
	g := &render.Grid{Columns: []render.Column{{Name: "revenue"}}}
	for _, currency := range currencies {
		g.Columns = append(g.Columns, render.Column{Name: currency, Right: true})
	}
	for _, row := range rows {
		g.Add(row...)
	}
	return g
}
