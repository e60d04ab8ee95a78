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
	data                   dataUse
}

// dataUse says what a row has to do with the data of other rows.
type dataUse int

const (
	usesData dataUse = iota
	// makesData rows run even if they are not selected, because later rows need their data.
	makesData
	// ownCluster rows begin with an empty cluster.
	ownCluster
)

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
		{"import that opens accounts", cli, "row", importOpening, makesData},
		{"each: a grant", cli, "account", command(customers, grantToAll), makesData},
		{"import --dry-run", cli, "row", withUsageFile(command(usage, importUsage+" --dry-run")), usesData},
		{"import", cli, "row", withUsageFile(command(usage, importUsage)), makesData},
		{"import again", cli, "row", command(usage, importUsage), usesData},
		{"export entries as CSV", cli, "entry", command(entries, "export entries entries.csv"), usesData},
		{"export entries as NDJSON", cli, "entry", command(entries, "export entries entries.ndjson"), usesData},
		{"feed", cli, "entry", command(entries, "watch --after 0 --to-newest -o json"), usesData},
		{"feed", golang, "entry", followFeed, usesData},
		{"webhooks", worker, "event", sendWebhooks, usesData},
		{"PostgreSQL sink", worker, "entry", fillPostgres, usesData},
		{"opening accounts", golang, "account", openAccounts, makesData},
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
		{"export accounts", cli, "account", command(accounts, exportAccounts), usesData},
		{"reconcile", cli, "account", after(exportAccounts, command(accounts, reconcile)), usesData},
		{"count by label", cli, "account", command(accounts, "account list --label plan=pro --count"), usesData},
		{"report", cli, "entry", command(entries, "report --ledger usd --month $month"), usesData},
		{"report --revenue", cli, "entry", command(entries, "report --ledger usd --month $month --revenue"), usesData},
		{"usage of the large customer", cli, "entry", command(largeUsage, "usage $large --month $month"), usesData},
		{"usage by reference", cli, "entry", command(largeUsage, "usage $large --month $month --per reference"), usesData},
		{"history of the large customer", cli, "page", repeated("account history $large"), usesData},
		{"history of the large customer", overHTTP, "page", page("/v1/accounts/$large/history"), usesData},
		{"history of a small customer", overHTTP, "page", page("/v1/accounts/$small/history"), usesData},
		{"the large customer", "console", "page", page("/console/?q=$large"), usesData},
		{"a small customer", "console", "page", page("/console/?q=$small"), usesData},
		{"refund of a run", cli, "step", command(runLength, "refund --of-reference run-0-0 --account $large --id ticket"), usesData},
		{"snapshot", cli, "account", command(accounts, "snapshot take"), usesData},
		{"backup", cli, "entry", command(entries, backup), usesData},
		{"backup verify", cli, "entry", after(backup, command(entries, "backup verify cluster.backup")), usesData},
		{"restore of a backup", server, "entry", after(backup, restore("cluster.backup")), usesData},
		{"archive", worker, "entry", command(entries, archive), usesData},
		{"restore of an archive", server, "entry", after(archive, restore("archive")), usesData},
		{"--version", cli, "call", repeated("--version"), usesData},
	}
}

func lastRows() []row {
	return []row{
		{"top-ups", worker, "top-up", chargeTopUps, usesData},
		{"move from Redis: the first copy", worker, "key", copyRedis, ownCluster},
		{"move from Redis: changes", worker, "change", followRedis, ownCluster},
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
