package console_test

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/console"
	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/server/outcome"
)

// post sends a form and follows the answer, as a browser does.
func (s *site) post(path string, fields url.Values) (status int, page string) {
	request, err := http.NewRequestWithContext(s.t.Context(), "POST", s.url+"/console/"+path, strings.NewReader(fields.Encode()))
	must(s.t, err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := s.browser.Do(request)
	must(s.t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	must(s.t, err)
	return answer.StatusCode, string(body)
}

// send expects a status, and texts as read does.
func (s *site) send(path string, fields url.Values, status int, texts ...string) string {
	s.t.Helper()
	got, page := s.post(path, fields)
	if got != status {
		s.t.Errorf("POST %s %v: %d, want %d:\n%s", path, fields, got, status, textOf(page))
	}
	s.expect(page, texts...)
	return page
}

// signInAs opens a writer's link.
func (s *site) signInAs(user string) {
	s.t.Helper()
	s.see(200, "GET", s.newLink(user, "writer"), "You are signed in")
}

var hiddenField = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)">`)

// fieldsOf returns the hidden fields of a page, and more names and values.
func fieldsOf(page string, more ...string) url.Values {
	fields := url.Values{}
	for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
		fields.Set(field[1], html.UnescapeString(field[2]))
	}
	for i := 0; i < len(more); i += 2 {
		fields.Set(more[i], more[i+1])
	}
	return fields
}

func TestOnlyAWriterActs(t *testing.T) {
	s := open(t)
	s.customer("ann")
	form := url.Values{"account": {"ann"}, "id": {"console-" + strings.Repeat("a", 26)}, "reason": {"fraud"}}
	s.read("?q=ann", "Read-only", "!Freeze")
	s.send("freeze", form, 403, "This session is read-only")
	s.send("links", url.Values{"user": {"eve"}}, 401)
	s.signInAs("eve")
	s.read("freeze?"+form.Encode()+"&review=yes", "What will happen") // an address alone does nothing
	s.read("?q=ann", "Freeze", "!Frozen")
	s.send("freeze", url.Values{"account": {"ann"}, "reason": {"fraud"}}, 400, "This form is incomplete")
	s.send("leave", nil, 200, "You are signed out")
	s.send("freeze", form, 401)

	s.failCalls(func(string) error { return nil }) // this console has no TLS
	s.send("freeze", form, 403, "This session is read-only")
	s.send("links", url.Values{"user": {"a: b"}}, 409)
	s.signInAs("eve")
	s.read("?q=ann", "Freeze")
	s.send("leave", nil, 200, "You are signed out")
	s.send("freeze", form, 403)
}

func TestBadInputMovesNothing(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.customer("bob")
	ofBob := s.do(client.NewHold("bob", 100, anHour, client.ID("of-bob")), client.NewDebit("bob", 100))
	s.signInAs(strings.Repeat("u", 40))
	form := s.read("goodwill?account=ann", "Entries cannot be erased")
	for amount, says := range map[string]string{
		"": "with digits", "1,50": "with digits", "1e3": "with digits", "0": "more than zero", "-5": "more than zero",
		"1.005": "has 2 decimals", "999999999999999999999": "too large",
	} {
		s.send("goodwill", fieldsOf(form, "amount", amount, "reason", "sorry"), 422, says)
	}
	s.read("goodwill?"+fieldsOf(form, "amount", "92233720368547758.07", "reason", "sorry", "review", "yes").Encode(), "too large", "Review")
	for reason, says := range map[string]string{
		" \n": "Write down the reason", "a\x00b": "cannot be stored", "\xff": "cannot be stored", strings.Repeat("é", 88): "Shorten the reason",
	} {
		s.send("goodwill", fieldsOf(form, "amount", "1", "reason", reason), 422, says)
	}
	s.send("goodwill", fieldsOf(form, "amount", "1", "reason", "sorry", "days", "-1"), 400)
	s.send("refund", fieldsOf(form, "amount", "0", "reason", "sorry", "entry", fmt.Sprint(ofBob), "account", "bob"), 422, "more than zero")
	s.send("refund", fieldsOf(form, "amount", "1", "reason", "sorry", "entry", fmt.Sprint(ofBob)), 404)
	s.send("refund", fieldsOf(form, "amount", "1", "reason", "sorry", "entry", "3"), 404) // her deposit is no charge
	s.send("release", fieldsOf(form, "reason", "sorry", "hold", "of-bob"), 404)
	s.send("freeze", fieldsOf(form, "reason", "sorry", "account", "nobody"), 404)
	s.read("?q=ann&kind=console", "Available 100.00", "Nothing matches")
	s.read("?q=bob&kind=console", "Available 98.00", "Nothing matches")

	// None of that has used up the form, and the longest reason fits beside the longest name.
	longest := strings.Repeat("r", 175)
	s.send("goodwill", fieldsOf(form, "amount", " 1.5 ", "reason", longest), 200, "Done. 1.50 USD of goodwill credit", longest)
}

