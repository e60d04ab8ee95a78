package ledger

import (
	"fmt"
	"slices"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A count takes several steps, and leaves out the system accounts.
func TestLargestLedgers(t *testing.T) {
	c := newCluster(t, Version4) // with two accounts
	for i := range 10 {
		c.open(fmt.Sprint("customer-", i), 0)
	}
	var count AccountCount
	steps := 1
	for !c.s.CountAccounts(&count, 5) {
		steps++
	}
	if got := c.s.LargestLedgers(&count, 5); steps < 3 || !slices.Equal(got, []Size{{"usd", 12}}) {
		t.Errorf("%d steps have counted %v", steps, got)
	}
}
