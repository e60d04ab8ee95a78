package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/importer"
)

// importTimeout is the default timeout for an import, where --timeout limits the time without
// progress. An election at full load, or the restart of a member, must fit easily.
const importTimeout = 30 * time.Second

const importHelp = `Import credits, debits, grants or plans from CSV, Excel or gzip; - is standard input.
Flags name the columns, or --map: a file, or one of
%s.
A row takes effect once, so repeat an interrupted import.
Exit 1: a row was skipped or refused, or a balance differs.`

func newImportCommand(a *cli.App) *cobra.Command {
	options := importer.Options{Mapping: importer.DefaultMapping()}
	var files importFiles
	cmd := &cobra.Command{
		Use:     "import FILE",
		Short:   "Load credits and debits from a table: CSV, Excel",
		Long:    fmt.Sprintf(importHelp, strings.Join(importer.BuiltIn(), ", ")),
		Example: "  ballast import rows.csv --ledger usd --create-accounts --dry-run",
		Args:    cli.Args("FILE"),
	}
	cmd.RunE = connectedImport(a, cmd, &options, &files)
	flags := cmd.Flags()
	files.addFlags(flags)
	addMappingFlags(flags, &options.Mapping)
	flags.StringVar(&options.Ledger, "ledger", "", "the `ledger` that the accounts belong to")
	flags.BoolVar(&options.DryRun, "dry-run", false, "show how the file is understood and send nothing")
	flags.BoolVar(&options.CreateAccounts, "create-accounts", false, "open accounts that do not exist")
	flags.BoolVar(&options.OverwriteLabels, "overwrite-labels", false, "also set labels that have another value, or were removed")
	addOpeningBalancesFlag(flags, &options)
	flags.BoolVar(&options.AlreadyBooked, "already-booked", false, "enter past payments, which move nothing")
	flags.Bool("yes", false, "on a terminal, go on after a warning without asking")
	addTotalsFlags(flags, &options.Declared)
	flags.StringVar(&options.IDPrefix, "id-prefix", "", "`text` before each id; ids are unique over the whole store")
	flags.Uint32Var(&options.Attempt, "attempt", 1, "raise it to try refused rows again on purpose")
	flags.Float64Var(&options.Rate, "rate", 0, "at most this many `rows` a second (default: no limit)")
	flags.StringVar(&options.Tolerance, "tolerance", "", "`amount` by which a balance may differ from the expected one (default 0)")
	flags.BoolVar(&options.SkipBad, "skip-bad", false,
		"leave malformed rows out instead of stopping before anything is sent; the exit code is then 1")
	flags.StringVar(&options.StateFile, "state", "", "state `file` (default: FILE.import)")
	cmd.AddCommand(newImportRedisCommand(a))
	cli.MarkRare(flags, "docs/guides/import.md", "report", "save-map", "attempt", "columns", "credit", "credit-is", "currency",
		"day-first", "debit", "debit-is", "decimal-comma", "decimal-point", "delimiter",
		"encoding", "expect", "floor", "id-from-row", "id-prefix", "id-without", "leave-out", "month-first", "rate",
		"reference", "sheet", "signed", "skip-bad", "skip-lines", "state", "time",
		"time-of-day", "timezone", "to-account", "tolerance", "total", "accept", "debit-account", "duplicates", "marks",
		"expires", "free", "priority", "code", "code-is", "price", "price-currency", "price-currency-is", "only", "starts",
		"opening-balances", "already-booked", "label", "labels", "labels-only", "overwrite-labels", "minor-units", "major-units", "round",
		"unit", "total-line", "movement-line", "debt-limit", "price-unit", "yes",
		"left", "period-ends", "from", "every", "every-is", "rollover", "plan-name", "period-starts", "every-count", "last-period")
	return cmd
}

