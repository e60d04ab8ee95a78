package importtest

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/credittest"
)

func startForPlans(t *testing.T) (*devCluster, *client.Client) {
	t.Helper()
	dev, c := startWithClock(t)
	dev.must("ledger", "create", "credits", "--asset", "credits", "--scale", "0")
	dev.must("clock", "advance", "--to", "2027-01-10")
	return dev, c
}

func TestARunningPlanIsNotSoldAgain(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	c.must("account", "create", "ann", "--ledger", "credits")
	const plan = "allowance set ann 1000 --every month --from 2026-10-31 --timezone Europe/Berlin --price 20.00 --currency USD"
	const opening = plan + " --opening-balance --left 400 --period-ends "
	c.says(t, 2, plan+" --left 400", "add --opening-balance")
	c.says(t, 2, plan+" --opening-balance --left 400", "needs AMOUNT, --every, --from, --left and --period-ends")
	c.says(t, 1, opening+"2026-12-31", "has ended")
	c.says(t, 1, opening+"2027-01-30", "does not end at the time that was given", "Check --period-ends")
	for range 2 {
		if out := c.says(t, 0, opening+"2027-01-31 --id move-ann -o json", `"granted": "400"`); strings.Contains(out, `"charge"`) {
			t.Error("the answer has a price to charge")
		}
	}
	c.says(t, 1, opening+"2027-01-31", "has or had this allowance")

	c.says(t, 0, "account get ann -o json", `"posted": "400"`)
	c.says(t, 0, "report ann --month 2027-01 --revenue", "+ sold 0 0.00", "- earned 0 0.00", "of which opening balances 0 8.00")
	c.says(t, 0, "account activity ann", "opening balance as an allowance", "opening balance, used earlier")
	c.says(t, 0, "watch --after 0 --to-newest -o json", `"left":"400"`, `"period_ends_at":"2027-01-30T23:00:00Z"`)
	if out := c.says(t, 0, "account history ann", "adjustment"); strings.Contains(out, "purchase") || strings.Contains(out, "charge ") {
		t.Error("the customer's history shows a purchase or a charge")
	}
}

func TestImportOfRunningPlans(t *testing.T) {
	t.Parallel()
	c, _ := startForPlans(t)
	const flags = " --ledger credits --create-accounts --every-is month --from since --period-ends ends --left left"
	file := func(rows string) string {
		return "import " + writeFile(t, "id,account,amount,left,since,ends\n"+rows) + flags
	}
	plans := func(rows string) string { return file(rows) + " --opening-balances" }

	const rows = "s1,ann,1000,400,2026-10-31,2027-01-31\ns2,bob,500,0,2026-12-15 09:30:00.25+00,2027-01-15 09:30:00.25+00\n"
	c.says(t, 2, file(rows), "add --opening-balances")
	first := plans(rows)
	c.says(t, 0, first, "ann gets 400 credits until 31 January 2027", "2 rows with a running plan")
	if out := c.says(t, 0, first+" --timezone UTC --day-first --dry-run", "ann gets"); strings.Contains(out, "is ignored") {
		t.Errorf("the dates of plans need these flags:\n%s", out)
	}

	c.says(t, 1, plans("s3,cy,100,101,2026-10-31,2027-01-31\ns4,di,100,,2026-10-31,2027-01-31\ns5,ed,,5,2026-10-31,2027-01-31\n"),
		"3 rows cannot be imported", "from 0 to the allowance's amount", "write 0 if nothing is left", "no amount for each period")
	refused := plans("s6,ann,1000,300,2026-10-31,2027-01-31\ns7,fay,100,5,2026-10-31,2026-12-31\ns8,gil,100,5,2026-11-30,2027-02-28\n" +
		"s9,hal,100,5,2026-10-31,2027-01-31\ns10,hal,100,5,2026-10-31,2027-01-31\n")
	c.says(t, 0, refused+" --dry-run", "4 rows would be refused")
	c.says(t, 1, refused, "an import never changes one", "its period has ended", "of its plan ends on 30 January 2027")
	c.says(t, 0, "account get ann -o json", `"posted": "400"`)

	// Cash and packs of the same customers are lists of their own.
	others := writeFile(t, "id,account,amount,ends\ncash-ann,ann,7,\npack-ann,ann,50,never\n")
	c.says(t, 0, "import "+others+" --ledger credits --kind-is credit --expires ends --opening-balances")

	c.must("clock", "advance", "--to", "2027-02-02")
	c.says(t, 0, first+" -o json", `"already_applied": 2`)
	c.says(t, 0, "account get ann -o json", `"posted": "1057"`)
}

// Each length from 28 to 31 days divides smallestPlan, and each credit costs two cents, so nothing
// is rounded.
const (
	smallestPlan   = 377_580
	centsPerCredit = 2
)

// oldSubscriptions has 200 subscribers on 10 January 2027. They began on all days of October.
const oldSubscriptions = `create table subscriptions as
	select 'plan-' || n as id, 'customer-' || n as customer, credits, credits * (n % 11) / 10 as credits_left,
		(credits * 0.02)::numeric(10, 2) as price, 150000 * (n % 4) as rollover, started,
		(select min(started + make_interval(months => k))::date from generate_series(1, 5) k
			where started + make_interval(months => k) > '2027-01-10') as period_ends
	from generate_series(1, 200) n, lateral (select 377580 * (1 + n % 3) as credits, date '2026-10-01' + n % 31 as started) plan`

// subscriber follows a plan day by day, without Ballast. journal has the cents of each account.
type subscriber struct {
	account                       string
	amount, rollover, own, rolled int64
	day                           int // of the month, on which periods begin
	off                           bool
	journal                       map[string]int64
}

