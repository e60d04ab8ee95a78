package console_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/console"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// fill gives every page something to show in each of its parts. It returns the entry of a charge.
func (s *site) fill() (charge uint64) {
	s.customer("ann")
	s.customer("bob")
	s.many(51, onTwoPlans)
	_, err := s.client.NameCode(s.t.Context(), "usd", 7, "chat")
	must(s.t, err)
	charge = s.do(client.NewDebit("ann", 700, client.WithCode(7), client.WithReference("invoice-1")))
	s.do(client.NewCreateChildAccount("team", "ann"), client.NewCreateChildAccount("key", "team"), client.NewDebit("key", 300),
		client.NewHold("ann", 250, anHour, client.ID("job"), client.WithReference("render-9")),
		client.NewCreateGrant("ann", 500, client.GrantTerms{Free: true}, client.ID("promo")),
		client.NewSetAllowance("ann", client.Allowance{Amount: 900, Every: client.Month}),
		client.NewSetCaps("ann", client.Caps{Calendar: []client.CalendarCap{{Period: client.Day, Limit: 5000}}}),
		client.NewSetTopUpPolicy("ann", cardPolicy), client.NewSetTopUpPolicy("bob", cardPolicy))
	s.do(client.NewSettleTopUp(s.openTopUp("ann"), declined, client.WithReference("pi_7")))
	return charge
}

// readersPages has what each page and download shows after fill.
var readersPages = map[string][]string{
	"": {"53 ", "Total balance 204.00", "ann usd 104.00"},
	"?q=ann": {
		"Available 101.50 USD", "Used 10.00", "Charges the card 20.00", "Declined once 20.00", "render-9 2.50", "Allowances", "promo Free",
		"50.00 a day", "key below team 3.00", "Accounts below it", "invoice-1",
	},
	"?q=bob":                  {"It waits for a worker"},
	"?q=key":                  {"Available to ann, which pays 101.50", "Top-ups of ann"},
	"?q=invoice-1":            {"Found invoice-1"},
	"?q=ann&per=reference":    {"1 7.00 0.00 7.00 No reference"},
	"?q=ann&text=invoice-1":   {"Total of invoice-1"},
	"?q=ller+007":             {"c-007"},
	"?top=5":                  {"customers spent 10.00 USD"},
	"accounts.csv?ledger=usd": {"ann,usd,104.00", "# whole:"},
	"books":                   {"Closing balance 204.00", "chat", "On hold now: 2.50"},
	"books?view=revenue":      {"What was paid", "10.00"},
	"books.xlsx":              {"ann", "104.00"},
	"journal.csv":             {"10.00"},
	"journal-rounded.csv":     {"10.00"},
	"cluster":                 {"node-1 leads", "1 of 1", "Certificate expires", "in 364 days"},
	"files/style.css":         {"prefers-color-scheme"},
}

// writersForms has the address of each form, what the form shows, and its receipt. It adds a
// customer with debt.
func (s *site) writersForms(charge uint64) [][3]string {
	s.do(client.NewCreateAccount("late", "usd", client.Limits{}), client.NewCharge("late", 600))
	const filledIn = "?account=ann&reason=sorry&review=yes"
	return [][3]string{
		{fmt.Sprint("refund", filledIn, "&amount=2&entry=", charge), "invoice-1", "A refund of 2.00 USD was made to ann"},
		{"refund-reference" + filledIn + "&reference=invoice-1", ".00 USD of 1 charge", "A refund of 5.00 USD was made to ann"},
		{"goodwill" + filledIn + "&amount=3", "3.00 USD", "3.00 USD of goodwill credit was given to ann"},
		{"write-off?account=late&reason=sorry&review=yes&amount=4", "no longer owes 4.00 USD", "4.00 USD of the debt of late was written off"},
		{"release" + filledIn + "&hold=job", "render-9", "The hold of 2.50 USD on ann was released"},
		{"suspend" + filledIn, "What will happen", "ann was suspended"},
		{"end-suspension" + filledIn, "What will happen", "The suspension of ann has ended"},
		{"freeze" + filledIn, "What will happen", "ann was frozen"},
		{"unfreeze" + filledIn, "What will happen", "ann was unfrozen"},
	}
}

// content returns a page or a download as text.
func (s *site) content(address string) (string, error) {
	answer, err := s.get(address)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", address, answer.Status, textOf(string(body)))
	}
	if err != nil || !strings.HasSuffix(address, ".xlsx") {
		return string(body), err
	}
	book, err := excelize.OpenReader(bytes.NewReader(body))
	must(s.t, err)
	defer book.Close()
	rows, err := book.GetRows("accounts")
	return fmt.Sprint(rows), err
}

// await reloads a page until it shows all texts. On a busy machine, a part may miss its time limit.
func (s *site) await(address string, texts ...string) (page string) {
	s.t.Helper()
	defer func() { s.expect(page, texts...) }() // it says what is missing
	testcheck.Within(time.Minute).Eventually(s.t, "the page /"+address+" is complete", func() bool {
		var err error
		page, err = s.content(address)
		must(s.t, err)
		return len(unmet(page, texts)) == 0
	})
	return page
}

// routeCounter removes each route that a browser uses from unused.
type routeCounter struct {
	http.RoundTripper
	mux    http.ServeMux
	unused map[string]http.HandlerFunc
}