func connectedImport(a *cli.App, cmd *cobra.Command, options *importer.Options, files *importFiles) func(*cobra.Command, []string) error {
	body := a.Connected(func(ctx context.Context, c *client.Client, args []string) error {
		options.File = args[0]
		if yes, _ := cmd.Flags().GetBool("yes"); !yes && options.File != "-" && a.CanAsk() {
			options.Confirm = func(ctx context.Context) error { return confirmImport(ctx, a) }
		}
		warnOfIdleFlags(a, options)
		return runImport(ctx, a, c, options, files.report)
	})
	return func(_ *cobra.Command, args []string) error {
		if options.Ledger == "" {
			return cli.Usagef("--ledger is missing: which ledger do the file's accounts belong to? (see: ballast ledger list)")
		}
		if err := errors.Join(reportWritable(files.report), files.mapping(cmd.Flags(), a.Raw, &options.Mapping)); err != nil {
			return err
		}
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = importTimeout
		}
		return body(cmd, args)
	}
}

// confirmImport asks whether to send a file whose summary has a warning.
func confirmImport(ctx context.Context, a *cli.App) error {
	if !a.Confirm(ctx, "Import the file as shown, despite the warning?") {
		return errors.New("nothing was sent. To go on without this question, add --yes")
	}
	return nil
}

// runImport imports what the options name.
func runImport(ctx context.Context, a *cli.App, c *client.Client, options *importer.Options, reportFile string) error {
	a.WarnIgnored(options.DryRun, "with --dry-run", "report")
	options.Stdin = a.In
	options.StallTimeout = a.Timeout
	options.Classify = importer.ClassifyClientError
	options.Progress, options.Describe = importProgress(a), cli.InWords
	options.OnSummary = func(s *importer.Summary) { showSummary(a, s, options.DryRun) }
	report, err := importer.Run(ctx, importer.ClientStore{Client: c}, *options)
	if options.DryRun {
		return err
	}
	var bad *importer.BadRowsError
	if report == nil || errors.As(err, &bad) { // nothing was sent; the error names the rows
		return errors.Join(err, writeReport(report, reportFile))
	}
	return finishImport(a, report, reportFile, err)
}

// showSummary shows how the file was understood. That is the result of a dry run, and a note before
// a real one.
func showSummary(a *cli.App, s *importer.Summary, answer bool) {
	switch {
	case !answer:
		a.Note("%s", s.Text())
	case a.Format == render.JSON:
		_ = render.WriteJSON(a.Out, s)
	default:
		fmt.Fprintln(a.Out, cli.Inert(s.Text()))
	}
}

// importProgress returns a progress bar for a terminal, and plain lines for anything else.
func importProgress(a *cli.App) importer.Progress {
	if cli.IsTerminal(a.Err) {
		return importer.NewBar(a.Err)
	}
	return importer.NewLines(a.Err)
}

// finishImport writes the report and chooses the exit code.
func finishImport(a *cli.App, report *importer.Report, reportFile string, err error) error {
	if failed := writeReport(report, reportFile); failed != nil {
		err = errors.Join(err, failed)
	}
	if failed := a.Write(reportGrid(report), report); failed != nil {
		err = errors.Join(err, failed)
	}
	for i, row := range report.RefusedRows {
		if i == 10 {
			break
		}
		of := "to"
		if row.Kind == "debit" {
			of = "from"
		}
		a.Note("%s%s of %s %s account %s refused: %s%s", importer.Place(row.Line), row.Kind, row.Amount, of, row.Account,
			row.Reason, cli.InBrackets(row.Detail))
	}
	for _, reason := range slices.Sorted(maps.Keys(report.RefusedReasons)) {
		a.Note("See %s", opinfo.RefusalPage(reason))
	}
	for i, row := range report.DifferingRows {
		if i == 10 {
			break
		}
		a.Note("%saccount %s: balance %s, expected %s", importer.Place(row.Line), row.Account, row.Balance, row.Expected)
	}
	for i, row := range report.SkippedRows {
		if i == 10 {
			break
		}
		a.Note("%sskipped: %s", importer.Place(row.Line), row.Reason)
	}
	noteLabels(a, report.Labels)
	switch {
	case err != nil && report.Unknown > 0:
		return cli.CodeError{Code: cli.ExitUnknown, Err: fmt.Errorf("the outcome of %d rows is not known: %w", report.Unknown, err)}
	case err != nil:
		return importError(err)
	case report.RetryAdvice() != "":
		return fmt.Errorf("%s; %s", faults(report), report.RetryAdvice())
	case !report.Clean():
		return errors.New(faults(report))
	}
	return nil
}

