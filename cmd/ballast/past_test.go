package main

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestAPastPaymentIsRepeatedRefundedAndDisputed(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account create cy --ledger usd", "credit cy 30.00 --opening-balance", "topup policy cy --below 10.00 --charge 50.00")
	s.says("credit cy 50.00 --already-booked", "needs --id")
	s.do("credit cy 50.00 --already-booked --id pay-1", "credit cy 50.00 --id pay-1 --reference evt_1")
	s.says("balance cy", "30.00")
	s.says("credit cy 51.00 --id pay-1", "past payment of 50.00 to account cy")
	s.says("account activity cy", "past payment", "of 50.00")
	s.says("refund pay-1", "ballast reverse")

	s.says("chargeback pay-1 --id dispute-1", "-20.00", "paused")
	s.says("chargeback pay-1 0.01", "exceeds")
	s.says("debit cy 1.00", "insufficient")
	s.says("topup list", "not cy")
	s.says("report cy --from 2020-01-01 --revenue -o json", `"sold": "0.00"`, `"charged_back": "50.00"`)

	s.do("account create di --ledger usd", "credit di 30.00 --opening-balance")
	sequence := s.sequenceOf("credit di 20.00 --already-booked --id pay-2")
	s.says("reverse "+sequence+" 15.00 --ledger usd --made-by pay-2", "15.00")
	s.says("reverse "+sequence+" 6.00 --ledger usd --in-parts", "exceeds")
	s.says("chargeback pay-2", "5.00", "10.00")
}

// sequenceOf runs a command, and returns the number of its entry.
func (s *session) sequenceOf(command string) string {
	s.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(s.must(strings.Fields(command + " -o csv")...))).ReadAll()
	testcheck.Must(s.t, err)
	return rows[1][slices.Index(rows[0], "sequence")]
}

func TestPastPaymentsFromAFile(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account create cy --ledger usd", "credit cy 30.00 --opening-balance")
	file := filepath.Join(t.TempDir(), "payments.csv")
	testcheck.Must(t, os.WriteFile(file, []byte("id,account,amount\npay-1,cy,50.00\npay-2,cy,12.50\n"), 0o600))
	command := "import " + file + " --ledger usd --already-booked"
	s.says(command+" --signed", "--kind-is credit")
	s.says(command+" --kind-is credit --id-from-row", "its own id")
	s.says(command+" --kind-is credit --dry-run", "past payments, which move nothing", "not 92.50")
	s.do(command+" --kind-is credit", command+" --kind-is credit", "credit cy 12.50 --id pay-2")
	s.says("balance cy", "30.00")
	s.says("chargeback pay-1", "-20.00")
}

func TestCapsStartPartUsed(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("account create cy --ledger usd", "credit cy 500.00", "account cap cy 100.00/month", "debit cy 5.00 --id early")
	s.do("account cap cy 100.00/month --already-used 70.00", "account cap cy 90.00/30d --already-used 65.00",
		"account cap cy 8.00/total 9.00/24h --only 7 --already-used 6.00")
	s.says("account budget cy", "can spend 25.00", "70.00", "65.00")
	s.says("account budget cy --code 7", "can spend 2.00")
	s.do("refund early", "account cap cy 99.00/30d") // neither gives room in a count
	s.says("account budget cy", "can spend 30.00", "34.00")
	s.says("debit cy 30.01", "100.00/month")
	s.says("export entries -", `""already_used"":""7000""`, `""already_used"":""6500""`)
	s.says("account cap cy 10.00/day --already-used -1", "at least 0")
	s.says("account cap cy --off --already-used 1", "--already-used")
}

func TestThePastWaitsForTheRaise(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.says("credit ann 5.00 --already-booked --id pay-1", "version 14")
	s.says("account cap ann 10.00/day --already-used 4.00", "version 14")
}
