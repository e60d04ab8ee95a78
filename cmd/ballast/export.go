package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/exporter"
	"github.com/ballastdb/ballast/views/report"
)

const exportHelp = `All rows are from the same moment, which the last line names. If that line is missing, the file is
incomplete. FILE appears only when it is
complete, and an existing file is not replaced unless you add --force. - writes to standard output. A follower does the work, so callers are
not slowed down.`

// exportFlags has the flags that both exports share.
type exportFlags struct {
	source booksSource
	format string
	ledger string          // only for entries
	caller string          // only for entries
	extras exporter.Extras // only for accounts
	force  bool
	bare   bool
	when   periodFlags
	// period is what when names; nil for the present, or for all entries.
	period *ballastv1.Period
}

func (e *exportFlags) addFlags(flags *pflag.FlagSet) {
	e.source.addFlags(flags)
	flags.StringVar(&e.format, "format", "", "csv, ndjson or xlsx (default: the extension of FILE, otherwise csv)")
	flags.BoolVar(&e.force, "force", false, "replace FILE if it exists")
	flags.BoolVar(&e.bare, "bare", false, "leave out the last line; not for standard output")
}

// chosen returns the requested format.
func (e *exportFlags) chosen(file string) (exporter.Format, error) {
	if e.bare && file == "-" {
		return "", cli.Usagef("--bare does not work with standard output, because only the last line shows that the output is complete. " +
			"Give a file name")
	}
	if e.format == "" {
		switch filepath.Ext(file) {
		case ".ndjson", ".jsonl", ".json":
			return exporter.NDJSON, nil
		case ".xlsx":
			return exporter.XLSX, nil
		}
		return exporter.CSV, nil
	}
	format, err := exporter.ParseFormat(e.format)
	if err != nil {
		return "", cli.Usagef("--format: %v", err)
	}
	return format, nil
}

func newExportAccountsCommand(a *cli.App) *cobra.Command {
	var e exportFlags
	var which selectionFlags
	var system bool
	cmd := &cobra.Command{
		Use:   "accounts FILE",
		Short: "Save all accounts with their balances, now or in the past",
		Long:  "Save all accounts with their balances to a file, now or in the past.\n\n" + exportHelp,
		Example: "  ballast export accounts balances.csv --ledger usd\n" +
			"  ballast export accounts closing.xlsx --month 2026-11 --timezone Europe/Berlin\n" +
			"  ballast export accounts - --format ndjson | gzip > balances.ndjson.gz",
		Args: cli.Args("FILE"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) (err error) {
		if e.period, err = e.when.period(); err != nil {
			return err
		}
		selected, err := which.read(ctx, c, e.source.choice()...)
		if err != nil {
			return err
		}
		selected.tellWiderSearch(ctx, a, c, e.source.choice()...)
		e.extras.Expiring = selected.filter.GetExpiresBefore() != 0
		if e.period != nil {
			return export(ctx, a, c, &e, "balances", args[0], e.extras.Balances, func() (*exportRows[*ballastv1.AccountBalance], error) {
				return e.balances(ctx, a, c, selected, system)
			})
		}
		return export(ctx, a, c, &e, "accounts", args[0], e.extras.Accounts, func() (*exportRows[*ballastv1.Account], error) {
			return rowsOf(openBooks(ctx, a, c, e.source, func(ctx context.Context, r booksRequest) (*client.Books[*ballastv1.Account], error) {
				return c.ExportAccounts(ctx, r.endpoint, &ballastv1.ExportAccountsRequest{
					LeastIndex: r.least, FromLeader: r.fromLeader, Ledger: selected.ledger, Filter: selected.filter, IncludeSystem: system,
				})
			}))
		})
	})
	flags := cmd.Flags()
	e.addFlags(flags)
	which.addFlags(cmd)
	markSelectionRare(cmd)
	addLabelColumnFlag(cmd, &e.extras.Labels)
	flags.BoolVar(&system, "system", false, "include the ledgers' own accounts, where credits come from and debits go")
	flags.Var(cli.NotEmpty(&e.when.at), "at", "the balances at this `time`")
	e.when.addFlags(flags, "the balances at the end of")
	cli.MarkRare(flags, "docs/guides/books.md", "bare", "member", "stale")
	return cmd
}

