package main

import (
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/server/node/testmember"
)

func TestTheRaiseAsksAboutDebtLimitsAndListsAccounts(t *testing.T) {
	host := testmember.Host()
	c := testmember.StartAt(t, format.Version13, host, nil)
	s := &session{t: t, endpoint: testaddr.Of(host, 7401)}
	s.do("ledger create old --asset USD --scale 2 --debt-limit 0", "ledger create trials --asset USD --scale 2 --debt-limit 0",
		"ledger create capped --asset USD --scale 2 --debt-limit 5.00", "ledger create open --asset USD --scale 2",
		"account create ann --ledger old", "account create tim --ledger trials", "account create busy --ledger open",
		"account create debtor --ledger open --debt-limit 7.00", "account create strict --ledger open --debt-limit 0",
		"account create gone --ledger open --debt-limit 1.00", "account close gone", "topup policy ann --below 1.00 --charge 5.00")
	unlimited := client.NewSetTopUpPolicy("busy", client.TopUpPolicy{Threshold: 100, Amount: 500})
	unlimited.Restored = true // it gets no default count, like a policy from before version 13
	_, err := c.Submit(t.Context(), unlimited)
	testcheck.Must(t, err)
	s.says("topup policy busy -o json", "not count_cap")

	s.says("cluster raise-version", "nothing was raised", "a balance: old, trials.", "ballast ledger set old --no-debt-limit")
	s.says("cluster raise-version 14 --keep-debt-limit trials", "nothing was raised", "a balance: old.", "--keep-debt-limit old")
	s.says("cluster raise-version 13", "not nothing was raised")
	s.do("ledger set old --no-debt-limit")
	s.says("cluster raise-version --keep-debt-limit trials", "14",
		"--no-debt-limit\n  debtor\n  strict\nThe top-up policies", "10 top-ups in 24 hours", "N/TIME\n  busy\n", "not   ann\n")
	s.says("cluster raise-version", "not nothing was raised", "not debtor")

	s.says("charge ann 3.00 -o json", `"uncharged": "0.00"`)
	s.says("charge tim 3.00 -o json", `"uncharged": "3.00"`)
	s.says("topup policy busy -o json", `"count_cap": 10`, `"counted": 1`)
}
