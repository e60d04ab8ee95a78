package archive_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
	"github.com/ballastdb/ballast/workers/pgsink"
)

var sinkTables = []string{
	"position", "ledgers", "accounts", "holds", "top_ups", "entries", "grants", "grant_parts", "allowances", "calendar_caps", "code_caps",
}

// sink brings the tables of a schema up to date, and creates them if necessary.
func (b *bank) sink(database, schema string) {
	b.t.Helper()
	index, err := b.client.CommittedIndex(b.ctx)
	must(b.t, err)
	c := pgsink.Config{Connect: database, Schema: schema, ClusterID: b.cluster.ID.String(), Timeout: patience, Once: true, Since: index}
	if err := pgsink.Create(b.ctx, &c); !errors.Is(err, pgsink.ErrExists) {
		must(b.t, err)
	}
	must(b.t, pgsink.RunWorker(b.ctx, b.client, 100*time.Millisecond, c, workers.Worker{}))
}

// rewind takes tables back to an entry of their own cluster.
func (b *bank) rewind(database, schema string, to uint64) {
	b.t.Helper()
	tables, err := pgsink.OpenTables(b.ctx, pgsink.Config{Connect: database, Schema: schema, Timeout: patience}, "test")
	must(b.t, err)
	defer tables.Close()
	must(b.t, tables.Lock(b.ctx, func() {}))
	must(b.t, tables.Rewind(b.ctx, b.client, b.cluster.ID.String(), to))
}

// dump returns all rows of a schema, without the columns that are named.
func (b *bank) dump(database, schema, without string) string {
	b.t.Helper()
	conn := pgtest.Session(b.t, database)
	defer conn.Close(b.ctx)
	var all strings.Builder
	for _, table := range sinkTables {
		var rows string
		query := fmt.Sprintf(`SELECT coalesce(string_agg(row || E'\n', '' ORDER BY row), '')
			FROM (SELECT '%[2]s ' || jsonb_strip_nulls(to_jsonb(t) - '{%[3]s}'::text[])::text AS row FROM %[1]s.%[2]s t) r`, schema, table, without)
		must(b.t, conn.QueryRow(b.ctx, query).Scan(&rows))
		all.WriteString(rows)
	}
	return all.String()
}

func wantSameTables(t *testing.T, got, want string) {
	t.Helper()
	only := func(in, other string) string {
		rows := strings.Split(other, "\n")
		return strings.Join(slices.DeleteFunc(strings.Split(in, "\n"), func(row string) bool { return slices.Contains(rows, row) }), "\n")
	}
	if got != want {
		t.Fatalf("the tables have\n%s\ninstead of\n%s", only(got, want), only(want, got))
	}
}

// TestRewoundTablesAreAsTheyWere at each of many earlier entries, in every row and column.
func TestRewoundTablesAreAsTheyWere(t *testing.T) {
	t.Parallel()
	const day, labels = 24 * time.Hour, "labels,labels_sequence"
	start, id := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC), client.ID
	b, database := openBank(t, testcluster.Options{Members: 1, Clock: start}), pgtest.Start(t).Database(t, "billing")
	var positions []uint64
	var dumps []string
	keep := func() {
		b.sink(database, "ballast")
		status, err := b.client.Operator().LeaderStatus(b.ctx)
		must(t, err)
		positions, dumps = append(positions, status.GetJournalLength()), append(dumps, b.dump(database, "ballast", labels))
	}
	step := func(ops ...*ballastv1.Operation) {
		b.submit(ops...)
		keep()
	}
	wait := func(d time.Duration) {
		_, err := b.client.AdvanceClock(b.ctx, d)
		must(t, err)
		keep()
	}
	caps := func(limit int64, only ...string) client.Caps {
		return client.Caps{Calendar: []client.CalendarCap{{Period: "day", Limit: limit}}, Only: only}
	}
	hold, pack := client.HoldTerms{Timeout: 2 * day, InParts: true}, client.GrantTerms{Expires: client.Expiry{In: 2 * day}}
	step(credits(accounts)...)
	step(client.NewHold(account(0), 50, hold, id("hold")),
		client.NewCreateGrant(account(1), 100, pack, id("pack"), client.WithPrice(800, "JPY")),
		client.NewCreateChildAccount("child", account(1)), client.NewSetLimits(account(2), client.Limits{Floor: new(int64(-50))}),
		client.NewSetAllowance(account(3), client.Allowance{Amount: 100, Every: "day", Rollover: 50}, client.WithPrice(900, "")),
		client.NewSetCaps(account(4), caps(90)), client.NewSetCaps(account(4), caps(80, "7")),
		client.NewCreateGrant(account(5), 30, client.GrantTerms{}, client.WithOnly("7")), client.NewSetLowBalance(account(2), 90),
		client.NewCreateGrant(account(6), 30, pack, id("later"), client.WithStart(start.Add(day))),
		client.NewSetTopUpPolicy(account(7), client.TopUpPolicy{Threshold: 100, Amount: 500}))
	step(client.NewCapture("hold", 10), client.NewDebit("child", 20, id("spent")), client.NewDebit(account(2), 120),
		client.NewDebit(account(3), 10),
		client.NewDebit(account(5), 5, client.WithCode(7)), client.NewDebit(account(7), 50), client.NewHold("child", 10, hold, id("pinned")))
	leased, err := b.client.LeaseTopUps(b.ctx, "worker", 1, time.Hour)
	must(t, err)
	step(client.NewExtendHold("hold", 3*day), client.NewRevokePart("pack", 10), client.NewRefundPart("spent", 5),
		client.NewSetLimits(account(2), client.Limits{Ceiling: new(int64(900))}, client.WithDebtLimit(70)),
		client.NewSetLowBalance(account(2), 0),
		client.NewSetAllowance(account(3), client.Allowance{Amount: 300, Every: "day", Rollover: 50, Now: true}, client.WithPrice(2700, "")),
		client.NewSetFrozen(account(4), client.FullyFrozen), client.NewSetCaps(account(4), caps(70)), client.NewRevokePart("later", 10))
	step(client.NewSettleTopUp(leased[0].GetId(), client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED, Lease: 1}),
		client.NewChargeback(client.Dispute{Payment: "pack", Currency: "JPY"}, client.WithDisputed(160)), client.NewCapture("hold", 10),
		client.NewCreateLedger("eur", "EUR", 3), client.NewCreateAccount("new", "eur", client.Limits{}), client.NewCredit("new", 7),
		client.NewCreateAccount("gone", "usd", client.Limits{}), client.NewExtendGrant("pack", client.Expiry{In: 3 * day}))
	wait(day)
	step(client.NewCloseAccount("gone"), client.NewVoidHold("pinned"), client.NewDebit(account(3), 60), client.NewDebit(account(6), 5),
		client.NewSetCaps(account(4), caps(60, "7")), client.NewDebit(account(5), 25, client.WithCode(7)))
	wait(3 * day)
	step(client.NewEndAllowance(account(3)))

	newest := len(dumps) - 1
	for i := range newest { // from the end at once, and on again
		b.rewind(database, "ballast", positions[i])
		wantSameTables(t, b.dump(database, "ballast", labels), dumps[i])
		b.sink(database, "ballast")
		wantSameTables(t, b.dump(database, "ballast", labels), dumps[newest])
	}
	for i := newest - 1; i >= 0; i-- { // step by step
		b.rewind(database, "ballast", positions[i])
		wantSameTables(t, b.dump(database, "ballast", labels), dumps[i])
	}
}

