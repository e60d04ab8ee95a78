package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/admin/devcluster"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/rediscmd"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/migrate/shadow"
)

func newShadowCommand(a *cli.App) *cobra.Command {
	return cli.Noun("shadow", "Try Ballast beside Redis or PostgreSQL", newShadowRunCommand(a), newShadowReportCommand(a))
}

func addShadowDirFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "dir", "ballast-shadow", "the shadow's `folder`")
}

// shadowRun has the flags of ballast shadow run.
type shadowRun struct {
	options   shadow.Options
	redis     rediscmd.BookFlags
	postgres  shadow.Postgres
	throwAway string
}

func newShadowRunCommand(a *cli.App) *cobra.Command {
	var r shadowRun
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Repeat the queued changes in a throw-away cluster",
		Long: "Start a throw-away cluster, copy the balances, and repeat each change that your system has queued. It changes no\n" +
			"balance of yours, and charges no card. You can stop it at any time, and start it again with the same command.\n" +
			"docs/guides/shadow.md has the lines that queue the changes.",
		Example: "  ballast shadow run --redis redis://old --match 'balance:*'\n" +
			"  ballast shadow run --postgres postgres://db --query 'select id, cents from t'",
		Args: cli.Args(),
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		flags, o := cmd.Flags(), r.options
		if flags.Changed("endpoints") {
			return cli.Usagef("the shadow starts a cluster of its own, so leave out --endpoints. To use an empty cluster that you will " +
				"throw away, give --throw-away-cluster")
		}
		if o.Source, err = r.source(a, flags); err != nil {
			return err
		}
		o.Note, o.Describe = a.Note, cli.InWords
		o.Cluster = func(ctx context.Context) (*client.Client, func(), error) {
			if r.throwAway == "" {
				return startShadowCluster(ctx, a, o.Dir)
			}
			if err := flags.Set("endpoints", r.throwAway); err != nil {
				return nil, nil, err
			}
			c, err := a.Connect()
			return c, func() {}, err
		}
		return shadow.Run(cmd.Context(), o)
	}
	flags := cmd.Flags()
	bookFlags := pflag.NewFlagSet("", pflag.ContinueOnError) // the shadow keeps the source's unit, so it offers only some
	r.redis.AddFlags(bookFlags, "redis")
	for _, name := range []string{"redis", "password", "match", "field", "keys", "exclude"} {
		flags.AddFlag(bookFlags.Lookup(name))
	}
	flags.StringVar(&r.postgres.Connect, "postgres", "", "`connection` to a PostgreSQL database; keep passwords in PGPASSFILE")
	flags.StringVar(&r.postgres.Query, "query", "", "`SQL` that returns two columns, accounts and balances")
	flags.Uint32Var(&r.options.Scale, "scale", 0, "`decimals` of your numbers: 2 for 12.50, and none for 1250 cents")
	flags.BoolVar(&r.options.Round, "round", false, "round numbers that have more decimals, as floats do")
	flags.Var(cli.NotEmpty(&r.throwAway), "throw-away-cluster", "use the empty cluster at these addresses, instead of starting one")
	addShadowDirFlag(cmd, &r.options.Dir)
	cli.MarkRare(flags, "docs/reference/shadow.md", "password", "keys", "exclude", "throw-away-cluster")
	return cmd
}

func (r *shadowRun) source(a *cli.App, flags *pflag.FlagSet) (shadow.Source, error) {
	switch {
	case r.options.Scale > amount.MaxScale:
		return nil, cli.Usagef("--scale %d: expected 0 to %d", r.options.Scale, amount.MaxScale)
	case r.redis.Given() == (r.postgres.Connect != ""):
		return nil, cli.Usagef("give either --redis with --match, or --postgres with --query")
	case r.redis.Given():
		if err := cli.Excludes(flags, "redis", "query"); err != nil {
			return nil, err
		}
		if err := flags.Set("exclude", shadow.Stream); err != nil {
			return nil, err
		}
		book, err := r.redis.Book(a)
		return &shadow.Redis{Book: book, Numbers: r.options.Numbers}, err
	case r.postgres.Query == "":
		return nil, cli.Usagef("give --query with the accounts and their balances, such as 'select id, cents from wallets'")
	}
	r.postgres.Numbers, r.postgres.Timeout = r.options.Numbers, a.Timeout
	return &r.postgres, cli.Excludes(flags, "postgres", "password", "match", "field", "keys", "exclude")
}

// startShadowCluster runs one member on free loopback ports. It reads neither BALLAST_ENDPOINTS nor
// any credentials, so the shadow cannot reach a real cluster by mistake. TLS and a private folder
// keep the balances from the host's other users.
func startShadowCluster(ctx context.Context, a *cli.App, dir string) (*client.Client, func(), error) {
	program, err := cli.FindDaemon()
	if err != nil {
		return nil, nil, err
	}
	dir = filepath.Join(dir, "cluster")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, nil, err
	}
	cluster, err := devcluster.Start(ctx, devcluster.Config{
		Dir: dir, Program: program, Shape: devcluster.Shape{Nodes: 1}, FreePorts: true, Restart: true, TLS: true,
		Tell: func(text string) { a.Note("%s", text) },
	})
	if err != nil {
		return nil, nil, err
	}
	if err := shadow.LimitHistory(ctx, cluster.Client()); err != nil {
		cluster.Stop()
		return nil, nil, err
	}
	files := cluster.Credentials().Operator
	a.Note("the throw-away cluster runs. To look into it, give these flags to ballast console, or to any other command:")
	_, _ = fmt.Fprintf(a.Err, "  --endpoints %s --ca %s --cert %s --key %s\n", // on one line, so that it can be pasted
		cluster.Endpoints()[0], cli.ShellWord(files.CA), cli.ShellWord(files.Certificate), cli.ShellWord(files.Key))
	return cluster.Client(), cluster.Stop, nil
}

