package e2e

import (
	"reflect"
	"strings"
	"testing"
)

// Each command is previewed and then run. The preview writes nothing, and answers like the command.
func TestADryRunAnswersLikeTheRealCommand(t *testing.T) {
	e := startEditor(t)
	history := func() string { return e.exits(0, "watch --after 0 --to-newest") }
	for _, line := range []string{
		"ledger create eur --asset EUR --scale 2", "account create bob --ledger usd --label plan=pro",
		"account create key --parent bob --id key",
		"credit ann 100.00", "debit ann 3.00", "debit ann 1.00 --partial --id partial", "transfer ann bob 5.00", "take ann 1.00",
		"hold create ann 9.00", "hold extend hold-create --for 1h", "hold capture hold-create 2.00", "refund hold-create 1.00",
		"hold create bob 1.00 --id other", "hold void other", "payout ann 1.00",
		"grant create ann 10.00 --price 8.00 --expires 30d", "grant extend grant-create --expires 60d", "grant revoke grant-create 5.00",
		"allowance set ann 20.00 --every month --price 15.00", "allowance set ann 50.00 --price 30.00 --prorate --id upgrade",
		"allowance set ann --off --id end", "account set ann --floor -5.00", "account cap ann 50.00/day", "account low ann 1.00",
		"account cap ann --extra 5.00/day --id extra", "account freeze bob", "account unfreeze bob", "account label bob plan=free",
		"topup policy bob --below 1.00 --charge 5.00", "account close key", "reverse 7 --ledger usd",
	} {
		if !strings.Contains(line, "--id") {
			line += " --id " + strings.Join(strings.Fields(line)[:2], "-")
		}
		before := e.json("balance ann")["version"]
		e.exits(0, line+" --dry-run", "This is a preview", "would apply")
		preview := e.json(line + " --dry-run")
		if preview["preview"] != true || preview["sequence"] != nil || e.json("balance ann")["version"] != before {
			t.Errorf("%s: the preview is %v", line, preview)
		}
		answer := e.json(line)
		for _, field := range []string{"preview", "top_ups", "sequence", "issued_at"} {
			delete(preview, field)
			delete(answer, field)
		}
		if !reflect.DeepEqual(preview, answer) {
			t.Errorf("%s:\npreview %v\nanswer  %v", line, preview, answer)
		}
	}

	before := history()
	e.exits(0, "debit ann 3.00 --id debit-ann --dry-run", "applied before")
	e.exits(1, "debit ann 4.00 --id debit-ann --dry-run", "used before")
	e.exits(0, "chargeback grant-create 2.00 --dry-run", "Charged back: 2.00")
	e.exits(0, "allowance set bob 5.00 --every month --dry-run", "granted 5.00")
	if out := e.exits(1, "debit bob 500.00 --id big --dry-run", "insufficient funds"); strings.Contains(out, "--retry-refused") {
		t.Errorf("a preview does not use up its id:\n%s", out)
	}
	e.exits(1, "operation get big", "not known")
	e.exits(0, "debit bob 4.50 --dry-run", `The card of "bob" would be charged`, "top-up of 5.00")
	e.has(e.json("debit bob 4.50 --dry-run"), "top_ups.0.amount", "5.00")
	signUp := e.fileWith(`{"create_account": {"account": "cat", "ledger": "usd"}}`,
		`{"set_allowance": {"account": "cat", "amount": 2000, "every": "month", "price": 1500}}`,
		`{"debit": {"account": "bob", "amount": 450}}`)
	e.exits(0, "apply --dry-run "+signUp, "would apply", "Line 2: granted 20.00, charge 15.00", "card")
	e.exits(1, "apply --dry-run "+e.fileWith(`{"debit": {"account": "bob", "amount": 99999}}`), "line 1", "would take effect")
	if after := history(); after != before {
		t.Errorf("previews have written entries:\n%s", strings.TrimPrefix(after, before))
	}
	e.exits(0, "apply "+signUp, "Line 2: granted 20.00, charge 15.00")
}
