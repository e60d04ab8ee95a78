package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A call that is killed leaves no report, and a repeat replaces the report of an earlier call. So
// the last report must have the money of the whole run.
func TestEachReportsTheMoneyOfEarlierCalls(t *testing.T) {
	e := startEditor(t)
	e.customers("plan=pro", "bob", "cat")
	e.commands("each --label plan=pro --id start --yes -- allowance set 5.00 --every month --price 4.00")
	const upgrade = " --id upgrade --yes -- allowance set 50.00 --price 40.00 --prorate"
	e.exits(0, "each --prefix bob"+upgrade, "price to charge 1 36.00")
	e.commands("clock advance 15d")
	report := filepath.Join(t.TempDir(), "report.csv")
	e.exits(0, "each --label plan=pro --report "+report+upgrade, "price to charge 1 18.58", "done before by this run 1")
	rows, err := os.ReadFile(report)
	must(t, err)
	bob := strings.Split(string(rows), "\n")[1]
	if !strings.HasPrefix(bob, "bob,usd,skipped,done_before,") || !strings.Contains(bob, ",45.00,50.00,,36.00,") {
		t.Errorf("want what bob was granted and has to pay in:\n%s", rows)
	}
}
