package importtest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/bankdata"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

// Every balance comes out to the last digit, no entry is doubled,
// a second import applies nothing, every member has the same digest.
func TestRealTransactionsWithTheLeaderKilledTwice(t *testing.T) {
	slow.Test(t)
	data := bankdata.Dir(t)
	c := startDev(t)
	importWithTheLeaderKilledTwice(t, c, data)
	closeEveryMonthOfTheBank(t, c, data)
	reconcileWithTheBank(t, c, data)

	c.stop()
	c = c.startAgain()
	checkBalances(t, c, filepath.Join(data, "final_balances.csv"))
	c.waitForEqualDigests()
}

// bankSize counts the accounts and the transactions in the bank's files.
func bankSize(t *testing.T, data string) (accounts, rows int) {
	t.Helper()
	count := func(name string) int {
		text, err := os.ReadFile(filepath.Join(data, name))
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(text), "\n") - 1 // without the heading
	}
	return count("final_balances.csv"), count("transactions.csv")
}

func bankImport(t *testing.T, data string) []string {
	return []string{
		"import", filepath.Join(data, "transactions.csv"), "--state", filepath.Join(t.TempDir(), "state"), "--ledger", "czk",
		"--id", "transaction_id", "--account", "account_id", "--kind", "kind", "--amount", "amount", "--time", "date",
		"--expect", "balance_exact", "--create-accounts", "--floor=-100000", "-o", "json",
	}
}

// Erasures begin and end throughout the import, because the log is kept only for 2 s.
func TestRealTransactionsWhileLabelsChange(t *testing.T) {
	slow.Test(t)
	data := bankdata.Dir(t)
	accounts, rows := bankSize(t, data)
	c := startDev(t)
	c.must("ledger", "create", "czk", "--asset", "CZK", "--scale", "2")
	c.must("settings", "set", "log_retention_time=2s")
	running, changes := c.begin(append(bankImport(t, data), "--rate", "800")...), 0
	c.waitForEntries(uint64(1 + accounts + 100))
	for part := range uint64(3) {
		if part > 0 {
			c.killLeader()
		}
		c.until("a third of the rows", func(s status) bool {
			changes++
			c.must("account", "label", "576", fmt.Sprint("plan=plan-", changes))
			return s.JournalLength >= uint64(rows/3)*(part+1)
		})
	}
	if report := readReport(t, running.wait()); report.Applied != rows || report.Refused != 0 || report.Differing != 0 {
		t.Errorf("the import: %+v", report)
	}
	checkBalances(t, c, filepath.Join(data, "final_balances.csv"))
	c.waitForEqualDigests()
	t.Logf("the label changed %d times", changes)
}

func importWithTheLeaderKilledTwice(t *testing.T, c *devCluster, data string) {
	t.Helper()
	accounts, rows := bankSize(t, data)
	c.must("ledger", "create", "czk", "--asset", "CZK", "--scale", "2")

	command := bankImport(t, data)
	first := c.begin(append(command, "--rate", "4000")...)
	for kills := range 2 {
		c.waitForEntries(uint64(accounts + 5000*(kills+1)))
		c.killLeader()
	}
	report := readReport(t, first.wait())
	if report.Applied != rows || report.AlreadyApplied != 0 || report.Refused != 0 || report.Differing != 0 {
		t.Errorf("first import: %+v", report)
	}
	checkBalances(t, c, filepath.Join(data, "final_balances.csv"))
	entries := c.status().JournalLength
	if want := uint64(1 + accounts + rows); entries != want {
		t.Errorf("%d entries in the journal, want %d: the ledger, the accounts, the rows", entries, want)
	}

	report = readReport(t, c.must(command...))
	if report.Applied != 0 || report.AlreadyApplied != rows || report.Refused != 0 || report.Differing != 0 {
		t.Errorf("second import: %+v", report)
	}
	checkBalances(t, c, filepath.Join(data, "final_balances.csv"))
	if now := c.status(); now.JournalLength != entries {
		t.Errorf("the second import took the journal from %d to %d entries", entries, now.JournalLength)
	}
}

