//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// TestOldReadersOfTheFeed lets the sink and the watch of a release read every kind of entry, also
// those that they do not know. Their balances must be the cluster's after each step. This build
// then migrates the old sink's tables, which must become equal to new ones.
func TestOldReadersOfTheFeed(t *testing.T) { eachLiveRelease(t, v020, testOldReadersOfTheFeed) }

func testOldReadersOfTheFeed(t *testing.T, r release) {
	server := pgtest.Start(t)
	old, current := r.programs(t), newPrograms()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: current.ballastd(), Clock: credittest.Start})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	run := func(p programs, args ...string) (string, error) {
		return try(t.Context(), "", []string{"BALLAST_ENDPOINTS=" + cluster.Endpoints()[0]}, p.ballast(), args...)
	}
	sink := func(p programs, connect string, flags ...string) error {
		_, err := run(p, append([]string{"sink", "postgres", "--once", "--connect", connect}, flags...)...)
		return err
	}

	migrated, halfway, empty := server.Database(t, "migrated"), server.Database(t, "halfway"), server.Database(t, "empty")
	must(t, sink(old, migrated, "--create"))
	steps := 0
	credittest.Play(t, c, func() {
		must(t, sink(old, migrated))
		credittest.CheckBalances(t, c, migrated)
		if steps++; steps == 12 { // a hold pins a grant
			must(t, sink(old, halfway, "--create"))
		}
	})
	check := func() {
		must(t, sink(old, migrated))
		credittest.CheckBalances(t, c, migrated)
	}
	credittest.PlayPayments(t, c, check)
	credittest.PlayPlans(t, c, check)
	credittest.PlayCaps(t, c, check)
	credittest.PlayChanges(t, c, check)
	credittest.PlayCharges(t, c, check)
	credittest.PlayTotals(t, c, check)
	if r.hasLabels() { // older sinks stop at a change of labels
		playLabels(t, c, check)
	}
	feed, err := run(old, "watch", "--after", "0", "--to-newest", "-o", "json")
	must(t, err)
	checkOldWatch(t, c, feed)
	_, err = run(old, "watch", "--after", "0", "--to-newest")
	must(t, err)

	schema, err := run(old, "sink", "postgres", "--print-schema")
	must(t, err)
	pgtest.Do(t, empty, schema)
	fresh := server.Database(t, "fresh")
	must(t, sink(current, fresh, "--create"))
	for _, connect := range []string{migrated, halfway, empty} {
		must(t, sink(current, connect, "--batch", "7"))
		for _, table := range strings.Fields(sinkTables) {
			query := "SELECT * FROM ballast." + table
			credittest.Same(t, table+" in "+connect, credittest.Rows(t, connect, query), credittest.Rows(t, fresh, query))
		}
		const progress = `SELECT schema_version, reread_after, callers_after, additions_after, codes_after, charges_after, suspensions_after
			FROM ballast.position`
		credittest.Same(t, "position", credittest.Rows(t, connect, progress), []string{"8      "})
	}
	if r.clusterVersion >= v0120.clusterVersion { // it has the same tables, so it goes on
		check()
		return
	}
	tables := min(r.clusterVersion, 5)
	if r.clusterVersion >= v070.clusterVersion {
		tables = 6
	}
	if r.hasCharges() {
		tables = 7
	}
	refusal := regexp.MustCompile(fmt.Sprintf("expected %d, (but )?schema ballast has 8", tables))
	if err := sink(old, migrated); err == nil || !refusal.MatchString(err.Error()) {
		t.Errorf("the old sink on migrated tables: %v", err)
	}
}

const sinkTables = "ledgers accounts holds top_ups entries grants grant_parts allowances calendar_caps code_caps codes"

// TestSinkWithoutCallers lets the sink of 0.3.0 write entries of cluster version 4. This build then
// migrates its tables, which must become equal to new ones.
func TestSinkWithoutCallers(t *testing.T) {
	v030.requireLive(t)
	server := pgtest.Start(t)
	old, current := v030.programs(t), newPrograms()
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: current.ballastd(), Clock: credittest.Start})
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	sink := func(p programs, connect string) error {
		_, err := try(t.Context(), "", []string{"BALLAST_ENDPOINTS=" + cluster.Endpoints()[0]}, p.ballast(),
			"sink", "postgres", "--once", "--create-if-missing", "--batch", "7", "--connect", connect)
		return err
	}
	migrated, fresh := server.Database(t, "migrated"), server.Database(t, "fresh")
	credittest.Play(t, c, func() {})
	credittest.PlayPayments(t, c, func() {})
	credittest.PlayPlans(t, c, func() {})
	credittest.PlayCaps(t, c, func() {})
	must(t, sink(old, migrated))
	must(t, sink(current, migrated))
	must(t, sink(current, fresh))
	for _, table := range strings.Fields("position " + sinkTables) {
		query := "SELECT * FROM ballast." + table
		credittest.Same(t, table, credittest.Rows(t, migrated, query), credittest.Rows(t, fresh, query))
	}
	credittest.Same(t, "callers", credittest.Rows(t, migrated, "SELECT DISTINCT caller FROM ballast.entries"), []string{"anonymous", "system"})
	if err := sink(old, migrated); err == nil || !strings.Contains(err.Error(), "expected 3, schema ballast has 8") {
		t.Errorf("the old sink on migrated tables: %v", err)
	}
}

// checkOldWatch adds up the amounts of a feed in JSON, as a script for 0.2.0 would.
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