// A form takes effect once, also if tabs send it at the same time with different values.
func TestAFormTakesEffectOnce(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.signInAs("eve")
	form := s.read("goodwill?account=ann")
	var tabs sync.WaitGroup
	var done, doneBefore atomic.Int32
	for i := range 8 {
		tabs.Go(func() {
			_, page := s.post("goodwill", fieldsOf(form, "amount", "5", "reason", fmt.Sprint("sorry ", i%2)))
			done.Add(int32(strings.Count(page, "<b>Done.</b>")))
			doneBefore.Add(int32(strings.Count(page, "This was done already")))
		})
	}
	tabs.Wait()
	if done.Load() != 1 || doneBefore.Load() != 7 {
		t.Errorf("%d tabs say done, and %d done before", done.Load(), doneBefore.Load())
	}
	s.read("?q=ann", "Available 105.00", "Goodwill credit eve: sorry")
}

// If two colleagues refund the same charge, the slower one is stopped, and can go on deliberately.
func TestColleaguesRefundTheSameCharge(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewDebit("ann", 4000))
	s.signInAs("eve")
	refund := s.link(s.read("?q=ann"), "Refund")
	first, second := s.read(refund), s.read(refund)
	s.send("refund", fieldsOf(first, "amount", "10", "reason", "outage"), 200, "A refund of 10.00 USD was made to ann")
	stopped := s.send("refund", fieldsOf(second, "amount", "10", "reason", "outage"), 409, "Nothing was done", "Refunded before 10.00 USD")
	again := s.read(s.link(stopped, "Change"), "!Nothing was done")
	tooMuch := fieldsOf(again, "amount", "30.01", "reason", "outage", "review", "yes")
	s.read("refund?"+tooMuch.Encode(), "At most 30.00 USD", "!What will happen")
	s.send("refund", fieldsOf(again, "amount", "31", "reason", "outage"), 422, "At most 30.00 USD")
	s.send("refund", fieldsOf(again, "amount", "30", "reason", "outage"), 200, "Available 100.00", "Charge Refunded")
	s.read(refund, "All of this charge has been refunded", "!Review")
}

// The review says what the refund really gives back, also for a key and if a grant has ended.
func TestReviewKnowsOfEndedGrants(t *testing.T) {
	s := open(t)
	s.customer("acme")
	charge := s.do(
		client.NewCreateChildAccount("key", "acme"), client.NewCreateGrant("acme", 400, client.GrantTerms{}, client.ID("promo")),
		client.NewDebit("key", 1000),
	)
	s.do(client.NewRevokeGrant("promo"))
	s.signInAs("eve")
	form := fmt.Sprintf("refund?account=key&entry=%d&reason=outage&review=yes&amount=", charge)
	s.read(form+"6", "Balance of acme 94.00 → 100.00", "!at once")
	review := s.read(form+"7", "Balance of acme 94.00 → 100.00", "1.00 USD of it is revoked at once", "has that money already",
		"!give goodwill credit")
	s.send("refund", fieldsOf(review), 200, "A refund of 7.00 USD was made to acme", "Available to acme, which pays 100.00")
}

// Only for credit that has expired does the review advise goodwill credit.
func TestReviewKnowsOfExpiredCredit(t *testing.T) {
	s := open(t)
	s.customer("acme")
	trial := client.GrantTerms{Expires: client.Expiry{In: time.Second}}
	debit := client.NewDebit("acme", 400, client.WithReference("run"))
	results, err := s.client.Submit(t.Context(), client.Group(client.NewCreateGrant("acme", 400, trial), debit)...)
	must(t, err)
	charge := results[1].GetSequence()
	s.signInAs("eve")
	form := fmt.Sprintf("refund?account=acme&entry=%d&reason=outage&review=yes&amount=4", charge)
	s.expect(s.await(form, "4.00 USD of it came from grants that have ended"), "give goodwill credit", "!revoked at once",
		"Refund 4.00 USD (4.00 USD lost at once)")
	s.read("refund-reference?account=acme&reference=run", "Refund 4.00 USD (4.00 USD lost at once)")
}

