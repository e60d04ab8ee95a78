package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/rediscmd"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
)

const importRedisHelp = `Import the balances in a Redis, a Redis Cluster or a dump. A server goes on serving: it is read a small page at a
time, and never changed.

Accounts that do not exist are opened. Run the command again at any time: equal balances stay as they are, and the others
are listed. --update changes them, too, except where money has moved here since; --overwrite changes even those.
A balance below the floor becomes a debt of that account alone.

A summary comes first; --dry-run ends there. Exits 0 if all accounts have the balance, 1 if some differ or could not be read.`

func newImportRedisCommand(a *cli.App) *cobra.Command {
	options := importer.Options{Mapping: importer.DefaultMapping(), CreateAccounts: true}
	var from rediscmd.BookFlags
	var ids rediscmd.IDFlags
	var report string
	cmd := &cobra.Command{
		Use:   "redis",
		Short: "Load balances from Redis",
		Long:  importRedisHelp,
		Example: "  ballast import redis --connect redis://old --match 'balance:*' --ledger usd\n" +
			"  ballast import redis --rdb dump.rdb --match 'u:*' --field quota --ledger usd",
		Args: cli.Args(),
	}
	body := a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		book, err := from.Book(a)
		if err != nil {
			return err
		}
		denominated, err := ofLedger(ctx, c, options.Ledger)
		if err != nil {
			return err
		}
		book.SetLedger(denominated.scale, denominated.asset)
		book.StopAtDoubt = true
		options.File, options.Balances = book.Name(), book
		if ids.Given() && book.Server == nil {
			return cli.Usagef("--scripts and --ids need --connect. Load the dump into a Redis server, and import from that server")
		}
		rules, err := ids.Rules(ctx, a, book)
		if err != nil {
			return err
		}
		for _, warning := range rules.Warnings {
			a.Note("warning: %s", warning)
		}
		incomplete := ids.CheckComplete(ctx, rules, book)
		if incomplete != nil && !options.DryRun { // a dry run first shows which keys are balances
			return incomplete
		}
		if ids.Given() {
			options.AfterRows = func(ctx context.Context) error { return bringIDs(ctx, a, c, rules, book.Server, options.Ledger) }
		}
		return cmp.Or(runImport(ctx, a, c, &options, report), incomplete)
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if options.Ledger == "" {
			return cli.Usagef("--ledger is missing: which ledger do the accounts belong to? (see: ballast ledger list)")
		}
		if err := reportWritable(report); err != nil {
			return err
		}
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = importTimeout
		}
		return body(cmd, args)
	}
	flags := cmd.Flags()
	from.AddFlags(flags, "connect")
	ids.AddFlags(flags)
	ids.AddAcceptFlag(cmd)
	flags.StringVar(&options.Ledger, "ledger", "", "the `ledger` that the accounts belong to")
	flags.BoolVar(&options.DryRun, "dry-run", false, "show what would be done and send nothing")
	addOpeningBalancesFlag(flags, &options)
	flags.BoolVar(&options.Update, "update", false, "also change balances that an earlier import made")
	flags.BoolVar(&options.Overwrite, "overwrite", false, "also change balances on which money has moved here")
	addLimitFlags(flags, &options.Mapping)
	flags.BoolVar(&options.SkipBad, "skip-bad", false,
		"leave out values that are not amounts instead of stopping before anything is sent; the exit code is then 1")
	flags.StringVar(&report, "report", "", "write a report to this `file`, JSON")
	flags.Uint32Var(&options.Attempt, "attempt", 1, "raise it to try refused balances again on purpose")
	flags.Float64Var(&options.Rate, "rate", 0, "at most this many `accounts` a second (default: no limit)")
	cli.MarkRare(flags, "docs/reference/redis-move.md", "accept", "attempt", "database", "exclude", "ids", "keys", "major-units",
		"minor-units", "unit", "one-node", "rate", "report", "round", "scripts", "skip-bad", "debt-limit")
	return cmd
}

func bringIDs(ctx context.Context, a *cli.App, c *client.Client, rules *redisids.Rules, server *redisbook.Server, ledger string) error {
	carrier := &redisids.Carrier{Rules: rules, Ledger: ledger, Now: c.Now, Submit: c.Submit}
	if err := carrier.BringFrom(ctx, server); err != nil {
		return fmt.Errorf("the balances were sent, but some ids were not sent. Run the same command again: %w", err)
	}
	a.Note("Ballast knows %s that Redis has applied.", render.Count(carrier.Count(), "id", "ids"))
	return nil
}
