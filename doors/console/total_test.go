package console_test

import (
	"testing"

	"github.com/ballastdb/ballast/client"
)

func TestATotalCapNeverResets(t *testing.T) {
	s := open(t)
	s.customer("ann")
	s.do(client.NewSetCaps("ann", client.Caps{Calendar: []client.CalendarCap{{Period: client.Total, Limit: 300, AlertPercent: 25}}}))
	s.do(client.NewDebit("ann", 100))
	s.do(client.NewAddExtra("ann", client.Extra{Period: client.Total, Amount: 100}))
	s.signInAs("eve")
	s.read("?q=ann", "3.00 in total", "1.00 used", "never resets", "with 1.00 extra", "!until then", "!resets in", "!frees up", "!2262")
}