func noteLabels(a *cli.App, labels importer.LabelReport) {
	if labels.Set > 0 {
		a.Note("%s set", render.Count(labels.Set, "label", "labels"))
	}
	if labels.Erased > 0 {
		a.Note("%s not set again: removed since an earlier import (--overwrite-labels sets such labels too)",
			render.Count(labels.Erased, "label", "labels"))
	}
	for _, row := range labels.RefusedRows[:min(len(labels.RefusedRows), 10)] {
		a.Note("%s%s", importer.Place(row.Line), row.Reason)
	}
}

// faults counts the rows that did not take effect as the file says.
func faults(report *importer.Report) string {
	var parts []string
	for _, c := range []struct {
		count int64
		what  string
	}{{report.Refused, "refused"}, {report.Skipped, "skipped"}, {report.Differing, "left another balance than expected"}} {
		if c.count > 0 {
			parts = append(parts, render.Count(int(c.count), "row", "rows")+" "+c.what)
		}
	}
	if n := report.Labels.Refused; n > 0 {
		parts = append(parts, render.Count(n, "label", "labels")+" refused")
	}
	return strings.Join(parts, ", ")
}

// writeReport writes the report to a file, if there is a report and a path. The report names
// customers and their money, so only its owner may read it.
func writeReport(report *importer.Report, path string) error {
	if report == nil || path == "" {
		return nil
	}
	var data bytes.Buffer
	if err := errors.Join(render.WriteJSON(&data, report), durable.ReplaceFile(path, data.Bytes(), 0o600)); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

// reportWritable checks, before anything is sent, that the report can be written at the end. It
// leaves an existing report unchanged.
func reportWritable(path string) error {
	if path == "" {
		return nil
	}
	target, err := durable.Replaceable(path)
	if err != nil {
		return cli.Usagef("--report: %v; nothing was sent", err)
	}
	// The report is written to another file in the same directory and then renamed.
	probe, err := os.CreateTemp(filepath.Dir(target), ".ballast-report-*")
	if err != nil {
		return cli.Usagef("--report %s: a file cannot be created there (%v); nothing was sent", path, err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func importError(err error) error {
	if gaveUp, ok := errors.AsType[*importer.GaveUpError](err); ok {
		code := cli.ExitUnavailable
		if gaveUp.Unknown {
			code = cli.ExitUnknown
		}
		return cli.CodeError{Code: code, Err: err}
	}
	return cli.CodeError{Code: max(exitCode(err), cli.ExitFailed), Err: err}
}

func reportGrid(report *importer.Report) *render.Grid {
	g := &render.Grid{}
	var cells []string
	for _, c := range []struct {
		name  string
		count int64
	}{
		{"rows", report.Rows},
		{"applied", report.Applied},
		{"already_applied", report.AlreadyApplied},
		{"refused", report.Refused},
		{"differing", report.Differing},
		{"skipped", report.Skipped},
		{"unknown", report.Unknown},
		{"not_sent", report.NotSent},
		{"accounts_created", report.AccountsCreated},
	} {
		g.Columns = append(g.Columns, render.Column{Name: c.name, Right: true, Drop: len(g.Columns)})
		cells = append(cells, strconv.FormatInt(c.count, 10))
	}
	g.Columns = append(g.Columns, render.Column{Name: "seconds", Right: true, Show: render.SecondsCell, Drop: 1})
	g.Add(append(cells, strconv.FormatFloat(report.Seconds, 'f', 2, 64))...)
	return g
}
