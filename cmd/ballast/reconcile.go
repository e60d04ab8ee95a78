package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/rediscmd"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/redisbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

const reconcileHelp = `Compare the balances of a ledger with those of another system: a table (CSV or Excel, - is standard
input), a PostgreSQL query or a Redis. For
each account that differs it lists the entries that explain the difference.

Exit codes: 0 equal within the tolerance; 5 balances differ; 6 not compared.`

// reconcileFlags has the flags of the command.
type reconcileFlags struct {
	source    booksSource
	options   reconcile.Options
	tolerance string
	balance   string
	kindIs    string
	when      periodFlags
	// period is what when names; nil for the present, or for a sequence number.
	period    *ballastv1.Period
	file      reconcile.File
	decimal   string
	postgres  reconcile.Postgres
	redis     rediscmd.BookFlags
	redisBook *redisbook.Book
	// warnings say why our balances of the period may still change.
	warnings []string
}

func newReconcileCommand(a *cli.App) *cobra.Command {
	var r reconcileFlags
	cmd := &cobra.Command{
		Use:   "reconcile [FILE]",
		Short: "Compare balances with another system's",
		Long:  reconcileHelp,
		Example: "  ballast reconcile bank.csv --ledger czk --balance saldo --tolerance 0.30\n" +
			"  ballast reconcile --ledger usd --postgres 'dbname=billing' \\\n" +
			"    --query 'select id, balance from accounts'\n" +
			"  ballast reconcile --ledger usd --redis redis://old --match 'balance:*'",
		Args: cli.Args("[FILE]"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		if !cmd.Flags().Changed("balance") {
			r.file.Exported = r.balance
		}
		theirs, err := r.theirs(a, args)
		if err != nil {
			return err
		}
		result, err := runReconcile(ctx, a, c, &r, theirs)
		if err != nil {
			return notCompared(err)
		}
		r.warnings = append(r.warnings, result.Warnings...)
		if r.redisBook != nil {
			r.warnings = append(r.warnings, r.redisBook.Warnings()...)
		}
		return printComparison(a, result.View(), &r)
	})
	flags := cmd.Flags()
	flags.StringVar(&r.options.Ledger, "ledger", "", "the `ledger` whose accounts are compared")
	flags.StringVar(&r.file.Account, "account", "account", "`column` of the account")
	flags.StringVar(&r.file.Balance, "balance", "balance", "`column` of the balance")
	flags.StringVar(&r.postgres.Connect, "postgres", "", "`connection` to a PostgreSQL database; keep passwords in PGPASSFILE")
	flags.StringVar(&r.postgres.Query, "query", "", "`SQL` that returns two columns, accounts and balances")
	r.redis.AddFlags(flags, "redis")
	flags.StringVar(&r.postgres.AsOf, "position", "",
		"`SQL` that returns the sequence number of the last entry that the other system has seen")
	flags.Var(cli.NotEmpty(&r.when.at), "at",
		"compare with the ledger's balances at this `time`, or right after the entry with this sequence number")
	flags.StringVar(&r.balance, "of", string(reconcile.Posted), "which of the ledger's balances: posted, held or available")
	flags.StringVar(&r.tolerance, "tolerance", "0", "`amount` by which a balance may differ")
	flags.StringVar(&r.kindIs, "kind-is", "credit", "`kind` of a balance without a minus: debit if the other system lists what customers owe")
	flags.Bool("signed", false, "as in import; balances are always read with their sign")
	flags.BoolVar(&r.options.Listed, "listed", false, "only accounts that the other system has")
	flags.BoolVar(&r.options.SkipBad, "skip-bad", false, "leave out values that are not amounts, and name them")
	flags.BoolVar(&r.options.Zero, "missing-as-zero", false, "treat a missing account as one with a balance of 0")
	flags.IntVar(&r.options.Limit, "limit", 1000, "list at most this many differences; all are counted")
	flags.IntVar(&r.options.Entries, "entries", 5, "list at most this many entries for each; 0: none")
	flags.IntVar(&r.options.Depth, "depth", 1000, "how many entries to search for the last one after which both agreed")
	r.when.addFlags(flags, "compare at the end of")
	addNotationFlags(flags, &r.decimal)
	addTableFlags(flags, &r.file.Options)
	addTotalsFlags(flags, &r.file.Declared)
	r.source.addFlags(flags)
	cli.MarkRare(flags, "docs/guides/reconcile.md", "at", "position", "of", "listed", "missing-as-zero", "stale", "columns",
		"decimal-comma", "database", "decimal-point", "delimiter", "depth", "encoding", "entries", "field", "keys",
		"limit", "major-units", "minor-units", "password", "rdb", "round", "sheet", "skip-bad", "skip-lines")
	cli.MarkRare(flags, "docs/guides/reconcile.md", "day", "timezone", "by", "exclude", "one-node", "member", "kind-is", "signed",
		"unit", "total-line", "movement-line")
	return cmd
}

