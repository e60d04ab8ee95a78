package webhooks

import (
	"net/http"
	"testing"
)

// A service that suspends a customer at low_balance hears when to resume, if it asks for that.
func TestARenewalEndsALowBalance(t *testing.T) {
	b := subscribe(t, 1)
	asked, accepted := b.serveKinds(func(*http.Request, string) {})
	unasked, byDefault := b.serveKinds(func(*http.Request, string) {})
	b.start(b.hooks, "sink", "webhook", "--name=suspend", "--url", asked, "--kind=low_balance,balance_recovered")
	b.start(b.hooks, "sink", "webhook", "--name=mail", "--url", unasked)
	b.awaitSinks(2)
	b.renewAndRunLow("c0")
	b.renewAndRunLow("c0")
	b.until("the events arrive", func() bool { return accepted("low_balance") >= 2 && byDefault("low_balance") >= 2 })
	if accepted("balance_recovered") == 0 || byDefault("balance_recovered") > 0 {
		t.Errorf("%d events were asked for, and %d came by default", accepted("balance_recovered"), byDefault("balance_recovered"))
	}
}
