package importtest

import (
	"strings"
	"testing"
)

// TestABillIsExplained asks what a month and a machine have cost, and who is in debt.
func TestABillIsExplained(t *testing.T) {
	t.Parallel()
	dev := startDev(t, oneNode, "--clock", "2027-03-01")
	for _, command := range []string{
		"ledger create usd --asset USD --scale 2", "account create ann --ledger usd --debt-limit 1000.00",
		"grant create ann 500.00 --free --only 1",
		"charge ann 2.19 --code 1 --reference machine-1 --id step-1", "clock advance --to 2027-03-20",
		"charge ann 2.19 --code 1 --reference machine-1 --event-time 2027-03-18",
		"charge ann 2.19 --code 1 --reference machine-1 --event-time 2027-03-19",
		"charge ann 41.10 --code 2", "clock advance --to 2027-04-10", "refund step-1 0.19 --reference sorry",
	} {
		dev.says(t, 0, command)
	}
	dev.says(t, 0, "find machine-1", "Total for ann: 3 charges of 6.57 in all, 0.19 refunded, from 2027-03-01 00:00:00 to 2027-03-20 00:00:00")
	dev.says(t, 0, "find machine-1 -o json", `"totals"`, `"net": "6.38"`)
	dev.says(t, 0, "usage ann --reference machine-1", "3 6.57 0.19 6.38 2027-03-01 00:00:00 2027-03-20 00:00:00")
	dev.says(t, 0, "usage ann --reference machine-1 --month 2027-04", "machine-1 0 0.00 0.19 -0.19")
	dev.says(t, 0, "usage ann --reference machine-1 --day 2027-03-18 --by event-time", "1 2.19 0.00 2.19 2027-03-18 00:00:00")
	dev.says(t, 0, "usage ann --per reference --month 2027-03", "(none) 1 41.10", "machine-1 3 6.57 0.00 6.57")
	dev.says(t, 0, "usage ann --per reference -o csv", "reference,charges,used,refunded,net,first,last ,1,41.10,")
	dev.says(t, 2, "usage ann --per reference,day", "--per reference alone")
	dev.says(t, 1, "usage bob --reference machine-1", "bob")

	if shown := dev.says(t, 0, "account activity ann", "event time 2027-03-18 00:00:00"); strings.Contains(shown, "DUPLICATE") {
		t.Errorf("charges for two event times are marked: %s", shown)
	}

	dev.says(t, 0, "report --month 2027-03", "customers owe 41.10")
	dev.says(t, 0, "report --month 2027-04 -o csv", "closing_owed,opening_balances,uncharged,opening_debt,closing_debt",
		"0.00,0.00,0.00,41.10,41.10")
	dev.says(t, 0, "account list --status in-debt -o json", `"id": "ann"`, `"debt": "41.10"`)
}
