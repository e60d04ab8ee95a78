package main

import (
	"testing"

	"github.com/ballastdb/ballast/fsm"
)

func TestErrorsGiveAmountsAsDecimals(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	for _, terms := range []string{"--charge 900 --sum 700/30d", "--charge 900 --round-to 700", "--up-to 700 --below 900"} {
		s.says("topup policy ann --below 200 "+terms, "700", "900", "not 70000", "not 90000", "not applied")
	}
}

func TestAdviceAfterARefundWarnsOfASale(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("credit ann 5.00", "debit ann 1.00 --id job", "refund job")
	for _, again := range []string{"refund job", "reverse 5 --ledger usd --in-parts"} {
		s.says(again, "ballast grant create", "--free", "counts as a sale")
	}
}
