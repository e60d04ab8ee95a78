//go:build compat

package compat

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A member of 0.7.0 does not say whether an operation changes anything, and it ignores the fields
// of a filter that it does not know.
func TestEachChangesNoMoreAccountsOnAnOlderCluster(t *testing.T) {
	v070.requireLive(t)
	parallel(t)
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Program: v070.programs(t).ballastd()})
	b := book{t: t, ballast: newPrograms().ballast(), endpoints: cluster.Endpoints()[0]}
	words := func(format string, args ...any) []string {
		return strings.Fields("--timeout 1m " + fmt.Sprintf(format, args...))
	}
	run := func(format string, args ...any) string {
		out, err := b.try(words(format, args...)...)
		must(t, err)
		return out
	}
	run("ledger create usd --asset USD --scale 2")
	run("account create ann --ledger usd --label name=García")
	run("account create bob --ledger usd --label name=Garcia")
	b.checkSelection("--search=garcia", "bob")

	for i, change := range []string{
		"account freeze %s", "account unfreeze %s", "account low %s 5.00", "account set %s --floor -5.00",
		"account cap %s 9.00/day 2.00/1h", "account label %s plan=pro", "allowance set %s 8.00 --every month --price 6.00",
	} {
		run(change, "ann")
		before := run("account get ann -o csv")
		summary := run("each --all --id run-%d --yes -o json -- "+change, i, "")
		if !strings.Contains(summary, `"changed": 1,`) || !strings.Contains(summary, `"skipped": 1,`) || run("account get ann -o csv") != before {
			t.Errorf("%s: want bob changed and ann skipped, got %s", change, summary)
		}
	}

	before := run("account list -o csv")
	for _, selection := range []string{"--status open", "--no-parent", "--without-label plan", "--expires-before 40d --no-renewals"} {
		for _, line := range []string{
			"each %s --id more --yes -- credit 1.00", "account list %s", "export accounts - %s", "report --month 2026-12 %s",
			"report --month 2026-12 --revenue %s",
		} {
			if out, err := b.try(words(line, selection)...); err == nil || out != "" || !strings.Contains(err.Error(), "cluster version 8") {
				t.Errorf("%s: got %q and the error %v", words(line, selection), out, err)
			}
		}
	}
	if after := run("account list -o csv"); after != before {
		t.Errorf("a refused selection has changed accounts:\n%s\n%s", before, after)
	}
}
