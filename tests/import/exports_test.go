package importtest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

func TestTheGuidesFirstScreenLoadsAList(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/import.md")
	if err != nil {
		t.Fatal(err)
	}
	screen := strings.Join(strings.Split(string(page), "\n")[:24], "\n")
	steps := regexp.MustCompile("(?s)```csv\n(.*?)```.*?ballast import balances.csv (.*?)\n").FindStringSubmatch(screen)
	if steps == nil {
		t.Fatal("the first screen has no list or no command")
	}
	c, _ := startWithClock(t)
	c.must("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	if said := c.says(t, 0, "import "+writeFile(t, steps[1])+" "+steps[2]); strings.Contains(said, "warning") {
		t.Error("the first example has a warning")
	}
	c.says(t, 0, "account get ann -o json", `"posted": "12.50"`)
}

const (
	listFlags = " --ledger credits --create-accounts --opening-balances"
	planFlags = listFlags + " --left left --period-ends ends --from since --every-is month --price price --price-currency-is USD"
	planHead  = "id,account,amount,left,since,ends,price"
)

func TestWholePricesMayBeCents(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	command := "import " + writeFile(t, planHead+"\ns1,ann,1000,900,2026-10-30,2027-01-30,1999\n") + planFlags
	c.says(t, 2, command, "nothing was sent", "If it means 19.99, give --price-unit 0.01")
	c.says(t, 1, "account get ann")
	c.says(t, 0, command+" --price-unit 0.01", "19.99 USD in all")
}

func TestOnlyThePlanThatARowHasBroughtIsEnded(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	c.must("account", "create", "cy", "--ledger", "credits")
	c.must("allowance", "set", "cy", "7", "--every", "month")
	const dates = ",1000,300,2026-11-15,2027-01-15,19.99,"
	file := writeFile(t, planHead+",auto_renew,plan\ns1,ann"+dates+"true,\ns2,bob"+dates+"false,pro\ns3,cy"+dates+"false,\n")
	command := "import " + file + planFlags + " --plan-name plan"
	c.says(t, 2, command, "--last-period 'auto_renew=false'")
	c.says(t, 1, command+" --last-period auto_renew=false", "2 rows with a plan that ends with its period", "an import never changes one")
	c.says(t, 0, "account get bob -o json", `"posted": "300"`)
	c.must("clock", "advance", "70d")
	for account, posted := range map[string]string{"ann": "1000", "bob": "0", "cy": "7"} {
		c.says(t, 0, "account get "+account+" -o json", `"posted": "`+posted+`"`)
	}
}

func TestAPlanWhoseAnchorIsTheEndOfItsPeriodIsInATrial(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	c.says(t, 0, "import "+writeFile(t, planHead+"\ns1,ann,1000,80,2027-01-15,2027-01-15,20.00\n")+planFlags, "1 row in a trial")
	c.says(t, 0, "report ann --month 2027-01 --revenue", "+ sold 0")
	c.says(t, 0, "account get ann -o json", `"posted": "80"`)
	c.must("clock", "advance", "--to", "2027-01-16")
	c.says(t, 0, "account get ann -o json", `"posted": "1000"`)
}

func TestTheOrderOfTheFilesNeverChangesTheBooksInSilence(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	plan := func(account string) string {
		return "import " + writeFile(t, planHead+"\nplan-"+account+","+account+",500,120,2026-10-15,2027-01-15,5.00\n") + planFlags
	}
	debt := func(account, id string) string {
		return "import " + writeFile(t, "id,account,amount\n"+id+","+account+",-200\n") + listFlags + " --signed"
	}
	packs := func(account string) string {
		rows := "id,account,amount,ends\n" + account + "-1," + account + ",150,never\n" + account + "-2," + account + ",150,2027-02-01\n"
		return "import " + writeFile(t, rows) + listFlags + " --kind-is credit --expires ends"
	}
	c.says(t, 0, plan("ann"))
	if said := c.says(t, 2, debt("ann", "d1"), "ann falls to -80", "--accept debts"); strings.Contains(said, "--floor -") {
		t.Error("the error advises an overdraft")
	}
	for range 2 {
		c.says(t, 0, debt("ann", "d1")+" --accept debts")
	}
	c.says(t, 0, debt("bob", "d2")+" --accept debts")
	c.says(t, 0, plan("bob"))
	books := func(account string) string {
		c.says(t, 0, "account get "+account+" -o json", `"posted": "-80"`)
		return strings.ReplaceAll(c.must("report", account, "--month", "2027-01", "--revenue", "-o", "csv"), account, "")
	}
	if ann, bob := books("ann"), books("bob"); ann != bob {
		t.Errorf("plan first:\n%s\ndebt first:\n%s", ann, bob)
	}

	c.must("account", "create", "cy", "--ledger", "credits")
	c.says(t, 0, debt("cy", "d3")+" --accept debts")
	c.says(t, 2, packs("cy"), "debts come last", "ballast reverse")
	sequence := regexp.MustCompile(`"sequence": "?(\d+)`).FindStringSubmatch(c.must("operation", "get", "d3", "-o", "json"))
	c.must("reverse", sequence[1], "--ledger", "credits")
	c.says(t, 0, packs("cy"))
	c.says(t, 0, debt("cy", "d4")+" --accept debts")
	c.says(t, 0, packs("cy")+" -o json", `"already_applied": 2`)
	c.must("clock", "advance", "--to", "2027-02-02")
	c.says(t, 0, "account get cy -o json", `"posted": "100"`)
}

// The period's entry names no price, so the sink takes it from the plan.
func TestTheSinkKnowsThePriceOfAPeriodThatWasPaidElsewhere(t *testing.T) {
	t.Parallel()
	connect := pgtest.Start(t).Database(t, "books")
	c, _ := startForPlans(t)
	c.says(t, 0, "import "+writeFile(t, planHead+"\ns1,ann,1000,400,2026-10-15,2027-01-15,20.00\n")+planFlags)
	c.must("allowance", "set", "ann", "1000", "--price", "30.00", "--currency", "USD")
	c.must("sink", "postgres", "--connect", connect, "--create", "--once")
	credittest.Same(t, "prices", credittest.Rows(t, connect, "SELECT price::text, deferred::text FROM ballast.grants"), []string{"20.00 8.00"})
}