// parseAt reads --at and the flags of periods.
func (r *reconcileFlags) parseAt() (err error) {
	if sequence, err := strconv.ParseUint(r.when.at, 0, 64); err == nil && !r.when.used() {
		r.options.Sequence = sequence
		return nil
	}
	if _, r.period, err = r.when.sequenceOrPeriod(); r.period != nil {
		r.options.Time, r.options.ByEventTime = lastInstant(r.period).UnixNano(), report.IsByEventTime(r.period)
	}
	return err
}

// findSequence finds the last entry that was written by the time of --at. The read waits until all
// entries that were due by then are written too.
func (r *reconcileFlags) findSequence(ctx context.Context, c *client.Client) error {
	past, err := c.BalanceAt(ctx, "@"+r.options.Ledger+"/credits", time.Unix(0, r.options.Time), r.source.choice()...)
	if errors.Is(err, client.ErrUnknownAccount) {
		return cli.Usagef("Ledger %s did not exist yet at %s. For imported history, add --by event-time.",
			r.options.Ledger, timetext.Words(r.options.Time))
	}
	r.options.Sequence = past.GetSequence()
	if r.when.used() {
		r.warnings = report.Warnings(&ballastv1.ReportHead{Final: past.GetFinal()}, 0)
	}
	return err
}

// theirs returns the other book.
func (r *reconcileFlags) theirs(a *cli.App, args []string) (reconcile.Theirs, error) {
	if err := r.parseAt(); err != nil {
		return nil, err
	}
	switch {
	case r.options.Ledger == "":
		return nil, cli.Usagef("--ledger is missing: which ledger's accounts are compared? (see: ballast ledger list)")
	case r.options.Limit < 0 || r.options.Entries < 0 || r.options.Depth < 0:
		return nil,
			cli.Usagef("--limit %d, --entries %d, --depth %d: they must be 0 or more", r.options.Limit, r.options.Entries, r.options.Depth)
	case len(slices.DeleteFunc([]bool{len(args) == 1, r.postgres.Connect != "", r.redis.Given()},
		func(given bool) bool { return !given })) != 1:
		return nil, cli.Usagef("give exactly one of these: a file, --postgres, --redis or --rdb")
	case (r.postgres.Connect != "") != (r.postgres.Query != "") || r.postgres.AsOf != "" && r.postgres.Connect == "":
		return nil, cli.Usagef("--postgres and --query must be given together, and --position needs both")
	case (r.options.Sequence > 0 || r.options.Time > 0) && r.postgres.AsOf != "":
		return nil, cli.Usagef("--position cannot be used with --at, --month or --day")
	case r.kindIs != "credit" && r.kindIs != "debit":
		return nil, cli.Usagef("--kind-is %s: it must be credit or debit", r.kindIs)
	case r.redis.Check() != nil:
		return nil, cli.Usagef("%v", r.redis.Check())
	}
	a.WarnIgnored(len(args) == 0, "without a file", "account", "balance", "columns", "decimal-comma", "decimal-point", "delimiter",
		"encoding", "sheet", "skip-lines", "total-line", "movement-line")
	a.WarnIgnored(!r.redis.Given(), "without --redis or --rdb", "database", "exclude", "field", "keys", "match", "one-node", "password")
	r.options.Units, r.options.Reversed = r.redis.Units, r.kindIs == "debit"
	switch r.options.Balance = reconcile.Balance(r.balance); r.options.Balance {
	case reconcile.Posted, reconcile.Held, reconcile.Available:
	default:
		return nil, cli.Usagef("--of %s: it must be posted, held or available", r.balance)
	}
	if r.postgres.Connect != "" {
		r.postgres.Timeout = a.Timeout
		r.postgres.Note = func(text string) { a.Note("%s", text) }
		return &r.postgres, nil
	}
	if r.redis.Given() {
		var err error
		r.redisBook, err = r.redis.Book(a)
		return r.redisBook, err
	}
	r.file.Name, r.file.Stdin, r.file.AsOf = args[0], a.In, r.options.Sequence
	r.file.Raw, r.file.Units = a.Raw, r.redis.Units
	r.file.Note = func(text string) { a.Note("%s: %s", args[0], text) }
	r.file.Notation = map[string]cells.Notation{"point": cells.Point, "comma": cells.Comma}[r.decimal]
	return &r.file, nil
}

func runReconcile(
	ctx context.Context, a *cli.App, c *client.Client, r *reconcileFlags, theirs reconcile.Theirs,
) (*reconcile.Report, error) {
	denominated, err := ofLedger(ctx, c, r.options.Ledger)
	if err != nil {
		return nil, err
	}
	ours := &ourBooks{a, c, r}
	r.options.Scale, r.options.Asset = denominated.scale, denominated.asset
	r.file.Scale, r.file.Asset, r.file.IsAccount = denominated.scale, denominated.asset, ours.hasAccount
	r.options.Tolerance, err = denominated.parse("--tolerance", r.tolerance)
	if err != nil && (cells.Thousands(r.tolerance) || !r.options.SetFineTolerance(r.tolerance)) {
		return nil, err
	}
	if r.redisBook != nil {
		r.options.Units = cells.Units{MajorUnits: true} // the book converts each key by its rule
		r.redisBook.SetLedger(denominated.scale, denominated.asset)
		r.redisBook.Round = r.redisBook.Round || r.options.HasTolerance()
	}
	if r.options.Tolerance < 0 {
		return nil, cli.Usagef("--tolerance %s: it must not be negative", r.tolerance)
	}
	if r.options.Time != 0 && !r.options.ByEventTime {
		if err := r.findSequence(ctx, c); err != nil {
			return nil, err
		}
	}
	return reconcile.Run(ctx, ours, theirs, r.options)
}