func (c *routeCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	_, pattern := c.mux.Handler(r)
	delete(c.unused, pattern)
	return c.RoundTripper.RoundTrip(r)
}

// The narrowest session is limited to one ledger. tests/console covers the company's login.
func TestEveryPageWithItsNarrowestSession(t *testing.T) {
	s := open(t)
	charge := s.fill()
	routes := &routeCounter{RoundTripper: s.browser.Transport, unused: console.Routes()}
	for pattern, handler := range routes.unused {
		routes.mux.Handle(pattern, handler)
	}
	s.browser = &http.Client{Transport: routes, Jar: s.browser.Jar, Timeout: s.browser.Timeout}

	s.see(200, "GET", s.newLink("", "reader", "usd"), "You are signed in")
	for address, texts := range readersPages {
		if address != "cluster" { // a tenant may not list the workers
			texts = append([]string{"!incomplete"}, texts...)
		}
		s.await(address, texts...)
	}
	s.see(200, "GET", "/console/?q=ann", "by cert:ops")
	s.see(200, "GET", s.newLink("eve", "writer", "usd"), "You are signed in")
	for _, form := range s.writersForms(charge) {
		action, _, _ := strings.Cut(form[0], "?")
		s.send(action, fieldsOf(s.read(form[0], form[1], "!incomplete"), "reason", "sorry"), 200, form[2])
	}
	s.see(404, "GET", "/console/nothing", "There is no such page")
	s.send("leave", url.Values{}, 200, "You are signed out", "!could not be revoked")
	for pattern := range routes.unused {
		t.Errorf("the route %q is not tried: add it to readersPages or writersForms", pattern)
	}
}

var admitsFailure = regexp.MustCompile(`could not be (read|added up|searched)`)

// Each call of each page fails in turn. The page must then fail, say what it lacks, or be complete.
func TestNoPageIsSilentlyPartial(t *testing.T) {
	s := open(t)
	charge := s.fill()
	var mu sync.Mutex
	var untilFailure int
	var failed string
	s.failCalls(func(method string) error {
		if !access.Rules()[method].Console {
			t.Errorf("a page calls %s, which sessions may not call", method)
		}
		mu.Lock()
		defer mu.Unlock()
		if path.Base(method) == "Status" { // the client also calls it in the background
			return nil
		}
		untilFailure--
		if untilFailure != 0 {
			return nil
		}
		failed = method
		return status.Error(codes.PermissionDenied, "the test denies it")
	})
	// failCall makes the nth call from now on fail. It returns the call that has failed before.
	failCall := func(n int) (before string) {
		mu.Lock()
		defer mu.Unlock()
		before = failed
		untilFailure, failed = n, ""
		return before
	}
	try := func(address string, texts ...string) {
		for n := 1; ; n++ {
			failCall(n)
			page, err := s.content(address)
			method := failCall(0)
			if method == "" {
				return
			}
			if lacks := unmet(page, texts); err == nil && len(lacks) > 0 && !admitsFailure.MatchString(page) {
				t.Errorf("if call %d (%s) fails, the page /%s silently lacks %q", n, method, address, lacks)
			}
		}
	}
	s.signInAs("eve")
	for address, texts := range readersPages {
		if address == "cluster" { // this console has no certificates
			texts = []string{"No worker has reported"}
		}
		try(address, texts...)
	}
	for _, form := range s.writersForms(charge) {
		switch action, _, _ := strings.Cut(form[0], "?"); action {
		case "end-suspension":
			s.do(client.NewSetFrozen("ann", client.Suspended))
		case "unfreeze":
			s.do(client.NewSetFrozen("ann", client.DebitsFrozen))
		}
		try(form[0], form[1])
	}
}

func TestTheClusterPageShowsWorkersTokensAndBackups(t *testing.T) {
	s := open(t)
	s.await("cluster", "No worker has reported", "No member has a record of a backup", "!incomplete")

	_, err := s.client.Operator().TakeSnapshot(t.Context())
	must(t, err)
	var backup *client.Backup
	testcheck.Within(time.Minute).Eventually(t, "the member has a snapshot", func() bool {
		backup, err = s.client.Operator().Backup(t.Context(), testaddr.Of(s.host, 7401), 0, true)
		return err == nil
	})
	defer backup.Close()
	_, err = io.Copy(io.Discard, backup)
	must(t, err)
	// A secret that was replaced, but is still in use, is reported.
	shop := s.client.As(s.member.Token(t, "shop", "charger"))
	defer shop.Close()
	_, _, err = s.client.Operator().RenewToken(t.Context(), client.TokenRenewal{Name: "shop", Expires: time.Now().Add(48 * time.Hour)})
	must(t, err)
	_, err = shop.Ledgers(t.Context())
	must(t, err)
	_, err = s.client.ReportWorker(t.Context(), &ballastv1.ReportWorkerRequest{
		Kind: "postgres", Name: "<books>", Process: &ballastv1.WorkerProcess{Id: "1", Host: "web-1", LagSeconds: 900},
	})
	must(t, err)
	s.await("cluster", "<books> postgres active web-1 0 900", "on web-1 is 15m0s behind", "an old secret of the token shop",
		"Sent by node-1 on", "!a newer one", "!Nothing is wrong")

	s.see(200, "GET", s.newLink("", "reader", "usd"))
	s.await("cluster", "node-1 leads", "This page is incomplete", "Workers Not known", "!Nothing is wrong", "!web-1", "!token shop")
}
