package main

import (
	"context"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/accountfilter"
	"github.com/ballastdb/ballast/views/report"
)

const reportHelp = `Add up a ledger's entries over a period. Each account has its opening balance, the money that came in and
went out, and its closing balance. The totals are also given by code and by day, with paid and free credit apart.
A table or CSV has the rows that --per names. JSON and workbooks have all of them.

With --revenue it adds up money instead of credit, in each currency.`

// reportFlags has the flags of the command.
type reportFlags struct {
	when   periodFlags
	source booksSource
	which  selectionFlags
	per    string
	top    uint32
	labels []string
	// selected is set by request.
	selected selection

	revenue, journal, rounded bool
	currency, journalPrefix   string
}

// journalPrefix matches what every accounting system takes as the start of an id.
var journalPrefix = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,31}$`)

// reportTables are the values of --per.
var reportTables = map[string]report.Layout{"": report.Accounts, "account": report.Accounts, "code": report.Codes, "day": report.Days}

func newReportCommand(a *cli.App) *cobra.Command {
	var f reportFlags
	cmd := &cobra.Command{
		Use:   "report [ACCOUNT...] --month MONTH",
		Short: "Add up a month: opening, paid in, used, closing",
		Long:  reportHelp,
		Example: "  ballast report --month 2026-11 --timezone Europe/Berlin\n" +
			"  ballast report --month 2026-11 --revenue --label plan=pro\n" +
			"  ballast report --month 2026-11 --ledger usd -o xlsx > november.xlsx\n" +
			"  ballast report alice --from 2026-01-01 --until 2027-01-01 --per code -o csv",
		Args: cli.Args("[ACCOUNT...]"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, accounts []string) error {
		if cmd.Flags().Changed("top") && (f.top < 1 || f.top > maxReportRows) {
			return cli.Usagef("--top %d: it must be 1 to %d", f.top, maxReportRows)
		}
		request, err := f.request(ctx, a, c, accounts)
		if err != nil {
			return err
		}
		f.selected.tellWiderSearch(ctx, a, c, f.source.choice()...)
		warnings, err := report.StandbyWarnings(ctx, c, request.GetLedger(), f.source.choice()...)
		if err != nil {
			return err
		}
		printWarnings(a, warnings)
		var revenue *client.Revenue
		if a.Format == cli.FormatWorkbook {
			if revenue, err = f.askRevenue(ctx, a, c, request); err != nil {
				return err
			}
		} else if f.revenue || f.journal {
			return f.writeRevenue(ctx, a, c, request)
		}
		stream, err := openBooks(ctx, a, c, f.source, func(ctx context.Context, r booksRequest) (*client.Report[*ballastv1.AccountSums], error) {
			request.LeastIndex, request.FromLeader = r.least, r.fromLeader
			return c.ExportReport(ctx, r.endpoint, request)
		})
		if err != nil {
			return err
		}
		defer stream.Close()
		accountfilter.LimitFinal(stream.Head, f.selected.filter)
		r := report.New(stream)
		r.Labels, r.Standby = f.labels, warnings
		r.Revenue, r.Notes = (*report.Revenue)(revenue), f.selected.notesForThePast()
		if f.top > 0 {
			r.Notes = append(r.Notes, "The rows are those of the accounts that spent the most. The totals include the other accounts too.")
		}
		return writePeriodReport(a, r, f.per)
	})
	flags := cmd.Flags()
	f.when.addFlags(flags, "add up")
	f.when.addBounds(flags)
	f.which.addFlags(cmd)
	markSelectionRare(cmd)
	addLabelColumnFlag(cmd, &f.labels)
	flags.Uint32Var(&f.top, "top", 0, "only the rows of this many largest spenders")
	flags.StringVar(&f.per, "per", "", "a row for each `account`, code or day")
	flags.BoolVar(&f.revenue, "revenue", false, "add up what was paid: sold, earned, breakage, returned")
	flags.BoolVar(&f.journal, "journal", false, "write the revenue as debits and credits, in CSV")
	flags.BoolVar(&f.rounded, "rounded", false, "with --journal: in whole cents, and with short ids")
	flags.StringVar(&f.currency, "currency", "", "with --journal: only this `currency`")
	flags.Var(cli.NotEmpty(&f.journalPrefix), "journal-prefix", "with --journal: begin the ids with this cluster's `name`")
	flags.StringVar(&f.source.from, "member", "", "`member` to read from; may be the leader (default: a follower)")
	flags.BoolVar(&f.source.stale, "stale", false, staleHelp)
	cli.MarkRare(flags, reportsPage, "currency", "journal-prefix", "member", "stale")
	return cmd
}

// request checks the command line, and asks for no more than the output shows.
func (f *reportFlags) request(
	ctx context.Context, a *cli.App, c *client.Client, accounts []string,
) (*ballastv1.ExportReportRequest, error) {
	p, err := f.when.required()
	if err != nil {
		return nil, err
	}
	everything := a.Format == render.JSON || a.Format == cli.FormatWorkbook
	table, known := reportTables[f.per]
	switch {
	case !known:
		return nil, cli.Usagef("--per %q: it must be account, code or day", f.per)
	case f.per != "" && (f.revenue || f.journal):
		return nil, cli.Usagef("The revenue report always has one row for each currency. Leave out --per.")
	case f.top > 0 && (f.revenue || f.journal || table.Name != report.Accounts.Name):
		return nil, cli.Usagef("--top chooses among the rows of accounts, so it does not go with --per code, --per day, --revenue or --journal.")
	case len(f.labels) > 0 && (f.revenue || f.journal || table.Name != report.Accounts.Name):
		return nil, cli.Usagef("--label-column is for the rows of accounts. Leave out --per, --revenue and --journal.")
	case f.journal && everything:
		return nil, cli.Usagef("--journal writes CSV. Leave out -o %s.", a.Format)
	case f.rounded && !f.journal:
		return nil, cli.Usagef("--rounded needs --journal.")
	case f.currency != "" && !f.journal:
		return nil, cli.Usagef("--currency needs --journal.")
	case f.journalPrefix != "" && !f.journal:
		return nil, cli.Usagef("--journal-prefix needs --journal.")
	case f.journalPrefix != "" && !journalPrefix.MatchString(f.journalPrefix):
		return nil, cli.Usagef("--journal-prefix %q: use up to 32 letters, digits, dots, hyphens and underscores, and begin with "+
			"a letter or a digit.", f.journalPrefix)
	case everything && f.per != "":
		return nil, cli.Usagef("-o %s always includes the tables for accounts, codes and days. Leave out --per, or use -o csv.", a.Format)
	}
	if err := a.CheckWorkbookTarget(); err != nil {
		return nil, err
	}
	if f.which.ledger, err = f.chooseLedger(ctx, c, accounts); err != nil {
		return nil, err
	}
	f.selected, err = f.which.read(ctx, c, f.source.choice()...)
	return &ballastv1.ExportReportRequest{
		Ledger: f.selected.ledger, Period: p, Accounts: accounts, Filter: f.selected.filter, Top: f.top, LabelColumn: f.labels,
		TotalsOnly: table.Name != report.Accounts.Name, ByDay: everything || table.Name == report.Days.Name,
	}, err
}

// chooseLedger returns the ledger that was named, or that of the accounts, or the only one.
func (f *reportFlags) chooseLedger(ctx context.Context, c *client.Client, accounts []string) (string, error) {
	ledger := f.which.ledger
	for _, id := range accounts {
		account, err := c.Account(ctx, id, f.source.choice()...)
		switch {
		case err != nil:
			return "", accountError(err, id)
		case account.GetSystem():
			return "", cli.Usagef("%s is one of the ledger's own accounts, and a report covers only customers' accounts. Leave it out.", id)
		case account.GetParent() != "":
			return "", cli.Usagef("%s has a parent, so it has no balance. To see what it spent, use: ballast usage %s", id, cli.ShellWord(id))
		case ledger != "" && account.GetLedger() != ledger:
			return "", cli.Usagef("%s is in the ledger %s, not in %s. A report covers one ledger.", id, account.GetLedger(), ledger)
		}
		ledger = account.GetLedger()
	}
	ledgers, err := c.Ledgers(ctx, f.source.choice()...)
	if err != nil {
		return "", err
	}
	var names []string
	for _, l := range ledgers {
		if l.GetName() == ledger || ledger == "" && len(ledgers) == 1 {
			return l.GetName(), nil
		}
		names = append(names, l.GetName())
	}
	if names == nil {
		return "", cli.Usagef("There is no ledger yet. Create one with: ballast ledger create")
	}
	return "", cli.Usagef("Add --ledger with one of these: %s", strings.Join(names, ", "))
}

func writePeriodReport(a *cli.App, r *report.Report, per string) (err error) {
	switch a.Format {
	case render.CSV:
		err = r.WriteCSV(a.Out, reportTables[per], a.Raw)
	case render.JSON:
		err = r.WriteJSON(a.Out)
	case cli.FormatWorkbook:
		err = r.WriteWorkbook(a.Out)
	default:
		err = writeReportTables(a, r, per)
	}
	if err != nil {
		return err
	}
	a.Note("%s", caption("Ledger "+r.Head.GetLedger(), r.Head.GetPeriod(), r.Head.GetSequence()))
	printWarnings(a, r.Warnings())
	return nil
}