func TestFlagsReportsAndExitCodes(t *testing.T) {
	t.Parallel()
	c := startDev(t, "--nodes", "1")
	c.must("ledger", "create", "eur", "--asset", "EUR", "--scale", "2")
	file, mapping := filepath.Join(t.TempDir(), "rows.csv"), filepath.Join(t.TempDir(), "map.toml")
	for _, step := range []struct {
		rows, flags string
		code        int
		says        string
	}{
		{"1,a,Credit,5", "", 0, "a gets 5.00"},
		{"1,a,Credit,5", "", 0, "ALREADY APPLIED"},
		{"2,a,debit,9", "", 1, "REFUSED"},
		{"3,a,credit,1\n4,a,gift,1", "--skip-bad", 1, "1 row skipped"},
		{strings.Repeat("x", 255) + ",a,credit,1", "", 0, "a gets 1.00"},
		{"5,a,credit,1", "--dry-run --to-account shop --kind-is credit --save-map " + mapping, 0, "shop gets 1.00"},
		{"5,a,debit,1", "--dry-run --account account --kind kind --map " + mapping, 0, "a pays 1.00"},
		{"5,a,debit,1", "--kind kind --signed", 2, "give --kind or --signed, not both"},
		{"5,a,debit,1", "--signed", 2, "--accept kind imports"},
		{"5,a,debit,1", "--signed --accept kind --dry-run", 0, "a gets 1.00"},
		{"5,a,debit,1", "--accept everything", 2, "it must be one of currency, kind"},
		{"5,a,,1 Cr", "--kind-is debit --marks --dry-run", 0, "a gets 1.00"},
		{"b,a,debit,1", "--debit-account id --dry-run", 0, "b pays 1.00"},
		{"5,a,debit,1", "--duplicates skip", 2, "needs --id-from-row"},
		{"5,a,debit,1", "--account account --to-account shop", 2, "not both"},
	} {
		if err := os.WriteFile(file, []byte("id,account,kind,amount\n"+step.rows), 0o600); err != nil {
			t.Fatal(err)
		}
		run := c.begin(append([]string{"import", file, "--ledger", "eur", "--create-accounts", "--unit", "1"}, strings.Fields(step.flags)...)...)
		code := run.exit()
		if said := run.out.String() + run.err.String(); code != step.code || !strings.Contains(said, step.says) {
			t.Errorf("%.20q %s: exit %d, want %d and %q:\n%s", step.rows, step.flags, code, step.code, step.says, said)
		}
	}
}

// killLeader kills the leader's process as kill -9 does; ballast dev starts it again.
func (c *devCluster) killLeader() {
	c.t.Helper()
	for _, m := range c.waitForLeader().Members {
		if m.Role == "leader" {
			c.t.Logf("killing %s, process %d", m.Name, m.PID)
			if err := syscall.Kill(m.PID, syscall.SIGKILL); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

type report struct {
	Applied        int `json:"applied"`
	AlreadyApplied int `json:"already_applied"`
	Refused        int `json:"refused"`
	Differing      int `json:"differing"`
}

func readReport(t *testing.T, out string) report {
	t.Helper()
	var r report
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v in %s", err, out)
	}
	return r
}

// checkBalances compares every account with the file, as texts, to the last digit.
func checkBalances(t *testing.T, c *devCluster, path string) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	want := make(map[string]string)
	for _, row := range rows[1:] {
		want[row[0]] = row[1]
	}
	var got struct {
		Accounts []struct{ ID, Posted string } `json:"accounts"`
	}
	if err := json.Unmarshal([]byte(c.must("account", "list", "--ledger", "czk", "-o", "json")), &got); err != nil {
		t.Fatal(err)
	}
	for _, account := range got.Accounts {
		if want[account.ID] != account.Posted {
			t.Errorf("account %s has %s, want %s", account.ID, account.Posted, want[account.ID])
		}
		delete(want, account.ID)
	}
	if len(want) > 0 {
		t.Errorf("%d accounts are missing", len(want))
	}
	t.Logf("compared %d balances", len(got.Accounts))
}
