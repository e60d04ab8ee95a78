package console_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var anHour = client.HoldTerms{Timeout: time.Hour}

// Support is asked why a customer was refused and charged twice, and finds both by any name that
// the customer has.
func TestRefusedAndChargedTwice(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.customer("bob")
	first := s.do(client.NewDebit("ann", 1250, client.WithReference("invoice-17")))
	s.do(client.NewDebit("ann", 1250, client.WithReference("invoice-17")), client.NewHold("ann", 2000, anHour))
	if _, err := s.client.Debit(t.Context(), "ann", 999900, client.ID("order-9")); err == nil {
		t.Fatal("it was not refused")
	}

	s.see(200, "GET", "/console/", `<a href="?q=ann">ann</a>`, "autofocus")
	answer := []string{
		"Available 55.00 USD Balance 75.00 On hold 20.00", "59 minutes left", "Paid in +100.00", "invoice-17 -12.50",
		"Charge: insufficient funds order-9 55.00 was available 9999.00", fmt.Sprintf("Likely duplicate of #%d", first), "!ballast ",
	}
	s.read("?q=ann", answer...)
	s.read("?q=invoice-17", append(answer, "Found invoice-17: 2 entries")...)
	s.read("?q=order-9", append(answer, "order-9 was refused: insufficient funds")...)
	s.read(fmt.Sprintf("?q=%%23%d", first), append(answer, fmt.Sprintf("Found #%d: 1 entry", first))...)
	for _, id := range []string{"ann", "bob"} {
		if _, err := s.client.Debit(t.Context(), id, 999900, client.WithReference("offer-3")); err == nil {
			t.Fatal("it was not refused")
		}
	}
	s.read("?q=offer-3", "Found “offer-3”", "ann Refused insufficient funds", "bob Refused insufficient funds")
	s.read("?q=an", "Accounts that begin with “an”", "ann usd 75.00 55.00", "!Nothing")
	s.read("?q=ANN", "Accounts that begin with “ANN”", "ann usd", "!Nothing")
	s.read("?q=anna-17", "Accounts similar to “anna-17”", "ann usd", "!Nothing")
	s.read("?q=%23999", "Nothing matches “#999”")

	for range 30 {
		s.do(client.NewCredit("ann", 1))
	}
	s.read(s.link(s.read("?q=ann", "!invoice-17"), "Older"), "Likely duplicate", "55.00 was available", "Account created")
}

// Rows say where money went and how much room there was, in words that need no explanation.
func TestRowsSayWhatHappened(t *testing.T) {
	s := open(t)
	s.do(
		client.NewCreateAccount("ann", "usd", client.Limits{Floor: new(int64(-5000))}),
		client.NewCreateAccount("bob", "usd", client.Limits{Ceiling: new(int64(1000))}), client.NewTransfer("ann", "bob", 700),
		client.NewHold("ann", 100, anHour, client.ID("h"), client.WithReference("job-1")), client.NewVoidHold("h"),
	)
	if _, err := s.client.Credit(t.Context(), "bob", 400); err == nil {
		t.Fatal("it was not refused")
	}
	s.read("?q=ann", "Hold released job-1 1.00", "Transfer to bob -7.00", "Overdraft 50.00", "Available 43.00")
	s.read("?q=bob", "Transfer from ann +7.00", "there was room for 3.00")
	s.read("?q=@usd/credits", "Balance 0.00", "!Available")

	// The search for a refused id shows the key that has the refusal, and the level that refused.
	s.do(client.NewCreateChildAccount("key-7", "bob"))
	if _, err := s.client.Debit(t.Context(), "key-7", 800, client.ID("job-2")); err == nil {
		t.Fatal("it was not refused")
	}
	s.read("?q=job-2", "key-7 Ledger usd, below bob", "insufficient funds at bob")
}

// An allowance that is used up or revoked is in no list of grants, but rows still have its name.
func TestRowsOfAPlan(t *testing.T) {
	s := open(t)
	s.customer("acme")
	_, err := s.client.NameCode(t.Context(), "usd", 1, "image")
	must(t, err)
	monthly := func(name string, units int64, options ...client.OpOption) *ballastv1.Operation {
		return client.NewSetAllowance("acme", client.Allowance{Amount: units, Every: client.Month},
			append(options, client.WithAllowanceName(name), client.WithOnly("image"))...)
	}
	day := client.CalendarCap{Period: client.Day, Limit: 3000, AlertPercent: 50}
	s.do(
		client.NewCreateChildAccount("key", "acme"), monthly("images", 2000),
		client.NewSetCaps("key", client.Caps{Only: []string{"image"}, Calendar: []client.CalendarCap{day}}),
		client.NewDebit("key", 2000, client.WithCode(1)), monthly("bonus", 500), monthly("bonus", 1, client.WithProrate()),
	)
	if _, err := s.client.Debit(t.Context(), "key", 3100, client.WithCode(1)); err == nil {
		t.Fatal("it was not refused")
	}
	s.read("?q=acme", "20.00 from the allowance (images)", "Allowance images only for image", "revoked allowance (bonus)")
	s.read("?q=key", "20.00 from the allowance (images)", "Caps set 30.00/day for image", "20.00 used of 30.00/day for image, alert at 50%",
		"the cap of 30.00/day for code image")
}

