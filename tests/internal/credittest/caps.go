package credittest

import (
	"errors"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

// PlayCaps goes on after PlayPlans, for two days, with caps for certain codes, extra room and
// alerts at several levels. It needs cluster version 4.
//
// ida may spend 5.00 a day on images. Her key uses that up, is refused, and gets 2.00 more.
func PlayCaps(t testing.TB, c *client.Client, check func()) {
	t.Helper()
	h := history{t, c, check}
	image, day := []string{"image"}, client.CalendarCap{Period: client.Day, Limit: 500, Alerts: &client.Alerts{50, 100}}
	h.do(
		client.NewCreateAccount("ida", "usd", client.Limits{}), client.NewCreateChildAccount("ida-key", "ida"), client.NewCredit("ida", 5000),
		client.NewSetCaps("ida", client.Caps{
			Calendar: []client.CalendarCap{{Period: client.Month, Limit: 2000, Alerts: &client.Alerts{20, 80}}},
		}),
		client.NewSetCaps("ida", client.Caps{Only: image, Calendar: []client.CalendarCap{day}}),
		client.NewSetCaps("ida-key", client.Caps{Only: []string{"22", "23"}, Calendar: []client.CalendarCap{day}}),
		hold("drawing", "ida-key", 500, client.WithCode(21)), client.NewCaptureHold("drawing", client.Capture{}),
	)
	_, err := c.Debit(t.Context(), "ida-key", 100, client.WithCode(21), client.WithID("one-more"))
	if !errors.Is(err, client.ErrVelocityExceeded) {
		t.Fatalf("a debit beyond the cap: %v", err)
	}
	check()
	h.do(
		client.NewAddExtra("ida", client.Extra{Period: client.Day, Only: image, Amount: 200}),
		client.NewDebit("ida-key", 100, client.WithCode(21)),
		client.NewSetCaps("ida-key", client.Caps{Only: []string{"23", "22"}}),
	)
	h.advanceTo(time.Date(2027, time.June, 22, 0, 0, 0, 0, time.UTC))
}
