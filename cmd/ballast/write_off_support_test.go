package main

import (
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

func TestSupportSeesAWriteOffUnderItsName(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("charge bob 25.00")
	s.says("write-off bob 25.01", "Write off a smaller amount", "not run the command again")
	s.says("account activity bob", "REFUSED write-off")
	s.says("write-off bob --all --id lost", "not can still spend")
	s.says("write-off bob --all", "owes 0.00", "not smaller amount")
	s.says("find lost", "write_off", "not credit")
	s.says("find lost -o json", `"kind": "credit"`, `"write_off": true`)
	s.says("operation get lost", "write_off", "not credit")
	s.says("refund lost", "belongs to a write-off")
	s.says("statement bob --kind write_off", "give --kind credit")
	s.do("reverse 5 5.00 --ledger usd")
	s.says("reverse 5 5.00 --ledger usd", "--in-parts to reverse")
	s.says("statement bob", "write_off_undone")
}

func TestAWriteOffSaysWhatCanStillBeSpent(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account set ann --floor -50.00", "charge ann 70.00")
	s.says("write-off ann 20.00", "not can still spend")
	s.says("write-off ann --all --dry-run", "ann can still spend 50.00")
	s.says("write-off ann 30.00", "ann can still spend 30.00", "ballast account suspend ann")
	s.do("account suspend ann")
	s.says("write-off ann --all", "not can still spend")
}

func TestALatePaymentIsEarnedAndLeavesGrantsAlone(t *testing.T) {
	for name, c := range map[string]struct{ floor, grant string }{
		"free credit":  {"0", "grant create bob 50.00 --free --expires 30d"},
		"a plan":       {"0", "allowance set bob 50.00 --every year --price 20.00"},
		"an overdraft": {"-50.00", "grant create bob 50.00 --free --expires 30d"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startAtVersion(t, fsm.SupportedVersion)
			s.do("account set bob --floor "+c.floor, "charge bob 40.00 --id job")
			s.says("write-off bob --all -o json", `"sequence": 6`)
			s.do(c.grant, "credit bob 15.00", "reverse 6 15.00 --ledger usd", "credit bob 25.00", "reverse 6 25.00 --in-parts --ledger usd")
			s.says("report bob --revenue -o json --from 2001-01-01 --until 2099-01-01", `"earned": "40.00"`, `"bad_debt": "0.00"`)
			s.says("payout bob 0.01", "refused")
			s.do("refund job")
			s.says("payout bob --all -o json", `"amount": "40.00"`, `"posted": "50.00"`)
		})
	}
}

func TestTheJournalNamesADebtThatAGrantHasPaid(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account set ann --floor -50.00", "debit ann 45.10 --opening-balance", "grant create ann 100.00 --price 20.00")
	s.says("report --journal --from 2001-01-01 --until 2099-01-01", "grants spent on transfers or debts,expenses:credit given,36.08,")
}