// notCompared chooses the exit code for an error that prevented the comparison.
func notCompared(err error) error {
	if code := exitCode(err); code == cli.ExitUsage || code == cli.ExitUnavailable {
		return cli.CodeError{Code: code, Err: err}
	}
	return cli.CodeError{Code: cli.ExitNotCompared, Err: err}
}

// printComparison writes the result and chooses the exit code.
func printComparison(a *cli.App, view *reconcile.View, r *reconcileFlags) error {
	if r.when.used() {
		view.Period = report.ViewPeriod(r.period)
	}
	if len(view.Differences) > 0 || a.Format != render.Table {
		if err := a.Write(differenceGrid(view), view); err != nil {
			return err
		}
	}
	if a.Format == render.Table {
		printEntries(a, view, report.ZoneOf(r.period))
	}
	for i, row := range view.Skipped {
		if i == 10 {
			break
		}
		a.Note("skipped: %s", row)
	}
	if view.Period != nil {
		a.Note("%s", closingCaption("Our balances", r.period, view.Sequence))
	}
	printWarnings(a, r.warnings)
	a.Note("%s", summary(view))
	if view.Equal {
		return nil
	}
	return cli.CodeError{Code: cli.ExitDiffers}
}

// summary describes the comparison and its result in one line.
func summary(v *reconcile.View) string {
	text := fmt.Sprintf("%s of %s compared as of entry %d (index %d): ",
		render.Count(v.Compared, "account", "accounts"), v.Ledger, v.Sequence, v.Index)
	if v.Equal {
		text += "all agree"
	} else {
		text += fmt.Sprintf("%d differ, by up to %s; %d agree", v.Differ, v.Largest, v.Agree)
	}
	if v.Tolerated > 0 {
		text += fmt.Sprintf(", %d of them within the tolerance", v.Tolerated)
	}
	if v.Unlisted > 0 {
		text += fmt.Sprintf("; %d more that differ are not listed (--limit)", v.Unlisted)
	}
	if len(v.Skipped) > 0 {
		text += "; " + render.Count(len(v.Skipped), "row", "rows") + " skipped"
	}
	return text
}

func differenceGrid(v *reconcile.View) *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "account"},
		{Name: "kind"},
		{Name: "ours", Right: true},
		{Name: "theirs", Right: true},
		{Name: "difference", Right: true},
		{Name: "agreed_at", Right: true, Drop: 2},
		{Name: "since", Right: true, Drop: 1},
		{Name: "entries", Wide: true},
	}}
	for _, d := range v.Differences {
		agreed, entries := "", make([]string, len(d.Entries))
		if d.AgreedAt > 0 {
			agreed = strconv.FormatUint(d.AgreedAt, 10)
		}
		for i, e := range d.Entries {
			entries[i] = strconv.FormatUint(e.Sequence, 10)
		}
		g.Add(d.Account, string(d.Kind), d.Ours, d.Theirs, d.Difference, agreed, strconv.Itoa(d.Since), strings.Join(entries, " "))
	}
	return g
}

// printEntries shows the entries of each difference.
func printEntries(a *cli.App, v *reconcile.View, zone *time.Location) {
	for _, d := range v.Differences {
		if len(d.Entries) == 0 {
			if d.Expired {
				fmt.Fprintf(a.Out, "\n%s: its entries have expired\n", cli.Inert(d.Account))
			}
			continue
		}
		why := "found no moment at which both agreed. These are its newest entries:"
		if d.AgreedAt > 0 {
			why = fmt.Sprintf("%s since both agreed at entry %d", render.Count(d.Since, "entry", "entries"), d.AgreedAt)
		}
		if d.Expired {
			why = "its newest entries; older ones have expired"
		}
		fmt.Fprintf(a.Out, "\n%s: %s\n", cli.Inert(d.Account), cli.Inert(why))
		g := &render.Grid{Columns: []render.Column{
			{Name: "sequence", Right: true},
			{Name: "time", Time: true},
			{Name: "kind"},
			{Name: "amount", Right: true},
			{Name: "posted", Right: true},
			{Name: "operation", Drop: 1},
			{Name: "reference", Drop: 2, Shorten: true},
		}}
		for _, e := range d.Entries {
			g.Add(strconv.FormatUint(e.Sequence, 10), cmp.Or(e.DueTime, e.LogTime), e.Kind, e.Amount, e.Posted, e.Operation, e.Reference)
		}
		if zone != time.UTC {
			showTimesIn(g, zone)
		}
		// The table before it was written successfully.
		_ = render.Write(a.Out, render.Table, g, nil)
	}
}