func newShadowReportCommand(a *cli.App) *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Show what was compared, and each difference",
		Long: "Wait until the shadow has caught up and has checked every balance. Then show how many changes it has compared, and\n" +
			"each difference with its cause. Exits 5 if there are differences, 3 if the shadow is stopped or cannot go on, and\n" +
			"6 if it has compared no change yet, or a gap in the queue may hide a difference.",
		Example: "  ballast shadow report\n  ballast shadow report -o json",
		Args:    cli.Args(),
	}
	addShadowDirFlag(cmd, &dir)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		report, err := shadow.Ask(cmd.Context(), dir)
		if err != nil {
			return err
		}
		if err := showShadowReport(a, report); err != nil {
			return err
		}
		switch {
		case report.Trouble != "":
			a.Note("This report is not current: %s", report.Trouble)
			return cli.CodeError{Code: cli.ExitUnavailable}
		case report.Total() > 0:
			return cli.CodeError{Code: cli.ExitDiffers}
		case report.Unchecked > 0:
			a.Note("A gap may hide a difference. For a report without gaps, stop the shadow, delete %s, and start it again.", dir)
			return cli.CodeError{Code: cli.ExitNotCompared}
		case report.Compared == 0:
			a.Note("No change has been queued yet. Check that your program has the lines of docs/guides/shadow.md, and may write the queue.")
			return cli.CodeError{Code: cli.ExitNotCompared}
		}
		return nil
	}
	return cmd
}

func showShadowReport(a *cli.App, r *shadow.Report) error {
	grid := &render.Grid{Columns: []render.Column{
		{Name: "found_at"},
		{Name: "account"},
		{Name: "cause"},
		{Name: "id"},
		{Name: "theirs", Right: true},
		{Name: "ballast", Right: true},
		{Name: "detail"},
	}}
	for _, d := range r.Differences {
		grid.Add(d.FoundAt.Format(time.RFC3339), d.Account, string(d.Cause), d.ID, d.Theirs, d.Ballast, d.Detail)
	}
	summary := a.Err
	if a.Format == render.Table {
		summary = a.Out
		listDifferences(a, r)
	} else if err := a.Write(grid, r); err != nil {
		return err
	}
	for _, gap := range r.Gaps {
		cli.Sayf(summary, 2, "Gap at %s: %s. %s copied again, and not compared.",
			timetext.Words(gap.FoundAt.UnixNano()), gap.Reason, render.Count(gap.Copied, "balance was", "balances were"))
	}
	cli.Sayf(summary, 2, "%s", shadowSummary(r))
	return nil
}

// listDifferences gives each difference two lines, because its detail fits no column.
func listDifferences(a *cli.App, r *shadow.Report) {
	for _, d := range r.Differences {
		subject := "account " + d.Account
		if d.ID != "" {
			subject += ", id " + d.ID
		}
		cli.Sayf(a.Out, 2, "%s: %s (%s)", d.Cause, subject, timetext.Words(d.FoundAt.UnixNano()))
		cli.Sayf(a.Out, 2, "  %s", d.Detail)
	}
}

func shadowSummary(r *shadow.Report) string {
	text := fmt.Sprintf("%s and %s compared since %s: %s", render.Count(r.Compared, "change", "changes"),
		render.Count(r.Balances, "balance", "balances"), timetext.Words(r.Since.UnixNano()), render.Count(r.Total(), "difference", "differences"))
	var causes []string
	for _, cause := range []shadow.Cause{shadow.DecidedOtherwise, shadow.NotMirrored, shadow.NotCompared} {
		if n := r.Counts[cause]; n > 0 {
			causes = append(causes, fmt.Sprintf("%d %s", n, cause))
		}
	}
	text += cli.InBrackets(strings.Join(causes, ", ")) + "."
	if uint64(len(r.Differences)) < r.Total() {
		text += fmt.Sprintf(" The newest %d are listed.", len(r.Differences))
	}
	switch {
	case r.Refusals > 0:
		text += fmt.Sprintf(" The changes include %s.", render.Count(r.Refusals, "refusal", "refusals"))
	case r.Source == shadow.PostgresName:
		text += " No refusal was compared, so a wrong refusal would not show. Queue each refusal after its rollback, in a new transaction."
	default:
		text += " No refusal was compared, so a wrong refusal would not show. Queue each refusal too."
	}
	if r.Unchecked > 0 {
		text += fmt.Sprintf(" Because of gaps, %s not compared.", render.Count(r.Unchecked, "balance was", "balances were"))
	}
	if r.GapCount > len(r.Gaps) {
		text += fmt.Sprintf(" The queue had %d gaps, and the newest %d are listed.", r.GapCount, len(r.Gaps))
	}
	if r.Retries > 0 {
		text += fmt.Sprintf(" %s accepted after a refusal of the same id. In Ballast, such a retry needs retry_refused.",
			render.Count(r.Retries, "change was", "changes were"))
	}
	if r.Unordered > 0 {
		text += fmt.Sprintf(" %s left out, because the order of the account's changes was uncertain.",
			render.Count(r.Unordered, "refusal was", "refusals were"))
	}
	return text
}
