package importtest

import (
	"strings"
	"testing"
)

func TestTheAdviceForARefusedPlanWorks(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	plans := func(rows string) string {
		return "import " + writeFile(t, "id,account,amount,left,since,ends\n"+rows) +
			" --ledger credits --create-accounts --every-is monthly --from since --period-ends ends --left left --opening-balances"
	}
	c.says(t, 1, plans("s1,ann,100,5,2026-10-20,2027-01-19\n"), "nothing was sent",
		"on 20 December 2026, 00:00:00 UTC and on 20 January 2027")
	wrong := plans("s1,ann,100,5,2026-10-20,2027-02-20\ns2,bob,100,5,2026-10-20,2026-12-20\n")
	dryRun := wrong + " --dry-run"
	if out := c.says(t, 0, dryRun, "of its plan ends on 20 January 2027", "its period has ended"); strings.Contains(out, "new id") {
		t.Errorf("a dry run uses no id:\n%s", out)
	}
	if out := c.says(t, 1, wrong, "--timezone. The corrected row needs a new id"); strings.Contains(out, "--attempt") {
		t.Errorf("another attempt cannot help:\n%s", out)
	}
	c.says(t, 0, wrong+" --dry-run", "needs a new id")
	c.says(t, 0, plans("s1b,ann,100,5,2026-10-20,2027-01-20\n")+" -o json", `"applied": 1`)
}

// What is left is worth 28.79415, and what was used costs 70.20585. The cent between them stays
// earned.
func TestARunningPlanIsRefundedLikeAnOrdinaryOne(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	const terms = " 20000 --every month --from 2026-10-28 --price 99.00 --currency USD"
	c.must("account", "create", "moved", "--ledger", "credits")
	c.must("account", "create", "ordinary", "--ledger", "credits")
	c.says(t, 0, "allowance set moved"+terms+" --opening-balance --left 5817 --period-ends 2027-01-28")
	c.says(t, 0, "allowance set ordinary"+terms)
	c.must("debit", "ordinary", "14183")
	c.must("clock", "advance", "--to", "2027-01-11")
	for _, account := range []string{"moved", "ordinary"} {
		c.must("allowance", "set", account, "--off", "--prorate")
		c.says(t, 0, "report "+account+" --day 2027-01-11 --revenue", "deferred at opening 0 28.79", "- earned 0 0.00", "- returned 0 28.79")
	}
}
