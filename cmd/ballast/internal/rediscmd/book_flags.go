package rediscmd

import (
	"os"

	"github.com/spf13/pflag"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/redisbook"
)

// BookFlags say where a Redis has balances.
type BookFlags struct {
	server             string // name of the connect flag
	connect, password  string
	dump               string
	database           int
	match, field, keys string
	exclude            []string
	oneNode            bool
	// Units also apply to the other sources of a command.
	cells.Units
}

// Given reports whether the flags name a server or a dump.
func (f *BookFlags) Given() bool { return f.connect != "" || f.dump != "" }

// AddFlags defines the flags. server is the name of the one for the URL.
func (f *BookFlags) AddFlags(flags *pflag.FlagSet, server string) {
	f.addServerFlags(flags, server)
	flags.StringVar(&f.dump, "rdb", "", "read this dump of a Redis, a `file`")
	flags.IntVar(&f.database, "database", 0, "`number` of the dump's database")
	flags.BoolVar(&f.oneNode, "one-node", false, "read only this node of a Redis Cluster, instead of all primaries")
}

func (f *BookFlags) addServerFlags(flags *pflag.FlagSet, server string) {
	f.server = server
	flags.StringVar(&f.connect, server, "", "`URL` of a Redis server: redis://user:password@host:6379/0; rediss:// is TLS")
	flags.StringVar(&f.password, "password", "", "`password` of the Redis server; or set REDISCLI_AUTH, which ps does not show")
	flags.StringVar(&f.match, "match", "", "`pattern` of the keys, such as 'balance:*': the * is the account's id")
	flags.StringVar(&f.field, "field", "", "the keys are hashes, and this `field` has the balance")
	flags.StringVar(&f.keys, "keys", "", "`rules` as in redis_keys in place of --match, such as 'balance:{account}, user:{account} quota'")
	flags.StringArrayVar(&f.exclude, "exclude", nil, "`pattern` of keys that are not balances, such as 'balance:*:lock'; may be repeated")
	AddUnitFlags(flags, &f.Units)
}

// AddUnitFlags defines the flags that say what the numbers of any source count.
func AddUnitFlags(flags *pflag.FlagSet, u *cells.Units) {
	flags.Var(&u.Unit, "unit", "what 1 is in the source, an `amount` such as 0.01 for cents: 1250 is then 12.50")
	flags.BoolVar(&u.MinorUnits, "minor-units", false, "numbers count the ledger's smallest unit: 1250 is 12.50 only at scale 2")
	flags.BoolVar(&u.MajorUnits, "major-units", false, "whole numbers are whole: 1250 is 1250.00")
	flags.BoolVar(&u.Round, "round", false, "round amounts that have more decimals than the ledger")
}

// Book returns the book that the flags describe. Call SetLedger before it is read.
func (f *BookFlags) Book(a *cli.App) (*redisbook.Book, error) {
	b := &redisbook.Book{Dump: f.dump, Database: f.database, Round: f.Round}
	a.WarnIgnored(f.dump != "", "with --rdb", "one-node")
	namesUnit := f.Unit != "" || f.MinorUnits || f.MajorUnits
	switch {
	case (f.connect == "") == (f.dump == ""):
		return nil, cli.Usagef("give exactly one of --%s and --rdb", f.server)
	case f.dump != "" && f.password != "", f.dump == "" && f.database != 0:
		return nil, cli.Usagef("--password works only with --%s, whose URL also names the database. --database works "+
			"only with --rdb", f.server)
	case (f.match == "") == (f.keys == ""):
		return nil, cli.Usagef("say which keys have balances: give either --match 'balance:*' or --keys 'balance:{account}'")
	case f.keys != "" && f.field != "":
		return nil, cli.Usagef("--field works only with --match. In --keys, write the field after the key: 'user:{account} quota'")
	case f.keys != "" && namesUnit:
		return nil, cli.Usagef("--unit, --minor-units and --major-units work only with --match. A rule in --keys counts minor units, " +
			"unless it ends with \"as decimals\"")
	case f.Check() != nil:
		return nil, cli.Usagef("%v", f.Check())
	case f.Unit != "":
		b.Unit, b.Size = redisbook.Named, f.Unit
	case f.MinorUnits:
		b.Unit = redisbook.Minor
	case f.MajorUnits:
		b.Unit = redisbook.Major
	}
	var fits bool
	b.Rules, fits = keys.OfGlob(f.match, f.field)
	if f.match != "" && !fits {
		return nil, cli.Usagef("--match %s: expected one * for the account's id, and no other wildcards. For other "+
			"patterns, use --keys", f.match)
	}
	var err error
	if b.Exclude, err = redisbook.ParseExclusions(f.exclude); err != nil {
		return nil, cli.Usagef("--exclude: %v", err)
	}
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
		b.Server.OneNode = f.oneNode
	}
	return b, nil
}
