//go:build compat

package compat

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// TestClosedMonthsWithOpenDebts: the previous release closes two months in which customers owe. A
// member is upgraded, goes back, and is upgraded again. After the raise, the debts are paid and
// written off. The reports and journals of the closed months never change.
func TestClosedMonthsWithOpenDebts(t *testing.T) {
	parallel(t)
	old, current := previousPrograms(t), newPrograms()
	start := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: old.ballastd(), Clock: start})
	endpoints := strings.Join(cluster.Endpoints(), ",")
	// The old command line reads every report, so that the columns are the same.
	before, after := book{t: t, ballast: old.ballast(), endpoints: endpoints}, book{t: t, ballast: current.ballast(), endpoints: endpoints}
	do := func(b book, commands ...string) {
		for _, command := range commands {
			b.run(strings.Fields(command)...)
		}
	}
	closedMonths := func() string {
		var text strings.Builder
		for _, month := range []string{"2027-01", "2027-02"} {
			for _, flags := range []string{"-o csv", "--revenue -o csv", "--journal"} {
				text.WriteString(before.run(strings.Fields("report --ledger usd --month " + month + " " + flags)...))
			}
		}
		return text.String()
	}
	do(before, "ledger create usd --asset USD --scale 2", "account create ann --ledger usd", "account create bob --ledger usd",
		"allowance set ann 100.00 --every month --price 20.00", "charge ann 380.00", "charge bob 495.00", "clock advance --to 2027-03-02")
	want := closedMonths()
	check := func(when string) {
		if got := closedMonths(); got != want {
			t.Errorf("%s, the closed months have\n%s\nwant\n%s", when, got, want)
		}
	}

	member := cluster.Member(1)
	for _, release := range []programs{current, old, current} {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		must(t, member.Stop(ctx))
		cancel()
		member.SetProgram(release.ballastd())
		must(t, member.Start())
		before.until("the member takes charges", "charge", "bob", "1.00")
		check("with " + release.ballastd())
	}
	after.raise()
	do(after, "charge bob 10.00", "charge ann 30.00", "credit bob 5.00", "write-off bob --all", "clock advance --to 2027-05-02")
	check("after the raise")
	if march := after.run("report", "--month", "2027-03", "--revenue", "-o", "json"); !strings.Contains(march, `"closing_unpaid": "30.00"`) {
		t.Errorf("only the debt from after the raise is unpaid, but March has %s", march)
	}
}