// renewal returns the day on which a period begins in a month.
func (s *subscriber) renewal(month time.Month) time.Time {
	last := time.Date(2027, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
	return time.Date(2027, month, min(s.day, last), 0, 0, 0, 0, time.UTC)
}

// shareOfRest returns the share of some credit for the days that are left of the period.
func (s *subscriber) shareOfRest(credit int64, today time.Time) int64 {
	month := today.Month()
	if s.renewal(month).After(today) {
		month--
	}
	start, end := s.renewal(month), s.renewal(month+1)
	return credit * int64(end.Sub(today).Hours()) / int64(end.Sub(start).Hours())
}

// gain books credit that the subscriber gains, or loses, against an account of the journal.
func (s *subscriber) gain(credit int64, against string) {
	s.journal[against] += centsPerCredit * credit
	s.journal["liabilities:deferred revenue"] -= centsPerCredit * credit
}

func (s *subscriber) renew() {
	unused := s.own + s.rolled
	s.own, s.rolled = 0, 0
	if !s.off {
		s.own, s.rolled = s.amount, min(unused, s.rollover)
	}
	s.gain(s.rolled-unused, "revenue:breakage")
	s.gain(s.own, "assets:payments clearing")
}

func (s *subscriber) spend(credit int64) *ballastv1.Operation {
	fromRollover := min(credit, s.rolled)
	s.rolled -= fromRollover
	s.own -= credit - fromRollover
	s.gain(-credit, "revenue:earned")
	return client.NewDebit(s.account, credit)
}

func (s *subscriber) upgrade(today time.Time) *ballastv1.Operation {
	extra := s.shareOfRest(smallestPlan, today)
	s.amount += smallestPlan
	s.own += extra
	s.gain(extra, "assets:payments clearing")
	return client.NewSetAllowance(s.account, client.Allowance{Amount: s.amount},
		client.WithMerge(), client.WithProrate(), client.WithPrice(centsPerCredit*s.amount, "USD"))
}

func (s *subscriber) cancel(today time.Time) *ballastv1.Operation {
	back := min(s.own, s.shareOfRest(s.amount, today))
	s.own -= back
	s.off = true
	s.gain(-back, "assets:payments clearing")
	return client.NewEndAllowance(s.account, client.WithProrate())
}

// live returns what subscriber number n does on a day, or nil.
func (s *subscriber) live(n int, today time.Time) *ballastv1.Operation {
	if today.Equal(s.renewal(today.Month())) {
		s.renew()
	}
	switch month := int(today.Month()); {
	case today.Day() == 12 && s.own+s.rolled >= 4:
		return s.spend((s.own + s.rolled) / int64(2+n%3))
	case today.Day() != 16 || s.off:
	case n%13 == month:
		return s.cancel(today)
	case n%7 == month:
		return s.upgrade(today)
	}
	return nil
}

func TestMovingSubscribersFromPostgreSQLByTheManual(t *testing.T) {
	t.Parallel()
	connect := pgtest.Start(t).Database(t, "old")
	pgtest.Do(t, connect, oldSubscriptions)
	dev, c := startForPlans(t)

	page, err := os.ReadFile("../../docs/guides/import.md")
	if err != nil {
		t.Fatal(err)
	}
	const commands = `psql "\$DATABASE_URL" -c "(copy [^"]*)" > plans.csv\nballast import plans.csv ((?s).*?)\n` + "```"
	steps := regexp.MustCompile(commands).FindSubmatch(page)
	if steps == nil {
		t.Fatal("the manual has no steps for a table of subscriptions")
	}
	var table strings.Builder
	if _, err := pgtest.Session(t, connect).PgConn().CopyTo(t.Context(), &table, string(steps[1])); err != nil {
		t.Fatal(err)
	}
	command := "import " + writeFile(t, table.String()) + " " + strings.ReplaceAll(string(steps[2]), "\\\n", "")
	dev.says(t, 0, command, "200 rows with a running plan")

	want := map[string]int64{}
	var subscribers []*subscriber
	const query = "select customer, credits, rollover, credits_left, extract(day from started)::int from subscriptions"
	for _, row := range credittest.Rows(t, connect, query) {
		cells := strings.Fields(row)
		s := &subscriber{
			account: cells[0], amount: number(t, cells[1]), rollover: number(t, cells[2]), own: number(t, cells[3]),
			day: int(number(t, cells[4])), journal: want,
		}
		s.gain(s.own, "equity:opening balances")
		subscribers = append(subscribers, s)
	}

	for today := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC); today.Month() < time.May; today = today.AddDate(0, 0, 1) {
		var ops []*ballastv1.Operation
		for n, s := range subscribers {
			if op := s.live(n, today); op != nil {
				ops = append(ops, op)
			}
		}
		if len(ops) > 0 {
			dev.must("clock", "advance", "--to", today.Format(time.DateOnly))
			applyAll(t, c, ops)
		}
	}
	dev.must("clock", "advance", "--to", "2027-04-30")
	dev.says(t, 0, command+" -o json", `"already_applied": 200`)
	for _, s := range subscribers {
		if account, err := c.Account(t.Context(), s.account); err != nil || account.GetPosted() != s.own+s.rolled {
			t.Errorf("%+v has %d: %v", *s, account.GetPosted(), err)
		}
	}

	dev.must("clock", "advance", "--to", "2027-05-02")
	got := map[string]int64{}
	for _, month := range []string{"2027-01", "2027-02", "2027-03", "2027-04"} {
		addJournal(t, got, dev.must("report", "--ledger", "credits", "--month", month, "--journal"))
	}
	if t.Logf("journal: %v\nmodel:   %v", got, want); len(want) != 5 || !maps.Equal(got, want) {
		t.Error("the journal differs from the model's sums")
	}
}
