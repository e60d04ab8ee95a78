//go:build compat

package compat

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
)

// isBelowFloor asks the list of releases instead of the product, so a release that does not raise
// the floor fails here.
func (r release) isBelowFloor() bool { return r.clusterVersion < previous.clusterVersion }

// checkRaise takes a cluster with a release's data to the newest version. Below the floor, a credit
// is not done, so that it can be sent again under its id after the raise. A credit that the release
// has booked is recognised. compare runs after the raise, and before any money moves.
func (b book) checkRaise(compare func()) {
	t := b.t
	t.Helper()
	b.checkStatus(object{"cluster_version": float64(b.release.clusterVersion)})
	stored := b.plainCredit()
	credit := b.stamped("credit", stored["credit_account"], "1", "--id", "across-the-raise")
	if b.release.isBelowFloor() {
		b.checkNotDone(credit)
	}
	if b.release.clusterVersion < format.Version13 { // nobody has stated its ledgers' limits
		b.awaitCondition("the raise asks about the debt limits", func() error {
			if _, err := b.try("cluster", "raise-version"); !strings.Contains(fmt.Sprint(err), "--keep-debt-limit") {
				return fmt.Errorf("the raise ends with %w", err)
			}
			return nil
		})
	}
	b.raise()
	compare()
	if out := b.run(credit...); strings.Contains(out, "applied before") {
		t.Errorf("the first write after the raise: %s", out)
	}
	before := b.run("account", "get", stored["credit_account"], "-o", "csv")
	out := b.run(b.stamped("credit", stored["credit_account"], stored["amount"], "--id", stored["operation"])...)
	if after := b.run("account", "get", stored["credit_account"], "-o", "csv"); after != before || !strings.Contains(out, "applied before") {
		t.Errorf("the repeat of entry %s: %s\nThe account was\n%s\nand is\n%s", stored["sequence"], out, before, after)
	}
}

// checkNotDone expects a write to fail at once, with the advice to raise the version.
func (b book) checkNotDone(write []string) {
	b.t.Helper()
	began := time.Now()
	_, err := b.try(append(write, "--timeout", patience.String())...)
	said, advice := fmt.Sprint(err), fmt.Sprint("raise-version ", previous.clusterVersion)
	if !strings.Contains(said, "not done") || !strings.Contains(said, advice) || time.Since(began) >= patience {
		b.t.Errorf("a write below the floor, after %s: %v", time.Since(began), err)
	}
}

// raise raises the cluster version to the newest. It keeps the debt limits, so that the ledgers
// still read as their release has stored them.
func (b book) raise() {
	b.t.Helper()
	command := []string{"cluster", "raise-version"}
	for _, ledger := range csvRows(b.t, b.run("ledger", "list", "-o", "csv"))[1:] {
		command = append(command, "--keep-debt-limit", ledger[0])
	}
	b.until("the cluster version is raised", command...)
	b.checkStatus(object{"cluster_version": float64(fsm.SupportedVersion)})
}

// checkStatus compares fields of the status. The command's exit code is not 0 below the floor.
func (b book) checkStatus(want object) {
	b.t.Helper()
	out, err := b.try("status", "-o", "json", "--timeout", "1m")
	var got object
	if json.Unmarshal([]byte(out), &got) != nil {
		b.t.Fatalf("the status is %s: %v", out, err)
	}
	for _, difference := range differences("status", want, got) {
		b.t.Error(difference)
	}
}

// plainCredit returns the columns of the first entry that credits an amount, and says nothing else.
func (b book) plainCredit() map[string]string {
	b.t.Helper()
	rows := csvRows(b.t, b.run("export", "entries", "-"))
	for _, row := range rows[1:] {
		e := map[string]string{}
		for i, name := range rows[0] {
			e[name] = row[i]
		}
		if e["kind"] == "credit" && e["code"] == "0" && e["reference"]+e["details"] == "" &&
			slices.Contains([]string{"", e["log_time"]}, e["event_time"]) {
			return e
		}
	}
	b.t.Fatal("the history has no plain credit")
	return nil
}

func csvRows(t *testing.T, text string) [][]string {
	t.Helper()
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comment = '#'
	rows, err := reader.ReadAll()
	must(t, err)
	return rows
}
