package ledger

import "testing"

// A customer spends a first plan's 100, upgrades to 200 for 50.00, spends the rest, and downgrades
// to 50 for 10.00. Version 10 changes the price only if the first plan was free.
func TestOnlyAFreePlanIsLeftOutOfTheRateOfExcess(t *testing.T) {
	for first, want := range map[money][2]int64{{}: {3666, 5000}, {1000, "USD"}: {3666, 3666}} {
		b := bill{credit: total{whole: 50}, uses: []use{{100, 100, first}, {200, 200, money{5000, "USD"}}}}
		b.costIn("USD").whole = 1000
		released := b.owed("USD")
		b.skipsFreeExcess = true
		if got := [2]int64{released, b.owed("USD")}; got != want {
			t.Errorf("after a plan for %d, versions 9 and 10 charge %v, want %v", first.amount, got, want)
		}
	}
}
