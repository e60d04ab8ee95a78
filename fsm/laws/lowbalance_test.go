package laws

import (
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// crossing has the kinds that take an account across its threshold.
var crossing = []format.Kind{
	format.KindSetLowBalance, format.KindSetLowBalance, format.KindCredit, format.KindDebit, format.KindDebit, format.KindTransfer,
	format.KindHold, format.KindHold, format.KindVoid, format.KindCapture, format.KindReverse, format.KindRefund, format.KindGrant,
	format.KindSetAllowance, format.KindSetLimits, format.KindSetTopUp, format.KindSettleTopUp,
}

func TestEntriesSayWhetherABalanceIsLowInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 8, version: format.Version8, raises: true, only: crossing}, histories/3, map[string]bool{})

	const count = 2 * histories
	causes, all := map[format.EntryKind]int{}, 0
	for n := range uint64(count) {
		h, p := generate(history{law: 8, version: newest, only: crossing}, *seed, n)
		if found := p.finish(); len(found) > 0 {
			t.Fatalf("history %d of seed %d breaks %s", n, *seed, tell(h, found[0].Rule))
		}
		for _, e := range p.first.entries {
			if e.Kind == format.EntryBalanceRecovered {
				causes[p.first.entries[e.PrevCredit-1].Kind]++
				all++
			}
		}
	}
	t.Logf("%d recoveries in %d histories, by the kind of the entry before: %v", all, count, causes)
	for _, kind := range []format.EntryKind{
		format.EntryCredit, format.EntryHoldVoided, format.EntryHoldExpired, format.EntryReversal, format.EntryAllowanceGranted,
		format.EntryLowBalanceSet, format.EntryTopUpSucceeded, format.EntryLimitsSet,
	} {
		if causes[kind] == 0 {
			t.Errorf("no entry of kind %d has ended a low balance", kind)
		}
	}
}
