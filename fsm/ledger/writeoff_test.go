package ledger

import (
	"fmt"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A shop may write off each small overrun. One refund can then cancel thousands of write-offs, and
// every member does that work at once. It takes less CPU time than making them did, or 70 times as
// much if each cancellation looks at all the others.
func TestCancellingWriteOffsCostsAboutAsMuchAsMakingThem(t *testing.T) {
	const writeOffs = 20_000
	c := newCluster(t, Version14)
	c.want(CodeApplied, Operation{Kind: KindSetLedgerLimits, Ledger: []byte("usd"), Terms: &Terms{NoDebtLimit: true}})
	c.want(CodeApplied, Operation{Kind: KindGrant, Credit: []byte("a"), Amount: writeOffs, Terms: &Terms{Free: true}})
	charge := c.want(CodeApplied, debit("", "a", writeOffs+1000)).Sequence

	began := cpuTime(t)
	var out Output
	for i := range writeOffs {
		ops := []Operation{{Kind: KindCharge, Debit: []byte("a"), Amount: 1}, {Kind: KindWriteOff, Credit: []byte("a")}}
		for n := range ops {
			ops[n].ID, ops[n].Attempt, ops[n].IssuedAt, ops[n].Searched = fmt.Appendf(nil, "%d-%d", i, n), 1, c.now, c.now
		}
		c.index++
		if c.s.Apply(c.index, c.now, ops, &out); out.Results[1].Code != CodeApplied {
			t.Fatalf("write-off %d: %+v", i, out.Results)
		}
	}
	making := cpuTime(t) - began

	began = cpuTime(t)
	c.refund(charge)
	cancelling := cpuTime(t) - began
	t.Logf("making took %v, and cancelling %v", making, cancelling)
	if cancelling > 8*making {
		t.Error("cancelling takes more than 8 times as long")
	}
	c.wantBalance("a", 1000)
}
