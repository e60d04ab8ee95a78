package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

func TestAccountHistory(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account create key --parent ann", "grant create ann 50.00 --price 700 --currency JPY", "debit key 1.50 --reference =run-1",
		"hold create ann 9.00", "debit ann 4.00 --reference run-2")

	table := strings.Fields(s.must("account", "history", "ann", "-o", "csv"))
	want := []string{
		",reference,count,amount,price,currency,origin,spender",
		",charge,run-2,1,-4.00,,,,",
		",charge,'=run-1,1,-1.50,,,,key",
		",purchase,,1,50.00,700,JPY,pack,",
	}
	if len(table) != len(want) {
		t.Fatalf("the rows are %q", table)
	}
	for i, end := range want {
		if !strings.HasSuffix(table[i], end) {
			t.Errorf("line %q does not end with %q", table[i], end)
		}
	}
	s.says("account history ann --limit 2", "--limit 0", "not purchase")
	s.says("account history ann --limit 2 -o json", `"more": true`, `"amount_units": "-150"`)
	s.says("account history ann --limit 3 -o json", `"more": false`, `"price_units": "700"`)
	s.says("account history ann --limit 0", "purchase", "not older rows")
	s.says("account history key", "-1.50", "not run-2")
	s.says("account history ann --timezone Mars/Olympus", "Mars/Olympus", "not purchase")
	s.says("account history nobody", `"nobody"`)
}