func newExportEntriesCommand(a *cli.App) *cobra.Command {
	var e exportFlags
	var after, until uint64
	cmd := &cobra.Command{
		Use:   "entries FILE",
		Short: "Save all entries, or those of a period",
		Long:  "Save all entries to a file, or those of a period.\n\n" + exportHelp,
		Example: "  ballast export entries entries.csv\n" +
			"  ballast export entries november.csv --month 2026-11 --timezone Europe/Berlin\n" +
			"  ballast export entries new.ndjson --after 24316 --ledger usd\n" +
			"  ballast export entries leaked.csv --caller shop",
		Args: cli.Args("FILE"),
	}
	cmd.RunE = a.Connected(func(ctx context.Context, c *client.Client, args []string) (err error) {
		if until > 0 && until <= after {
			return cli.Usagef("--until %d: it must be above --after %d", until, after)
		}
		if _, err := callername.ParseFilter(e.caller); err != nil && cmd.Flags().Changed("caller") {
			return cli.Usagef("--caller: %v", err)
		}
		if e.when != (periodFlags{}) {
			if e.period, err = e.when.required(); err != nil {
				return err
			}
		}
		return export(ctx, a, c, &e, "entries", args[0], exporter.Entries, func() (*exportRows[*ballastv1.Entry], error) {
			return e.entries(ctx, a, c, after, until)
		})
	})
	flags := cmd.Flags()
	e.addFlags(flags)
	flags.Var(cli.NotEmpty(&e.ledger), "ledger", "only this `ledger`")
	flags.Uint64Var(&after, "after", 0, "only entries above this `sequence` number")
	flags.Uint64Var(&until, "until", 0, "only entries up to this `sequence` number, or before this time")
	flags.StringVar(&e.caller, "caller", "", "only entries of the token, certificate or person with this `name`")
	e.when.addFlags(flags, "only entries of")
	flags.Var(cli.NotEmpty(&e.when.from), "from", "only entries from this `time` on, such as 2026-11-30")
	end := flags.Lookup("until")
	end.Value = timeOr{end.Value, &e.when.until}
	cli.MarkRare(flags, "docs/guides/books.md", "bare", "member", "stale")
	return cmd
}

// timeOr lets a flag take a time besides its own kind of value.
type timeOr struct {
	pflag.Value
	time *string
}

func (t timeOr) Set(text string) error {
	if !aTime.fits(text) {
		return t.Value.Set(text)
	}
	*t.time = text
	return nil
}

// export reads rows from a member and writes them to a file.
func export[T any](
	ctx context.Context, a *cli.App, c *client.Client, e *exportFlags, what, file string,
	writer func(io.Writer, exporter.Format) (*exporter.Writer[T], error), open func() (*exportRows[T], error),
) error {
	format, err := e.chosen(file)
	if err != nil {
		return err
	}
	if format == exporter.CSV && a.Raw {
		format = exporter.RawCSV
	}
	to, err := a.WholeTarget(file, e.force)
	if err != nil {
		return err
	}
	rows, err := open()
	if err != nil {
		return errors.Join(err, to.Drop())
	}
	defer rows.close()
	w, err := writer(to.Out, format)
	if err != nil {
		return errors.Join(err, to.Drop())
	}
	w.Period = report.ViewPeriod(e.period)
	if err := copyRows(a, rows, w); err != nil {
		return errors.Join(err, w.Discard(), to.Drop())
	}
	w.MayHaveGrants = e.mayHaveGrants(ctx, c, rows.ledgersInDoubt)
	if err := w.End(what, rows.head, e.bare); err != nil {
		return errors.Join(err, to.Drop())
	}
	if err := to.Keep(e.force); err != nil {
		return err
	}
	head := rows.head
	view := &exportView{
		File: file, Export: what, Rows: w.Rows(), Index: head.GetIndex(), Sequence: head.GetSequence(),
		LogTime: timetext.Format(head.GetLogTime()), Cluster: head.GetClusterId(), Member: head.GetMember(), Period: w.Period,
	}
	if file == "-" { // the export goes to standard output
		a.Note("%d %s at index %d, from %s", view.Rows, what, view.Index, view.Member)
	} else if err := a.Write(view.grid(), view); err != nil {
		return err
	}
	printWarnings(a, rows.notes)
	return nil
}

// copyRows writes all rows as they arrive.
func copyRows[T any](a *cli.App, rows *exportRows[T], w *exporter.Writer[T]) error {
	tick, read := newTicker(a), uint64(0)
	for row, err := range rows.all {
		if err != nil {
			return brokeOff(err, w.Rows())
		}
		if rows.keep == nil || rows.keep(row) {
			if err := w.Write(row); err != nil {
				return err
			}
			rows.noteDoubt(row)
		}
		read++
		tick.at(read, rows.head.GetExpectedRows())
	}
	return nil
}

// exportView describes a finished export in JSON.
type exportView struct {
	File     string `json:"file"`
	Export   string `json:"export"`
	Rows     uint64 `json:"rows"`
	Index    uint64 `json:"index"`
	Sequence uint64 `json:"sequence"`
	LogTime  string `json:"log_time"`
	Cluster  string `json:"cluster"`
	Member   string `json:"member"`
	// Period is set for past balances, and for the entries of a period.
	Period *report.PeriodView `json:"period,omitempty"`
}

func (v *exportView) grid() *render.Grid {
	g := &render.Grid{Columns: []render.Column{
		{Name: "file"},
		{Name: "rows", Right: true},
		{Name: "index", Right: true, Drop: 1},
		{Name: "sequence", Right: true},
		{Name: "log_time", Time: true},
		{Name: "member", Drop: 2},
		{Name: "cluster", Wide: true},
	}}
	g.Add(v.File, fmt.Sprint(v.Rows), fmt.Sprint(v.Index), fmt.Sprint(v.Sequence), v.LogTime, v.Member, v.Cluster)
	return g
}
