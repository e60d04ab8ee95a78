package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheChargeCommand(t *testing.T) {
	e := startEditor(t)
	do := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			e.command(strings.Fields(line)...)
		}
	}
	do("ledger set usd --debt-limit 0", "credit ann 10", "account create bob --ledger usd", "hold create ann 8 --id job")
	e.says("charge bob 1 --hold job", "was not made by account")
	e.says("charge bob 1 --hold job", "nothing was done. Charge the account")
	e.says("hold create ann 8 --id job -o json", `"state": "open"`)
	e.says("charge ann 1 --hold=", "--hold is empty")
	e.says("charge ann 11 --hold job --dry-run", "AMOUNT UNCHARGED POSTED AVAILABLE would apply ann 10.00 1.00 0.00 0.00")
	e.says("balance ann", "ann 2.00 10.00 8.00")
	do("charge ann 11 --hold job") // an uncharged amount is no failure
	e.says("charge ann 11 --hold job", "1.00 stays uncharged: the balance and the debt limit cover only 10.00 of 11.00")
	e.says("charge ann 11 --hold job", "The rest is never charged")
	e.says("charge ann 11 --hold job --id mine", "always has the id job/charge")
	e.says("charge ann 11 --hold job -o json", `"uncharged": "1.00", "uncharged_units": "100"`)
	e.says("charge ann 12 --hold job", "used before for another operation: charge of 11.00 to ann (1.00 uncharged)")
	do("hold create ann 8 --id job") // the repeat of an ended hold succeeds
	e.says("hold create ann 8 --id job", "Nothing is held any more: the hold's state is captured")
	e.says("hold create ann 8 --id job -o json", `"state": "captured"`)
	e.says("operation get job/charge", "cover only 10.00 of 11.00")
	e.says("find job", "UNCHARGED")
	e.says("charge ann 2 --id broke -o json", `"amount": "0.00"`)
	do("refund job", "hold create ann 1 --id free", "charge ann 0 --hold free")
	e.says("charge ann 0", "applied ann 0.00 0.00 10.00 10.00")
	e.says("balance ann", "ann 10.00 10.00 0.00")

	// A block of a phone call is charged after its hold has expired, and is refunded.
	do("hold create ann 0.50 --for 10m --id call-7-2", "clock advance 20m")
	e.says("hold capture call-7-2", `use ballast charge with --hold "call-7-2"`)
	e.says("charge ann 0.50 --hold call-7-2 --reference call-7 -o json", `"uncharged": "0.00"`)
	e.says("refund call-7-2 -o json", `"amount": "0.50"`)

	do("account freeze ann")
	e.says("charge ann 4 --hold cold", `pays only for work that it has held, and no hold "cold" is known`)
	e.says("account activity ann", "REFUSED charge: account frozen")
	do("account unfreeze ann", "charge ann 4 --hold cold --retry-refused", "charge ann 4 --hold cold --retry-refused")
	e.says("balance ann", "ann 6.00 6.00 0.00")

	group := filepath.Join(t.TempDir(), "group.ndjson")
	must(t, os.WriteFile(group, []byte(`{"credit": {"account": "bob", "amount": 100}}
		{"charge": {"account": "bob", "amount": 300, "hold": "lost"}}`), 0o600))
	e.says("apply "+group+" --dry-run", "lost/charge would apply")
	e.says("apply "+group+" --dry-run", "Line 2: 2.00 stays uncharged")
	e.says("apply "+group+" -o json", `"uncharged": "2.00"`)
}

func TestWarningsAboutHolds(t *testing.T) {
	e := startEditor(t)
	e.commands("credit ann 10", "hold create ann 1 --id call-1")
	e.says("charge ann 0.50 --hold cal-1 --dry-run", `no hold "cal-1" is known`)
	e.says("charge ann 0.50 --hold cal-1", "before you charge the right hold: ballast refund cal-1")
	e.commands("refund cal-1", "hold void call-1")
	for _, line := range []string{"charge ann 0.50 --hold call-1", "account freeze ann"} {
		if out, err := e.run(strings.Fields(line)...); err != nil || strings.Contains(out, "hold") {
			t.Errorf("ballast %s: %v\n%s", line, err, out)
		}
	}
	e.says("balance ann", "ann 9.50 9.50 0.00")
}
