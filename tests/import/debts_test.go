package importtest

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/redistest"
)

func TestImportOfDebts(t *testing.T) {
	t.Parallel()
	c, ours := startWithClock(t)
	c.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	importing := func(t *testing.T, rows string) string {
		return "import " + writeFile(t, rows) + " --ledger usd --create-accounts --signed --unit 1 --timeout 2m"
	}
	has := func(t *testing.T, account string, posted, debtLimit int64) {
		t.Helper()
		a, err := ours.Account(t.Context(), account)
		hasLimit := a.GetDebtLimit() == debtLimit && a.GetNoDebtLimit() == (debtLimit == 0)
		if err != nil || a.GetPosted() != posted || !hasLimit || a.GetFloor() != 0 {
			t.Errorf("%v, %v; want %d, a debt limit of %d (0: none), and no overdraft", a, err, posted, debtLimit)
		}
	}

	t.Run("a list with one debtor", func(t *testing.T) {
		list := importing(t, "account,balance\nann,20.00\nbob,-400.00\ncy,0.00\n") + " --id account --amount balance --opening-balances"
		if out := c.says(t, 2, list, "bob falls to -400.00", "--accept debts"); strings.Contains(out, "--floor -") {
			t.Error("the import advises an overdraft")
		}
		c.says(t, 0, list+" --floor -400 --dry-run", "every new account spend 400.00 more than it has, 1200.00 in all")
		if out := c.says(t, 0, list+" --accept debts --dry-run", "1 account with a debt"); strings.Contains(out, "refused") {
			t.Error("the dry run expects a refusal")
		}
		c.says(t, 0, list+" --accept debts")
		has(t, "ann", 2000, 0)
		has(t, "bob", -40000, 0)
		has(t, "cy", 0, 0)
		c.must("credit", "bob", "400.00")
		c.says(t, 0, list+" --accept debts")
		has(t, "bob", 0, 0)
	})
	t.Run("an unsorted history", func(t *testing.T) {
		history := importing(t, "id,account,amount,at\nu1,di,-30,2020-07-05\nu2,di,-400,2020-07-09\nu3,di,500,2020-07-01\n") + " --time at"
		c.says(t, 2, history, "not in the order of time (line 4). Sort the file by time")
		c.says(t, 0, history+" --accept debts")
		has(t, "di", 7000, 0)
	})
	t.Run("a run that continues after each row", func(t *testing.T) {
		rows := "id,account,amount\n"
		for _, next := range []struct {
			row    string
			posted int64
		}{{"g0,gus,0", 0}, {"g1,gus,-5", -500}, {"g2,gus,9", 400}, {"g3,gus,-1", 300}, {"g4,gus,-8", -500}, {"g5,gus,2", -300}} {
			rows += next.row + "\n"
			c.says(t, 0, importing(t, rows)+" --accept debts")
			has(t, "gus", next.posted, 0)
		}
	})
	t.Run("a debt limit for new accounts", func(t *testing.T) {
		c.must("account", "create", "old", "--ledger", "usd")
		file := importing(t, "id,account,amount\nk1,old,1\nk2,kim,1\nk3,lee,0\nk4,max,-2\nk5,ned,-9\nk6,oz,-9\nk7,oz,8\n") + " --accept debts"
		c.says(t, 2, file+" --debt-limit -5", "--debt-limit -5: it must be")
		c.says(t, 0, file+" --debt-limit 5.00 --dry-run", "every new account gets a debt limit of 5.00")
		for _, flag := range []string{" --debt-limit 5.00", " --debt-limit 5.00", ""} {
			c.says(t, 0, file+flag)
			has(t, "old", 100, 0)
			has(t, "kim", 100, 500)
			has(t, "lee", 0, 500)
			has(t, "max", -200, 500)
			has(t, "ned", -900, 500)
			has(t, "oz", -100, 500)
		}
	})
	t.Run("a debt limit for accounts from Redis", func(t *testing.T) {
		redis := redistest.Start(t)
		redis.Do(t, "MSET b:pam 1.00 b:ray -2.00 b:sal -9.00")
		c.says(t, 0, "import redis --timeout 2m --ledger usd --match b:* --debt-limit 5.00 --connect redis://"+redis.Address)
		has(t, "pam", 100, 500)
		has(t, "ray", -200, 500)
		has(t, "sal", -900, 500)
	})
	t.Run("a run that ended before it took a limit back", func(t *testing.T) {
		file := importing(t, "id,account,amount\nt1,tom,-5\n") + " --accept debts"
		c.says(t, 0, file)
		c.must("account", "set", "tom", "--debt-limit", "5.00", "--id", "import-debt:tom")
		c.says(t, 0, file)
		has(t, "tom", -500, 0)
	})
	t.Run("accounts that are in use", func(t *testing.T) {
		c.must("account", "create", "hal", "--ledger", "usd", "--debt-limit", "50.00")
		c.says(t, 0, importing(t, "id,account,amount\ni1,ida,1\n"))
		c.says(t, 1, importing(t, "id,account,amount\nh1,hal,-5\ni2,ida,-5\n")+" --accept debts", "insufficient_funds")
		has(t, "hal", -500, 5000) // it had no movements
		has(t, "ida", 100, 0)
	})
	t.Run("debits that were refused before", func(t *testing.T) {
		file := importing(t, "id,account,amount\nj1,jo,1\nj2,jo,-5\n")
		c.says(t, 1, file+" --floor 0", "insufficient_funds")
		c.says(t, 1, file+" --accept debts --attempt 2", "conflict")
		has(t, "jo", 100, 0)
		c.says(t, 0, importing(t, "id,account,amount\nj1,jo,1\nj3,jo,-5\n")+" --accept debts")
		has(t, "jo", -400, 0)
	})
}
