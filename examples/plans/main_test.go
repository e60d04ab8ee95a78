package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// product is the service on a cluster whose clock stands still until the test moves it.
type product struct {
	t       *testing.T
	money   *client.Client
	service http.Handler
}

func start(t *testing.T) *product {
	cluster := testcluster.Start(t, testcluster.Options{Members: 1, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	money, err := client.New(cluster.Endpoints(), client.WithTimeout(time.Minute))
	must(t, err)
	t.Cleanup(func() { money.Close() })
	_, err = money.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	return &product{t, money, routes(billing{money})}
}

func (p *product) want(status int, method, path, body string) *httptest.ResponseRecorder {
	p.t.Helper()
	r, w := httptest.NewRequestWithContext(p.t.Context(), method, "/customers/alice"+path, strings.NewReader(body)), httptest.NewRecorder()
	if p.service.ServeHTTP(w, r); w.Code != status {
		p.t.Fatalf("%s %s: %d %s, want %d", method, path, w.Code, w.Body, status)
	}
	return w
}

func (p *product) put(path string) {
	p.t.Helper()
	p.want(http.StatusOK, "PUT", path, "")
}

func (p *product) count(status int, key string, words int) *httptest.ResponseRecorder {
	p.t.Helper()
	return p.want(status, "POST", "/keys/"+key+"/count", strings.Repeat("word ", words))
}

func (p *product) has(want string) {
	p.t.Helper()
	var pots []pot
	must(p.t, json.Unmarshal(p.want(http.StatusOK, "GET", "", "").Body.Bytes(), &pots))
	var got []string
	for _, pot := range pots {
		got = append(got, fmt.Sprintf("%s %d until %s", pot.Kind, pot.Cents, pot.Ends.Format(time.DateOnly)))
	}
	if strings.Join(got, ", ") != want {
		p.t.Fatalf("alice has %q, want %s", got, want)
	}
}

func (p *product) wait(d time.Duration) {
	p.t.Helper()
	_, err := p.money.AdvanceClock(p.t.Context(), d)
	must(p.t, err)
}

func TestAYearOfACustomer(t *testing.T) {
	slow.Test(t)
	p := start(t)
	p.put("")
	p.put("/keys/ci?timezone=Asia/Tokyo")
	p.put("/keys/web")
	p.count(http.StatusOK, "ci", 30)
	p.count(http.StatusOK, "ci", 0)
	p.count(http.StatusOK, "ci", 170) // above the estimate
	p.has("trial 300 until 2027-01-15")

	// The trial ends, and signing up again brings no new one.
	p.wait(14 * day)
	p.put("")
	p.has("")
	p.count(http.StatusPaymentRequired, "ci", 10)

	for range 2 { // webhooks arrive twice
		p.put("/plan")
		p.put("/packs/payment-1")
	}
	p.has("plan 2000 until 2027-02-15, pack 5000 until 2028-01-15")

	// One key uses up its day, which ends at midnight in Tokyo. The other key goes on.
	p.count(http.StatusOK, "ci", 500)
	p.count(http.StatusOK, "ci", 500)
	if at := p.count(http.StatusTooManyRequests, "ci", 1).Header().Get("Retry-After"); at != "Fri, 15 Jan 2027 15:00:00 GMT" {
		t.Errorf("Retry-After is %q", at)
	}
	p.count(http.StatusOK, "web", 500)
	p.wait(15 * time.Hour)
	p.count(http.StatusOK, "ci", 400)
	p.count(http.StatusOK, "ci", 400)
	p.has("pack 4700 until 2028-01-15")

	p.wait(31 * day)
	p.has("plan 2000 until 2027-03-15, pack 4700 until 2028-01-15")
	p.want(http.StatusOK, "DELETE", "/plan", "")
	p.wait(28 * day)
	p.has("pack 4700 until 2028-01-15")
	p.wait(365 * day)
	p.has("")

	expired, err := p.money.Account(t.Context(), "@usd/expired")
	if must(t, err); expired.GetPosted() != 300+2000+4700 {
		t.Errorf("%d cents have expired", expired.GetPosted())
	}
}

// Delivered work is booked beyond the customer's last money, and the next pack pays for it.
func TestTheLastRequestIsPaidLater(t *testing.T) {
	p := start(t)
	p.put("")
	p.put("/keys/ci")
	p.count(http.StatusOK, "ci", 440)
	p.count(http.StatusOK, "ci", 160)
	p.count(http.StatusPaymentRequired, "ci", 1)
	p.put("/packs/payment-1")
	p.has("pack 4900 until 2028-01-01")
}

func TestASuspendedKeyIsRefused(t *testing.T) {
	p := start(t)
	p.put("")
	p.put("/keys/ci")
	_, err := p.money.SetFrozen(t.Context(), "alice/ci", client.Suspended)
	must(t, err)
	p.count(http.StatusConflict, "ci", 1)
}

func TestOverlappingRequestsWithOneKeyAreAllCharged(t *testing.T) {
	p := start(t)
	p.put("")
	p.put("/keys/ci")
	var requests sync.WaitGroup
	var bodies []*io.PipeWriter
	for range 3 {
		body, sender := io.Pipe()
		r := httptest.NewRequestWithContext(t.Context(), "POST", "/customers/alice/keys/ci/count", body)
		r.Header.Set("Idempotency-Key", "1")
		requests.Go(func() {
			defer body.Close()
			p.service.ServeHTTP(httptest.NewRecorder(), r)
		})
		_, err := io.WriteString(sender, "two words") // returns once the work has begun
		must(t, err)
		bodies = append(bodies, sender)
	}
	for _, body := range bodies {
		body.Close()
	}
	requests.Wait()
	p.has("trial 494 until 2027-01-15")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
