package main

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
)

func TestACostIsBookedWhileAnotherJobHoldsTheMoney(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 10.00", "hold create ann 1.00 --id small", "hold create ann 9.00 --id large")
	s.says("charge ann 3.00 --hold small -o json", `"amount": "3.00"`, `"uncharged": "0.00"`, `"available": "-2.00"`)
	s.do("hold void large")
	s.says("account get ann -o json", `"posted": "7.00"`, "not debt_limit")
}

func TestWorkThatWasHeldBeforeAFreezeIsPaid(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 10.00", "hold create ann 5.00 --id job")
	s.do("account freeze ann")
	s.says("hold capture job", "is frozen")
	s.do("charge ann 4.00 --hold job")
	s.says("account get ann -o json", `"posted": "6.00"`)
}

func TestOneCommandLiftsTheLimitOfALedger(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("ledger set usd --debt-limit 0")
	s.says("ledger list -o json", `"debt_limit": "0.00"`)
	s.says("charge ann 3.00", "3.00 stays uncharged", "--no-debt-limit")
	s.do("ledger set usd --no-debt-limit")
	s.says("charge ann 3.00", "-3.00", "not stays uncharged")
	s.says("watch --after 0 --to-newest --kind limits_set", "ledger usd has new limits, no debt limit")
}

func TestDebtLimitsAreStatedAndRemoved(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.says("ledger set usd", "nothing to set")
	s.says("ledger set usd --debt-limit 1 --no-debt-limit", "cannot be used together")
	s.says("ledger set usd --debt-limit -1", "0 or above")
	s.says("ledger set eur --no-debt-limit", `no ledger "eur"`)
	s.says("ledger set usd --debt-limit 5.00 --dry-run", "would apply")
	s.says("ledger list -o json", "not debt_limit")

	s.do("ledger set usd --debt-limit 5.00", "account create cy --ledger usd --debt-limit 0")
	s.says("account get ann -o json", `"debt_limit": "5.00"`, "not own_debt_limit")
	s.says("account get cy -o json", `"debt_limit": "0.00"`, `"own_debt_limit": true`)
	s.says("account create cy --ledger usd", "with other limits")
	s.says("account set cy --no-debt-limit", "debt limit 0.00 → 5.00 of its ledger")
	s.says("charge cy 6.00", "1.00 stays uncharged")
	s.do("account set cy --debt-limit 1.00")
}

func TestOneWrongChargeDoesNotEmptyACard(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 10.00", "topup policy ann --below 5.00 --charge 20.00", "charge ann 5000.00 --id wrong")
	s.says("topup policy ann", "owes more than three top-ups would pay")
	s.says("account activity ann", "the debt exceeds three top-ups")
	s.do("refund wrong 4950.00 --id part")
	s.says("topup list", "not 20.00")
	s.says("debit ann 1.00", "insufficient funds")
	s.says("topup list", "20.00")
	s.says("charge bob 90000000000000000.00", "could use up the 64 bits", "Check the cost")
}

func TestASubaccountShowsTheDebtLimitThatBindsIt(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("account create team --parent ann", "account create key --parent team")
	s.says("account get key -o json", "not debt_limit")
	s.do("account set ann --debt-limit 5.25")
	s.says("account get key -o json", `"debt_limit": "5.25"`, "not own_debt_limit")
	if got := s.run("export", "accounts", "-").out; strings.Count(got, "5.25") != 3 {
		t.Errorf("the export lacks the limit of an account:\n%s", got)
	}
}
