package main

import (
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
)

func TestAWrittenOffDebtDoesNotComeBackAsCredit(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	const allTime = " --from 2001-01-01 --until 2099-01-01"
	s.do("credit bob 10.00", "charge bob 25.00 --id job-1 --reference run-1")
	s.says("report --revenue -o json"+allTime, `"earned": "10.00"`, `"closing_unpaid": "15.00"`, `"closing_receivable": "0.00"`)
	s.says("report --journal"+allTime, "assets:delivered and unpaid:face value,15.00,")
	s.says("write-off bob 15.01", "owes 15.00")
	s.says("write-off bob --all --dry-run", "would apply", "15.00")
	s.do("account freeze bob")
	for range 2 {
		s.says("write-off bob --all --id lost -o json", `"amount": "15.00"`, `"available": "0.00"`)
	}
	s.do("account unfreeze bob")
	s.says("write-off bob --all", "owes 0.00")
	s.says("chargeback lost", "not applied")

	s.says("report"+allTime, "WRITTEN OFF", "+ written off")
	s.says("report -o json"+allTime, `"written_off":"15.00"`)
	s.says("report --revenue -o json"+allTime, `"sold": "10.00"`, `"earned": "10.00"`, `"written_off": "15.00"`, `"bad_debt": "0.00"`)
	s.says("report --journal"+allTime, "not bad debt", "not unpaid")
	s.says("account history bob -o json", `"write_off"`, `not "gift"`)
	s.says("account activity bob", "write-off")
	s.says("statement bob", "write_off")
	s.says("watch --after 0 --to-newest -o json", `"write_off":true`, `"unpaid":"-15.00"`)

	s.says("refund --of-reference run-1 --account bob --id ticket-1", "15.00 cancels a write-off")
	s.says("account get bob -o json", `"available": "10.00"`)
	s.says("account activity bob", "write-off cancelled")
	s.says("report --revenue -o json"+allTime, `"earned": "0.00"`, `"written_off": "0.00"`, `"closing": "10.00"`)
}

func TestAnOverdraftIsWrittenOffAsBadDebt(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	const allTime = " --from 2001-01-01 --until 2099-01-01"
	s.do("account set ann --floor -50.00", "debit ann 20.00 --id job", "write-off ann 15.00")
	s.says("report --journal"+allTime, "revenue:earned,,20.00", "assets:receivable,20.00,",
		"expenses:bad debt,15.00,", "assets:receivable,,15.00")
	s.says("refund job 8.00", "3.00 cancels a write-off")
	s.do("credit ann 12.00")
	s.says("reverse 6 --ledger usd -o json", `"amount": "12.00"`, `"posted": "0.00"`)
	s.says("report --journal"+allTime, "revenue:earned,,12.00", "not bad debt")
}

func TestAWriteOffWaitsForTheRaise(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("charge ann 5.00")
	s.says("write-off ann --all", "version 14")
	s.says("account get ann -o json", `"posted": "-5.00"`)
}
