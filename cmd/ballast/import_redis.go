package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/importer"
	"github.com/ballastdb/ballast/cmd/ballast/internal/redisbook"
	"github.com/ballastdb/ballast/doors/redis/keys"
)

const importRedisHelp = `Import the balances that programs keep in a Redis, from the running server or from its dump. A server goes on
serving: it is read a small page at a time, and never changed.

Accounts that do not exist are opened. Run the command again at any time: equal balances stay as they are, and the others
are listed. --update changes them, too, except where money has moved here since; --overwrite changes even those.
A balance below the floor becomes a debt of that account alone.

A summary comes first; --dry-run ends there. Exits 0 if all accounts have the balance, 1 if some differ or could not be read.`

func newImportRedisCommand(a *cli.App) *cobra.Command {
	options := importer.Options{Mapping: importer.DefaultMapping(), CreateAccounts: true}
	var from redisFlags
	var report string
	cmd := &cobra.Command{
		Use:   "redis",
		Short: "Load balances from a Redis",
		Long:  importRedisHelp,
		Example: "  ballast import redis --connect redis://old --match 'balance:*' --ledger usd\n" +
			"  ballast import redis --rdb dump.rdb --match 'u:*' --field quota --ledger usd",
		Args: cli.Args(),
	}
	body := a.Connected(func(ctx context.Context, c *client.Client, _ []string) error {
		book, err := from.book(a)
		if err != nil {
			return err
		}
		denominated, err := ofLedger(ctx, c, options.Ledger)
		if err != nil {
			return err
		}
		book.Scale = denominated.scale
		options.File, options.Balances = book.Name(), book
		return runImport(ctx, a, c, &options, report)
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
	from.addFlags(flags, "connect")
	flags.StringVar(&options.Ledger, "ledger", "", "the `ledger` that the accounts belong to")
	flags.BoolVar(&options.DryRun, "dry-run", false, "show what would be done and send nothing")
	flags.BoolVar(&options.Update, "update", false, "also change balances that an earlier import made")
	flags.BoolVar(&options.Overwrite, "overwrite", false, "also change balances on which money has moved here")
	flags.StringVar(&options.Floor, "floor", "", "an overdraft for every account that is opened, a `balance` such as -100.00")
	flags.BoolVar(&options.SkipBad, "skip-bad", false,
		"leave out values that are no amounts instead of stopping before anything is sent; the exit code is 1 then")
	flags.StringVar(&report, "report", "", "write a report to this `file`, JSON")
	flags.Uint32Var(&options.Attempt, "attempt", 1, "raise it to try refused balances again on purpose")
	flags.Float64Var(&options.Rate, "rate", 0, "at most this many `accounts` a second (default: no limit)")
	cli.MarkRare(flags, "docs/guides/redis-move.md", "attempt", "database", "keys", "major-units", "minor-units", "rate", "round", "skip-bad")
	return cmd
}

// redisFlags say where a Redis has balances.
type redisFlags struct {
	server              string // name of the connect flag
	connect, password   string
	dump                string
	database            int
	match, field, keys  string
	minor, major, round bool
}

func (f *redisFlags) given() bool { return f.connect != "" || f.dump != "" }

func (f *redisFlags) addFlags(flags *pflag.FlagSet, server string) {
	f.server = server
	flags.StringVar(&f.connect, server, "", "`URL` of a Redis: redis://user:password@host:6379/0; rediss:// is TLS")
	flags.StringVar(&f.password, "password", "", "`password` of the Redis; REDISCLI_AUTH keeps it out of the list of processes")
	flags.StringVar(&f.dump, "rdb", "", "read this dump of a Redis, a `file`")
	flags.IntVar(&f.database, "database", 0, "`number` of the dump's database")
	flags.StringVar(&f.match, "match", "", "`pattern` of the keys, such as 'balance:*': the * is the account's id")
	flags.StringVar(&f.field, "field", "", "the keys are hashes, and this `field` has the balance")
	flags.StringVar(&f.keys, "keys", "", "`rules` as in redis_keys in place of --match, such as 'balance:{account}, user:{account} quota'")
	flags.BoolVar(&f.minor, "minor-units", false, "whole numbers count minor units: 1250 is 12.50")
	flags.BoolVar(&f.major, "major-units", false, "whole numbers are whole: 1250 is 1250.00")
	flags.BoolVar(&f.round, "round", false, "round balances that have more decimals than the ledger")
}

// book returns the book that the flags describe. Its scale is set later.
func (f *redisFlags) book(a *cli.App) (*redisbook.Book, error) {
	b := &redisbook.Book{Dump: f.dump, Database: f.database, Round: f.round}
	switch {
	case (f.connect == "") == (f.dump == ""):
		return nil, cli.Usagef("give --%s or --rdb, one of both", f.server)
	case f.dump != "" && f.password != "", f.dump == "" && f.database != 0:
		return nil, cli.Usagef("--password belongs to --%s, whose URL also names the database, and --database to --rdb", f.server)
	case (f.match == "") == (f.keys == ""):
		return nil, cli.Usagef("give --match 'balance:*' or --keys 'balance:{account}', one of both: which keys have balances?")
	case f.keys != "" && f.field != "":
		return nil, cli.Usagef("--field belongs to --match; in --keys the field stands behind the key: 'user:{account} quota'")
	case f.keys != "" && (f.minor || f.major):
		return nil, cli.Usagef("--minor-units and --major-units belong to --match; rules count minor units, or end with \"as decimals\"")
	case f.minor && f.major:
		return nil, cli.Usagef("give --minor-units or --major-units, not both")
	case f.minor:
		b.Unit = redisbook.Minor
	case f.major:
		b.Unit = redisbook.Major
	}
	var fits bool
	if b.Rules, fits = keys.OfGlob(f.match, f.field); f.match != "" && !fits {
		return nil, cli.Usagef("--match %s: expected one * in it, which stands for the account's id, and no other signs of a pattern; "+
			"--keys takes more", f.match)
	}
	var err error
	if f.keys != "" {
		if b.Rules, err = keys.Parse(f.keys); err != nil {
			return nil, cli.Usagef("--keys: %v", err)
		}
		b.Unit = redisbook.ByRule
	}
	if f.connect != "" {
		if b.Server, err = redisbook.ParseServer(f.connect, f.password, os.Getenv("REDISCLI_AUTH"), a.Timeout); err != nil {
			return nil, cli.Usagef("--%s: %v", f.server, err)
		}
	}
	return b, nil
}
