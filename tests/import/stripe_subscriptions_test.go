package importtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
)

// stripeExport has the columns of Stripe's export, with made-up subscribers on 10 January 2027.
const stripeExport = `id,Customer ID,Plan,Quantity,Currency,Interval,Amount,Status,Cancellation Reason,Created (UTC),Start Date (UTC),` +
	`Current Period Start (UTC),Current Period End (UTC),Trial Start (UTC),Trial End (UTC),` +
	`Canceled At (UTC),Cancel At Period End,Ended At (UTC)
sub_1,cus_ann,price_month,1,usd,month,20.00,active,,2026-10-31 09:30,2026-10-31 09:30,2026-12-31 09:30,2027-01-31 09:30,,,,false,
sub_2,cus_moved,price_month,2,eur,month,"18,00",active,,2026-09-03 08:00,2026-09-03 08:00,2026-12-17 08:00,2027-01-17 08:00,` +
	`2026-09-03 08:00,2026-09-17 08:00,,false,
sub_3,cus_trial,price_month,1,usd,month,20.00,trialing,,2027-01-01 12:00,2027-01-01 12:00,2027-01-01 12:00,2027-01-15 12:00,` +
	`2027-01-01 12:00,2027-01-15 12:00,,false,
sub_4,cus_leaves,price_month,1,usd,month,20.00,active,cancellation_requested,2026-11-20 07:00,2026-11-20 07:00,2026-12-20 07:00,` +
	`2027-01-20 07:00,,,2027-01-02 18:11,true,
sub_5,cus_half,price_half_year,1,usd,month,99.00,active,,2026-07-20 10:00,2026-07-20 10:00,2026-07-20 10:00,2027-01-20 10:00,,,,false,
sub_6,cus_year,price_year,1,jpy,year,19000,active,,2025-06-01 00:10,2025-06-01 00:10,2026-06-01 00:11,2027-06-01 00:11,,,,false,
sub_7,cus_quits,price_month,1,usd,month,20.00,trialing,cancellation_requested,2027-01-05 12:00,2027-01-05 12:00,2027-01-05 12:00,` +
	`2027-01-19 12:00,2027-01-05 12:00,2027-01-19 12:00,2027-01-06 09:00,true,
sub_8,cus_gone,price_old,1,usd,month,9.00,canceled,payment_failed,2026-01-05 12:00,2026-01-05 12:00,2026-03-05 12:00,2026-04-05 12:00,,,` +
	`2026-03-20 12:00,false,2026-03-20 12:00
`

// shellWords splits a command at its blanks, except within single quotes.
func shellWords(command string) (words []string) {
	for _, word := range regexp.MustCompile(`'[^']*'|[^\s\\]+`).FindAllString(command, -1) {
		words = append(words, strings.Trim(word, "'"))
	}
	return words
}

func TestMovingStripesSubscriptionsByTheManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	page, err := os.ReadFile("../../docs/recipes/stripe-subscriptions.md")
	if err != nil {
		t.Fatal(err)
	}
	const scriptAndImport = "(?s)```python\n(.*?)```.*python3 plans.py > plans.csv &&\nballast import plans.csv (.*?)```"
	steps := regexp.MustCompile(scriptAndImport).FindSubmatch(page)
	if steps == nil {
		t.Fatal("the recipe has no script or no import")
	}
	c, _ := startForPlans(t)
	load := func(script string) (code int, said string) {
		dir := t.TempDir()
		for name, content := range map[string]string{
			"subscriptions.csv": stripeExport, "plans.py": script,
			"left.csv": "subscription,left\nsub_1,400\nsub_2,1500\nsub_3,80\nsub_4,300\nsub_5,900\nsub_6,0\nsub_7,50\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		python := exec.CommandContext(t.Context(), "python3", "plans.py")
		python.Dir, python.Stderr = dir, t.Output()
		plans, err := python.Output()
		if err != nil {
			t.Fatal(err)
		}
		run := c.begin(append([]string{"import", writeFile(t, string(plans))}, shellWords(string(steps[2]))...)...)
		code = run.exit()
		return code, run.out.String() + run.err.String()
	}
	if code, said := load(strings.Replace(string(steps[1]), "(6000, 6)", "(6000, 1)", 1)); code == 0 ||
		!strings.Contains(said, "would have renewed on 20 August 2026") {
		t.Errorf("a plan of six months counts as monthly:\n%s", said)
	}
	for range 2 {
		code, said := load(string(steps[1]))
		if code != 0 || strings.Contains(said, "warning") || !strings.Contains(said, "36.00 EUR and 19000 JPY and 179.00 USD in all") {
			t.Fatalf("the import exits with %d:\n%s", code, said)
		}
	}
	wantBalances := func(balances map[string]string) {
		t.Helper()
		for account, posted := range balances {
			c.says(t, 0, "account get cus_"+account+" -o json", `"posted": "`+posted+`"`)
		}
	}
	wantBalances(map[string]string{"ann": "400", "moved": "1500", "trial": "80", "leaves": "300", "half": "900", "year": "0", "quits": "50"})
	feed := c.must("watch", "--after", "0", "--to-newest", "-o", "json")
	if !strings.Contains(feed, `"price":"0.00"`) || regexp.MustCompile(`"value":\{[^}]*"price":"[1-9]`).MatchString(feed) {
		t.Errorf("an entry names money to charge:\n%s", feed)
	}
	c.says(t, 0, "chargeback sub_6 -o json", `"posted": "-12000"`)

	c.must("clock", "advance", "--to", "2027-03-01")
	wantBalances(map[string]string{"ann": "1000", "moved": "2000", "trial": "1000", "leaves": "0", "half": "6000", "quits": "0"})
	for account, renews := range map[string]string{
		"ann": "2027-03-31T09:30", "moved": "2027-03-17T08:00", "trial": "2027-03-15T12:00", "half": "2027-07-20T10:00",
		"year": "2027-06-01T00:11",
	} {
		c.says(t, 0, "allowance get cus_"+account+" -o json", renews)
	}
}