// After a downgrade, a refund returns money in place of credit.
func TestReviewKnowsOfMoneyThatGoesBack(t *testing.T) {
	s := open(t)
	s.customer("acme")
	plan := func(amount, price int64, options ...client.OpOption) {
		terms := client.Allowance{Amount: amount, Every: client.Year}
		s.do(client.NewSetAllowance("acme", terms, append(options, client.WithPrice(price, ""))...))
	}
	plan(40_000, 4000)
	charge := s.do(client.NewDebit("acme", 40_000))
	plan(100, 10, client.WithProrate())
	s.signInAs("eve")
	form := fmt.Sprintf("refund?account=acme&entry=%d&reason=outage&review=yes&amount=100", charge)
	review := s.read(form, "100.00 → 100.00", "100.00 USD of it is revoked at once", "of the price is booked as returned", "!lost at once")
	s.send("refund", fieldsOf(review), 200, "Available 100.00", "100.00 USD of it is revoked at once", "of the price is booked as returned")
}

func TestReceiptOfARunNamesTheMoneyThatGoesBack(t *testing.T) {
	s := open(t)
	s.customer("acme")
	plan := func(amount, price int64, options ...client.OpOption) {
		terms := client.Allowance{Amount: amount, Every: client.Year}
		s.do(client.NewSetAllowance("acme", terms, append(options, client.WithPrice(price, ""))...))
	}
	plan(40_000, 4000)
	run := client.WithReference("run")
	s.do(client.NewDebit("acme", 20_000, run), client.NewDebit("acme", 20_000, run))
	plan(100, 10, client.WithProrate())
	s.signInAs("eve")
	form := fieldsOf(s.read("refund-reference?account=acme&reference=run"), "reason", "It failed")
	for _, done := range []string{"Done. A refund of 400.00 USD", "This was done already"} {
		s.send("refund-reference", form, 200, done, "of it is revoked at once", "of the price is booked as returned")
	}
}

// If the cluster gives no answer, the page offers the same form again, and no new one.
func TestUnansweredActionIsOfferedAgain(t *testing.T) {
	s := open(t)
	s.customer("ann")
	closed, err := client.New([]string{strings.TrimPrefix(s.url, "https://")})
	must(t, err)
	must(t, closed.Close())
	eve := s.client.As(s.member.Token(t, callername.NewSessionToken("eve"), "writer"))
	defer eve.Close()
	var through atomic.Pointer[client.Client]
	through.Store(eve)
	server := httptest.NewServer(console.New(console.Config{
		Links: &console.Links{},
		Clock: time.Now, Client: func(string) (*client.Client, func(), error) { return through.Load(), func() {}, nil },
	}))
	defer server.Close()
	s.url = server.URL
	s.signInAs("eve")
	sent := fieldsOf(s.read("goodwill?account=ann"), "amount", "5", "reason", `"sorry"`)
	through.Store(closed)
	offered := fieldsOf(s.send("goodwill", sent, 503, "It is not known yet whether this took effect", "Try again"))
	if offered.Encode() != sent.Encode() {
		t.Errorf("it offers %v after %v", offered, sent)
	}
	through.Store(eve)
	s.send("goodwill", offered, 200, "Done.", "Available 105.00")
}

// Trying again must not confirm a colleague's refund that the user has never seen.
func TestUnansweredRefundStaysOutdated(t *testing.T) {
	s := open(t)
	s.customer("ann")
	charge := s.do(client.NewDebit("ann", 4000))
	var failing atomic.Bool
	s.failCalls(func(method string) error {
		if failing.Load() && strings.HasSuffix(method, "/Preview") {
			return outcome.NotFound("the member cannot preview") // the client does not retry this
		}
		return nil
	})
	s.signInAs("eve")
	review := s.review("ann", charge, "10")
	s.do(client.NewReversePart(charge, 1000))
	failing.Store(true)
	offered := s.send("refund", fieldsOf(review), 503, "Try again")
	failing.Store(false)
	s.send("refund", fieldsOf(offered), 409, "somebody has refunded a part")
}

// A damaged address is not the cluster's fault, and reloading would not help.
func TestDamagedAddresses(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.signInAs("eve")
	for _, path := range []string{"?q=M%FCller", "freeze?account=%ff", "?q=ann&until=-5", "release?account=ann&hold=", "freeze?account="} {
		s.see(400, "GET", "/console/"+path, "This address is not valid")
	}
}