func TestRefundOfAPart(t *testing.T) {
	s := open(t)
	for _, id := range []string{"ann", "bob"} {
		s.customer(id)
		s.do(
			client.NewHold(id, 200, anHour, client.ID(id), client.WithReference("request-1")),
			client.NewCapture(id, 180, client.WithReference("request-1")),
		)
	}
	s.read("?q=request-1", "ann Charge -1.80", "!Hold")

	const ofAnn, ofBob = 5, 9 // the captures
	s.do(client.NewReversePart(ofAnn, 20), client.NewReverseAll(ofBob))
	s.read("?q=ann", "Refund of #5 +0.20", "Charge 0.20 of it refunded request-1 2.00 was held -1.80", "!Charge Refunded", "!#4")
	s.read("?q=bob", "Charge Refunded request-1")
}

// Each capture is in one row of one page, with the reference of its hold, however far apart they
// are.
func TestPagesJoinHoldsAndCaptures(t *testing.T) {
	s := open(t)
	s.customer("ann")
	var want, got []string
	const holds = 90
	for i := range holds {
		want = append(want, fmt.Sprint("job-", i))
		s.do(client.NewHold("ann", 10, anHour, client.ID(want[i]), client.WithReference(want[i])))
	}
	for _, hold := range slices.Backward(want[1:]) {
		s.do(client.NewCapture(hold, 7))
	}
	job := regexp.MustCompile(`(Charge|Hold) (job-\d+)`)
	for page := s.read("?q=ann"); ; page = s.read(s.link(page, "Older")) {
		for _, row := range job.FindAllStringSubmatch(textOf(page), -1) {
			if got = append(got, row[2]); (row[1] == "Hold") != (row[2] == "job-0") {
				t.Errorf("there is a row %q", row[0])
			}
		}
		if !strings.Contains(page, ">Older<") {
			break
		}
	}
	if want = append(want[1:], want[0]); !slices.Equal(got, want) {
		t.Errorf("the rows are %v", got)
	}
}

func TestFiltersAndCharts(t *testing.T) {
	s := open(t)
	s.do(client.NewCreateLedger("micro", "USD", 6), client.NewCreateAccount("ann", "micro", client.Limits{}))
	_, err := s.client.NameCode(t.Context(), "micro", 7, "chat")
	must(t, err)
	charge := s.do(
		client.NewCredit("ann", 12_500_000, client.WithReference("deposit")),
		client.NewDebit("ann", 1_000_000, client.WithCode(8), client.WithReference("v1.1000")),
		client.NewHold("ann", 10_000, anHour, client.ID("h"), client.WithCode(7), client.WithReference("Job-1")),
		client.NewCapture("h", 4200),
	)
	s.do(client.NewReversePart(charge, 200, client.WithReference("sorry")))
	s.read("?q=ann", "Available 11.496 USD", "+12.50 12.50", "v1.1000 -1.00", "0.01 was held -0.0042",
		"Used 1.0042 USD", "Code 8 1.00 chat 0.0042", "Balance: 11.496", "Paid in 12.50 Refunded 0.0002")
	s.read("?q=ann&code=chat", "Job-1", "sorry", "!v1.1000", "!deposit")
	s.read("?q=ann&code=8", "v1.1000", "!Job-1")
	s.read("?q=ann&text=job", "0.0002 of it refunded", "!sorry", "!v1.1000")
	s.read("?q=ann&kind=in", "deposit", "!sorry", "!Job-1")
	s.read("?q=ann&kind=charges", "Job-1", "v1.1000", "!deposit", "!sorry")
	s.read("?q=ann&kind=refunds", "sorry", "!Job-1")
	s.read("?q=ann&kind=refused", "Nothing matches the filter")
	day := func(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }
	s.read("?q=ann&from="+day(-1)+"&to="+day(1), "deposit", "sorry")
	s.read("?q=ann&to="+day(-2), "Nothing matches the filter")
	s.read("?q=ann&from="+day(2), "Nothing matches the filter")
	s.read("?q=ann&code=nothing", `This ledger has no code "nothing"`, "!deposit")
	s.read("?q=ann&from=today", `"today" is not a day`)
}

func TestFiltersInBulk(t *testing.T) {
	long.Sweep(t)
	s := open(t)
	s.customer("ann")
	s.do(client.NewCredit("ann", 5), client.NewDebit("ann", 1, client.WithReference("Job-1")))
	for range 20 {
		ops := make([]*ballastv1.Operation, 260)
		for i := range ops {
			ops[i] = client.NewCredit("ann", 1)
		}
		_, err := s.client.Submit(t.Context(), ops...)
		must(t, err)
	}
	s.await("?q=ann&kind=charges", "Job-1", "!Older")
	s.await("?q=ann&text=job", "Job-1", "!Older")
}

// The buttons of a page act on its account, so a link must not lead to one that looks the same.
func TestAccountsThatDifferInBlanks(t *testing.T) {
	s := open(t)
	s.customer("acme")
	s.do(client.NewCreateAccount("acme ", "usd", client.Limits{}), client.NewCredit("acme ", 7777))
	s.see(200, "GET", "/console/?q=acm", `href="?q=acme%20"`)
	s.read("?q=acme%20", "Available 77.77")
	s.read("?q=acme", "Available 100.00")
	s.read("?q=%20acme%09", "Available 100.00") // pasted from a ticket
}

// Blocks of a phone call have one reference and one price. Holds with generated ids may be a retry.
func TestBlocksOfACallAreNoDuplicates(t *testing.T) {
	s := open(t)
	for account, holds := range map[string][]string{"ann": {"call-7-1", "call-7-2"}, "bob": {uuid.New().String(), uuid.New().String()}} {
		s.customer(account)
		for _, hold := range holds {
			call := client.WithReference("call-7")
			s.do(client.NewHold(account, 50, anHour, client.ID(hold), call), client.NewCapture(hold, 50, call))
		}
	}
	s.read("?q=ann", "call-7", "!Likely duplicate")
	s.read("?q=bob", "Likely duplicate")
}
