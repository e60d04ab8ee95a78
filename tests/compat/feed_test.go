//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// TestOldReadersOfTheFeed lets the previous release's sink and watch read every kind of entry.
// Their balances must be the cluster's after each step. This tree's sink then goes on with those
// tables.
func TestOldReadersOfTheFeed(t *testing.T) {
	parallel(t)
	server := pgtest.Start(t)
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: newPrograms().ballastd(), Clock: credittest.Start})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	old := book{t: t, ballast: previousPrograms(t).ballast(), endpoints: cluster.Endpoints()[0]}
	current := book{t: t, ballast: newPrograms().ballast(), endpoints: old.endpoints}

	continued, fresh := server.Database(t, "continued"), server.Database(t, "fresh")
	old.sink(continued, "--create")
	check := func() {
		old.sink(continued)
		credittest.CheckBalances(t, c, continued)
	}
	credittest.Play(t, c, check)
	credittest.PlayPayments(t, c, check)
	credittest.PlayPlans(t, c, check)
	credittest.PlayCaps(t, c, check)
	credittest.PlayChanges(t, c, check)
	credittest.PlayCharges(t, c, check)
	credittest.PlayTotals(t, c, check)
	playLabels(t, c, check)
	checkOldWatch(t, c, old.run("watch", "--after", "0", "--to-newest", "-o", "json"))
	old.run("watch", "--after", "0", "--to-newest")

	const version = "SELECT schema_version FROM ballast.position"
	before := credittest.Rows(t, continued, version)
	current.sink(fresh, "--create")
	current.sink(continued, "--batch", "7")
	checkSameTables(t, continued, fresh)
	if slices.Equal(before, credittest.Rows(t, continued, version)) {
		check() // the old sink can go on
		return
	}
	if _, err := old.try("sink", "postgres", "--once", "--connect", continued); !strings.Contains(fmt.Sprint(err), "schema ballast has") {
		t.Errorf("the old sink on migrated tables: %v", err)
	}
}

// TestStoredTables migrates the tables that old sinks have written, which must become equal to new
// ones. The history has kinds of entries and fields that those sinks did not know.
func TestStoredTables(t *testing.T) {
	parallel(t)
	server := pgtest.Start(t)
	s := v0130.startStored(t, "sinks.tar.xz", hasTestClock)
	fresh := server.Database(t, "fresh")
	s.sink(fresh, "--create")
	credittest.CheckBalances(t, s.client, fresh)
	for i, dump := range []string{"0.2.0-empty", "0.2.0-halfway", "0.2.0", "0.3.0", "0.5.0", "0.9.0"} {
		t.Run(dump, func(t *testing.T) {
			migrated := server.Database(t, fmt.Sprint("migrated", i))
			pgtest.Do(t, migrated, readFile(t, filepath.Join(s.dir, "tables", dump+".sql")))
			book{t: t, ballast: s.ballast, endpoints: s.endpoints}.sink(migrated, "--batch", "7")
			checkSameTables(t, migrated, fresh)
		})
	}
}

// sink writes all entries so far into a database.
func (b book) sink(connect string, flags ...string) {
	b.t.Helper()
	b.run(append([]string{"sink", "postgres", "--once", "--connect", connect}, flags...)...)
}

func checkSameTables(t *testing.T, got, want string) {
	t.Helper()
	for table := range strings.FieldsSeq(sinkTables) {
		query := "SELECT * FROM ballast." + table
		if table == "position" { // until the raise, details_after says when the sink last asked for the version
			query = "SELECT (to_jsonb(p) - CASE WHEN schema_version < 9 THEN 'details_after' ELSE '' END)::text FROM ballast.position p"
		}
		credittest.Same(t, table, credittest.Rows(t, got, query), credittest.Rows(t, want, query))
	}
}

const sinkTables = "position ledgers accounts holds top_ups entries grants grant_parts allowances calendar_caps code_caps codes"

// checkOldWatch adds up the amounts of a feed in JSON, as a script would.
func checkOldWatch(t *testing.T, c *client.Client, feed string) {
	t.Helper()
	posted, holds, holders := map[string]int64{}, map[string]int64{}, map[string]string{}
	for line := range strings.Lines(feed) {
		var e struct {
			Kind   string
			Debit  string `json:"debit_account"`
			Credit string `json:"credit_account"`
			Amount int64  `json:"amount_units,string"`
			After  string `json:"credit_posted_units"`
			Hold   *struct {
				ID        string
				Remaining int64 `json:"remaining_units,string"`
			}
		}
		must(t, json.Unmarshal([]byte(line), &e))
		posted[e.Debit] -= e.Amount
		if posted[e.Credit] += e.Amount; e.Credit != "" && strconv.FormatInt(posted[e.Credit], 10) != e.After {
			t.Fatalf("the amounts add up to %d at %s", posted[e.Credit], line)
		}
		if e.Kind == "hold_created" {
			holders[e.Hold.ID] = e.Credit
		}
		if e.Hold != nil {
			holds[e.Hold.ID] = e.Hold.Remaining
		}
	}
	held := map[string]int64{}
	for id, remaining := range holds {
		held[holders[id]] += remaining
	}
	var got, want []string
	for _, a := range credittest.Accounts(t, c) {
		got = append(got, fmt.Sprintln(a.GetId(), posted[a.GetId()], held[a.GetId()]))
		want = append(want, fmt.Sprintln(a.GetId(), a.GetPosted(), a.GetHeld()))
	}
	credittest.Same(t, "balances by the old watch", got, want)
}
