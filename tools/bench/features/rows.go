package features

import (
	"context"
	"os"
	"slices"
	"time"
)

// The interfaces that are not in the table of callers.
const (
	worker = "worker"
	server = "ballastd"
)

// work is the measured part of a row. It returns how many units it has done.
type work func(context.Context) (units int, err error)

// preparation does what a row needs and what is not measured.
type preparation func(context.Context, *shop) (work, error)

// row is a feature through an interface.
type row struct {
	feature, through, unit string
	prepare                preparation
	// makesData says that later rows need this row, even if it is not selected.
	makesData bool
}

func (r row) name() string { return r.feature + ", " + r.through }

func allRows() []row { return slices.Concat(entryRows(), accountRows(), callRows(), lastRows()) }

// entryRows cost about the same for each entry. They run while only the customers have accounts,
// because the entries that open all other accounts would make them several times as long.
func entryRows() []row {
	const (
		grantToAll  = "each --all --id promo --yes --rate 1000000 -- grant create 0.50 --expires 30d"
		importUsage = "import usage.csv --ledger usd --kind-is debit --reference reference"
	)
	return []row{
		{"import that opens accounts", cli, "row", importOpening, true},
		{"each: a grant", cli, "account", command(customers, grantToAll), true},
		{"import --dry-run", cli, "row", withUsageFile(command(usage, importUsage+" --dry-run")), false},
		{"import", cli, "row", withUsageFile(command(usage, importUsage)), true},
		{"import again", cli, "row", command(usage, importUsage), false},
		{"export entries as CSV", cli, "entry", command(entries, "export entries entries.csv"), false},
		{"export entries as NDJSON", cli, "entry", command(entries, "export entries entries.ndjson"), false},
		{"feed", cli, "entry", command(entries, "watch --after 0 --to-newest -o json"), false},
		{"feed", golang, "entry", followFeed, false},
		{"webhooks", worker, "event", sendWebhooks, false},
		{"PostgreSQL sink", worker, "entry", fillPostgres, false},
		{"opening accounts", golang, "account", openAccounts, true},
	}
}

// accountRows run when all accounts exist.
func accountRows() []row {
	const (
		exportAccounts = "export accounts accounts.csv"
		reconcile      = "reconcile accounts.csv --ledger usd --balance posted"
		backup         = "backup cluster.backup"
		archive        = "archive run archive --once"
	)
	return []row{
		{"export accounts", cli, "account", command(accounts, exportAccounts), false},
		{"reconcile", cli, "account", after(exportAccounts, command(accounts, reconcile)), false},
		{"count by label", cli, "account", command(accounts, "account list --label plan=pro --count"), false},
		{"report", cli, "entry", command(entries, "report --ledger usd --month $month"), false},
		{"report --revenue", cli, "entry", command(entries, "report --ledger usd --month $month --revenue"), false},
		{"usage of the large customer", cli, "entry", command(largeUsage, "usage $large --month $month"), false},
		{"usage by reference", cli, "entry", command(largeUsage, "usage $large --month $month --per reference"), false},
		{"history of the large customer", cli, "page", repeated("account history $large"), false},
		{"history of the large customer", overHTTP, "page", page("/v1/accounts/$large/history"), false},
		{"history of a small customer", overHTTP, "page", page("/v1/accounts/$small/history"), false},
		{"the large customer", "console", "page", page("/console/?q=$large"), false},
		{"a small customer", "console", "page", page("/console/?q=$small"), false},
		{"refund of a run", cli, "step", command(runLength, "refund --of-reference run-0-0 --account $large --id ticket"), false},
		{"snapshot", cli, "account", command(accounts, "snapshot take"), false},
		{"backup", cli, "entry", command(entries, backup), false},
		{"backup verify", cli, "entry", after(backup, command(entries, "backup verify cluster.backup")), false},
		{"restore of a backup", server, "entry", after(backup, restore("cluster.backup")), false},
		{"archive", worker, "entry", command(entries, archive), false},
		{"restore of an archive", server, "entry", after(archive, restore("archive")), false},
		{"--version", cli, "call", repeated("--version"), false},
	}
}

func lastRows() []row {
	return []row{
		{"top-ups", worker, "top-up", chargeTopUps, false},
		{"move from Redis: the first copy", worker, "key", copyRedis, false},
		{"move from Redis: changes", worker, "change", followRedis, false},
	}
}

// count returns the units of a row, before the row runs.
type count func(context.Context, *shop) (int, error)

func accounts(_ context.Context, s *shop) (int, error)   { return s.accounts, nil }
func customers(_ context.Context, s *shop) (int, error)  { return s.customers, nil }
func usage(_ context.Context, s *shop) (int, error)      { return s.usage, nil }
func largeUsage(_ context.Context, s *shop) (int, error) { return s.usage / largeShare, nil }
func runLength(_ context.Context, s *shop) (int, error) {
	return min(s.usage, rowsInRun) / largeShare, nil
}

func entries(ctx context.Context, s *shop) (int, error) {
	status, err := s.member.Status(ctx)
	return int(status.GetJournalLength()), err
}

// expand fills in the variables of a row's command or path.
func expand(text string) string {
	values := map[string]string{"large": account(0), "small": account(7), "month": time.Now().UTC().Format("2006-01")}
	return os.Expand(text, func(name string) string { return values[name] })
}

// command runs the command line once.
func command(units count, line string) preparation {
	return func(ctx context.Context, s *shop) (work, error) {
		s.ran[line] = true
		n, err := units(ctx, s)
		return func(ctx context.Context) (int, error) { return n, s.ballast(ctx, expand(line)) }, err
	}
}

// after first runs a command, unless an earlier row has run that command.
func after(line string, next preparation) preparation {
	return func(ctx context.Context, s *shop) (work, error) {
		if !s.ran[line] {
			s.ran[line] = true
			if err := s.ballast(ctx, line); err != nil {
				return nil, err
			}
		}
		return next(ctx, s)
	}
}

// restore makes the data directory of a new cluster's first member.
func restore(source string) preparation {
	return func(ctx context.Context, s *shop) (work, error) {
		n, err := entries(ctx, s)
		return func(ctx context.Context) (int, error) {
			return n, s.execute(ctx, s.cluster.Binary(), "restore", source, "--data-dir", source+".restored", "--name", "restored",
				"--cluster-id", "01234567-89ab-4def-8123-456789abcdef")
		}, err
	}
}

// repeated runs a short command again and again.
func repeated(line string) preparation {
	return func(_ context.Context, s *shop) (work, error) {
		return repeat(s.duration, 1, func(ctx context.Context) error { return s.ballast(ctx, expand(line)) }), nil
	}
}