// TestTablesOfEveryVersionAreRewound. From version 6 on they show groups, so debits come back.
func TestTablesOfEveryVersionAreRewound(t *testing.T) {
	b, target := alone(t), t.TempDir()
	database := pgtest.Start(t).Database(t, "billing")
	b.credit(accounts)
	b.submit(client.NewHold(account(0), 5, client.HoldTerms{Timeout: 48 * time.Hour}, client.ID("hold")))
	b.run(0, archiveLine("run", target))
	b.submit(client.NewDebit(account(1), 5, client.ID("plain")), client.NewCapture("hold", 3, client.ID("capture")))
	b.sink(database, "present")
	ddl := ""
	var older, newer []string
	for version := 2; version < pgsink.SchemaVersion; version++ {
		more, err := os.ReadFile(strings.Replace(fmt.Sprintf("../../workers/pgsink/schema%d.sql", version), "schema2", "schema", 1))
		must(t, err)
		ddl += string(more)
		schema := fmt.Sprint("v", version)
		pgtest.Do(t, database, strings.NewReplacer("ballast.", schema+".", "SCHEMA ballast", "SCHEMA "+schema).Replace(ddl))
		for _, table := range []string{"position", "ledgers", "accounts", "holds", "entries"} {
			const fill = "INSERT INTO %s.%s SELECT r.* FROM present.%[2]s t, jsonb_populate_record(NULL::%[1]s.%[2]s, to_jsonb(t)) r"
			pgtest.Do(t, database, fmt.Sprintf(fill, schema, table))
		}
		pgtest.Do(t, database, fmt.Sprintf("UPDATE %s.position SET schema_version = %d", schema, version))
		if version < 6 {
			older = append(older, "--postgres", database, "--schema", schema)
		} else if version < 8 {
			newer = append(newer, "--postgres", database, "--schema", schema)
		}
	}
	b.restoreAgain(target)
	b.run(1, finishLine(append(older, target, "--yes")...), `id "plain": the tables are those of an older sink`)
	b.wantBalances(map[string]int64{account(1): 101}, &processor{})
	b.run(1, finishLine(append(newer, target, "--yes")...), `id "capture": the tables are those of an older sink`)
	b.wantBalances(map[string]int64{account(0): 100, account(1): 96}, &processor{})
	b.run(0, finishLine("--postgres", database, "--schema", "v8", target, "--yes"))
	b.wantBalances(map[string]int64{account(0): 97, account(1): 96}, &processor{})
	b.sink(database, "fresh")
	for version := 2; version < pgsink.SchemaVersion; version++ {
		b.sink(database, fmt.Sprint("v", version))
		wantSameTables(t, b.dump(database, fmt.Sprint("v", version), ""), b.dump(database, "fresh", ""))
	}
}
