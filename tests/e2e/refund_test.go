package e2e

import (
	"net/http"
	"testing"
)

func TestRefundsByID(t *testing.T) {
	e := startEditor(t)
	do := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			e.says(line, "applied")
		}
	}
	refunds := func(line, amount string) {
		t.Helper()
		e.says("refund "+line+" -o json", `"amount": "`+amount+`"`)
	}
	do("credit ann 1000 --id paid", "hold create ann 1 --id call", "hold capture call 60 --overrun")
	e.says("reverse 5 --ledger usd", "59.00 of that overrun is not refunded yet")
	refunds("call", "59.00")
	e.says("refund call", "nothing is left")

	// One refund spans both entries, or does nothing.
	do("hold create ann 10 --id ride", "hold capture ride 14 --overrun --id ride-end")
	refunds("ride 1", "1.00")
	e.says("refund ride-end 13.01", "asked 13.01, left 13.00")
	do("account set ann --ceiling 992")
	e.says("refund ride", "asked 13.00, room below the ceiling 5.00")
	do("account set ann --ceiling 5000")
	refunds("ride-end 12 --id back", "12.00")
	e.says("operation get back", "12.00 in all")
	if answer := e.request(http.MethodPost, "/refunds", `{"charge": "ride"}`); answer["amount"] != "1.00" || answer["available"] != "1000.00" {
		t.Errorf("HTTP answers %v", answer)
	}

	do("hold create ann 5 --id open", "hold create ann 5 --in-parts --id parts", "hold capture parts 2 --id part",
		"debit ann 1 --id own/part1", "hold create ann 3 --id old", "hold capture old 8 --overrun")
	for _, id := range []string{"paid", "open", "back", "own"} {
		e.says("refund "+id, "has no charge with the id")
	}
	e.says("refund paid", "To take the credit back: ballast reverse")
	e.says("refund open", "Once the charge is booked")
	e.says("refund none", "nothing was charged under the id")
	e.says("refund parts", "give the id of one capture")
	e.says("refund part 0", "positive")

	// A library books a charge after its hold has expired.
	e.command("clock", "advance", "30d")
	do("debit ann 7 --overrun --id open/late")
	e.says("debit ann 6 --overrun --id job/part1", "cannot end in /part1")
	refunds("ride-end 12 --id back", "12.00")
	for line, amount := range map[string]string{"old": "8.00", "open": "7.00", "part": "2.00"} {
		refunds(line, amount)
	}
	e.says("balance ann", "999.00")
	refunds("3 9 --ledger usd", "9.00") // with a ledger, it takes the number of an entry
}
