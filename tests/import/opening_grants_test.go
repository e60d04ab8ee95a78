package importtest

import (
	"encoding/csv"
	"maps"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

// One flag marks cash and grants. A row that differs from its entry only in that mark is a repeat.
func TestImportOfOpeningGrants(t *testing.T) {
	t.Parallel()
	c, _ := startWithClock(t)
	c.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	const flags = " --ledger usd --kind-is credit --price price --create-accounts"
	const report = "report --ledger usd --revenue --from 2027-01-01"
	earlier := "import " + writeFile(t, "id,account,amount,price\npack-1,ann,100.00,80.00\n") + flags
	c.says(t, 0, earlier)
	c.says(t, 0, earlier+" --opening-balances --dry-run", "1 row took effect in an earlier import", "but not as opening balances")
	c.says(t, 0, earlier+" --opening-balances -o json", `"already_applied": 1`, "warning: some rows were imported before, but not as")
	repriced := "import " + writeFile(t, "id,account,amount,price\npack-1,ann,100.00,70.00\n") + flags
	c.says(t, 1, repriced+" --opening-balances", "conflict")

	later := "import " + writeFile(t, "id,account,amount,price\npack-2,bob,50.00,30.00\ncash-2,bob,5.00,\n") + flags
	if out := c.says(t, 0, later+" --opening-balances", "booked as opening balances", "30.00 USD in all"); strings.Contains(out, "warning") {
		t.Errorf("the import warns:\n%s", out)
	}
	c.says(t, 0, later+" -o json", `"already_applied": 2`, "imported before as opening balances")
	c.says(t, 0, report, "+ sold 80.00", "of which opening balances 35.00")

	newer := writeFile(t, "id,account,amount,price\npack-3,bob,40.00,24.00\n")
	c.says(t, 2, "import "+newer+flags+" --opening-balances", "bob (grants): 50.00 before, 40.00 in this file",
		"ballast grant create --opening-balance", "the other rows, with --opening-balances")

	c.says(t, 0, "grant create ann 10.00 --price 6.00 --opening-balance --id by-hand")
	c.says(t, 0, report, "+ sold 80.00", "of which opening balances 41.00")
	c.says(t, 0, "account activity ann", "opening balance as a grant 10.00")
	c.says(t, 0, "statement ann", "opening_balance 10.00")
	c.says(t, 0, "watch --after 0 --to-newest", "opening balance as a grant of 10.00 to ann")
	c.says(t, 0, "export entries -", `""opening_balance"":true`)
}

// Such a grant's entry moves no credit. Its start does, and must not count a second time.
func TestANewerListIsNotAddedToAGrantThatStartsLater(t *testing.T) {
	t.Parallel()
	c, _ := startWithClock(t)
	c.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	list := func(account, amount, flag string) string {
		file := writeFile(t, "account,amount,starts\n"+account+","+amount+",2027-01-10\n")
		return "import " + file + " --ledger usd --kind-is credit --starts starts --id-from-row --create-accounts " + flag
	}
	flags := map[string]string{"ann": "--opening-balances", "bob": ""}
	for range 2 { // before and after the start
		for account, flag := range flags {
			c.says(t, 0, list(account, "50.00", flag))
			c.says(t, 2, list(account, "40.00", "--opening-balances"), account+" (grants): 50.00 before, 40.00 in this file")
		}
		c.must("clock", "advance", "10d")
	}
}

// oldSystem has 200 customers, each with a partly used pack. Some packs end in January or
// February, and some were gifts. january and february are what each customer is going to use.
const oldSystem = `create table packs as
	select 'pack-' || n as id, 'customer-' || n as customer, 1000 + 250 * (n % 7) as credits, 1000 + 250 * (n % 7) - 3 * n as credits_left,
		(case when n % 50 = 0 then 0 else 9.99 + 2.5 * (n % 7) end)::numeric(10, 2) as price,
		(array[date '2027-01-20', '2027-02-20', '2028-01-01', null])[1 + n % 4] as ends,
		1 + n * 37 % 190 as january, case when n % 4 = 0 then 0 else 1 + n * 53 % 170 end as february
	from generate_series(1, 200) n`

// expectedJournal computes the balance of each of the journal's accounts in cents, without Ballast.
// pack-2 is refunded at the end.
const expectedJournal = `with moved as (
		select *, round(price * credits_left / credits, 2) * 100 as paid from packs
	), rest as (
		select *, div(paid * (credits_left - january - february), credits_left) as unused from moved
	)
	select account, cents::bigint from (values
		('equity:opening balances', (select sum(paid) from rest)),
		('revenue:earned', (select -sum(paid - unused) from rest)),
		('revenue:breakage', (select -sum(unused) from rest where ends < '2027-03-01')),
		('assets:payments clearing', (select -unused from rest where id = 'pack-2')),
		('liabilities:deferred revenue', (select -sum(unused) from rest where coalesce(ends > '2027-03-01', true) and id <> 'pack-2'))
	) as sums (account, cents)`

func TestMovingCreditFromPostgreSQLByTheManual(t *testing.T) {
	t.Parallel()
	connect := pgtest.Start(t).Database(t, "old")
	pgtest.Do(t, connect, oldSystem)
	dev, c := startWithClock(t)
	dev.must("ledger", "create", "credits", "--asset", "credits", "--scale", "0")

	page, err := os.ReadFile("../../docs/guides/import.md")
	if err != nil {
		t.Fatal(err)
	}
	const commands = `(?s)psql "\$DATABASE_URL" -c "(copy .*?)" > packs.csv\nballast import packs.csv (.*?)\n` + "```"
	steps := regexp.MustCompile(commands).FindSubmatch(page)
	if steps == nil {
		t.Fatal("the manual has no steps for a table of packs")
	}
	var table strings.Builder
	if _, err := pgtest.Session(t, connect).PgConn().CopyTo(t.Context(), &table, string(steps[1])); err != nil {
		t.Fatal(err)
	}
	command := "import " + writeFile(t, table.String()) + " " + strings.ReplaceAll(string(steps[2]), "\\\n", "")
	for range 2 {
		dev.says(t, 0, command)
	}

	spend(t, c, credittest.Rows(t, connect, "select customer, january from packs"))
	dev.must("clock", "advance", "--to", "2027-02-10")
	spend(t, c, credittest.Rows(t, connect, "select customer, february from packs where february > 0"))
	dev.must("grant", "revoke", "pack-2")
	dev.must("clock", "advance", "--to", "2027-03-02")

	got, want := map[string]int64{}, map[string]int64{}
	for _, month := range []string{"2027-01", "2027-02"} {
		addJournal(t, got, dev.must("report", "--ledger", "credits", "--month", month, "--journal"))
	}
	for _, row := range credittest.Rows(t, connect, expectedJournal) {
		last := strings.LastIndex(row, " ")
		want[row[:last]] = number(t, row[last+1:])
	}
	if t.Logf("journal: %v\nSQL:     %v", got, want); len(want) != 5 || !maps.Equal(got, want) {
		t.Error("the journal differs from the sums in SQL")
	}

	dev.must("sink", "postgres", "--connect", connect, "--create", "--once")
	const marked = "select kind, count(*) from ballast.entries where details->>'opening_balance' = 'true' group by 1"
	credittest.Same(t, "the sink's opening balances", credittest.Rows(t, connect, marked), []string{"grant_created 200"})
}

// spend debits rows of an account and an amount.
func spend(t *testing.T, c *client.Client, rows []string) {
	t.Helper()
	var debits []*ballastv1.Operation
	for _, row := range rows {
		account, credits, _ := strings.Cut(row, " ")
		debits = append(debits, client.NewDebit(account, number(t, credits)))
	}
	applyAll(t, c, debits)
}

func applyAll(t *testing.T, c *client.Client, ops []*ballastv1.Operation) {
	t.Helper()
	results, err := c.Submit(t.Context(), ops...)
	if err != nil {
		t.Fatal(err)
	}
	for i, result := range results {
		if result.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			t.Fatalf("%v: %v", ops[i], result)
		}
	}
}

// addJournal adds a journal's debits to the balances of its accounts, and subtracts its credits.
func addJournal(t *testing.T, cents map[string]int64, journal string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(journal)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows[1:] {
		account, debit, credit := row[3], row[4], row[5]
		cents[account] += number(t, "0"+strings.ReplaceAll(debit, ".", "")) - number(t, "0"+strings.ReplaceAll(credit, ".", ""))
	}
}

func number(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
