package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

const refundRun = "refund --of-reference run-97 --account ann "

func TestARunIsRefundedAsAWhole(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("credit ann 100.00", "credit bob 100.00", "account create key-0 --parent ann", "account create key-1 --parent ann")
	for step := 1; step <= 40; step++ {
		s.do(fmt.Sprintf("hold create key-%d 1.00 --id step-%d --reference run-97", step%2, step),
			fmt.Sprintf("charge key-%d 1.50 --hold step-%d", step%2, step))
	}
	s.do("debit ann 7.00 --reference run-98", "debit bob 5.00 --reference run-97", "transfer ann bob 1.00 --reference run-97",
		"refund step-3", "refund step-4 0.75", "hold create key-0 2.00 --id running --reference run-97", "hold create ann 3.00")

	s.says(refundRun+"--id ticket-1 --dry-run", "would apply", "57.75", "Open holds with this reference: 1, for 2.00")
	s.says("refund --of-reference run-97 --account key-1 --dry-run -o json", `"charges": 19`, `"amount": "28.50"`, `"open_holds": 0`)
	s.says("account get ann -o json", `"posted": "34.25"`)
	s.says(refundRun+"--id ticket-1 -o json", `"replayed": false`, `"charges": 39`, `"amount": "57.75"`, `"available": "87.00"`)

	s.do("charge key-0 2.00 --hold running")
	s.says(refundRun+"--id ticket-1", "applied before", "57.75", "leaves out 1 charge")
	s.says("account get ann -o json", `"posted": "90.00"`)
	s.says(refundRun+"--id ticket-2 -o json", `"charges": 1`, `"amount": "2.00"`)
	s.says("usage ann --reference run-97 -o json", `"net": "0.00"`)
	s.says("account history key-1 --limit 1 -o json", `"kind": "refund"`, `"count": 20`) // each step has two entries
	s.says("account get bob -o json", `"posted": "96.00"`)

	s.says(refundRun+"--id ticket-3", "Nothing is left to refund")
	s.do("debit ann 4.00 --reference run-97")
	s.says(refundRun+"--id ticket-3 -o json", `"replayed": true`, `"amount": "0.00"`, `"newer_charges": 1`)
	s.says("account get ann -o json", `"posted": "88.00"`)
}

func TestARefusedRefundOfAReferenceMovesNothing(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("credit ann 10.00 --id paid", "debit ann 1.00 --reference run-97 --id step-1", "debit ann 2.00 --reference run-97",
		"debit ann 3.00 --reference run-98", "refund step-1 0.25 --id single", "refund --of-reference run-98 --account ann --id other")
	for line, says := range map[string]string{
		"refund --of-reference run-97":                  "needs --account",
		"refund step-1 --account ann":                   "needs --of-reference",
		refundRun + "1.00":                              "takes no CHARGE or AMOUNT",
		refundRun + "--code 7":                          "--code does not work with --of-reference",
		refundRun + "--id paid":                         "used before for another operation",
		refundRun + "--id single":                       "used before for another operation",
		refundRun + "--id other":                        "used before for another operation",
		"refund --of-reference run-9 --account ann":     `no charge with the reference "run-9"`,
		"refund --of-reference run-97 --account nobody": "nobody",
	} {
		s.says(line, says, "not applied")
	}
	s.do("account set ann --ceiling 9.50")
	s.says(refundRun+"--id ticket-1", "ceiling exceeded", "Nothing was refunded, and 2.75 of 2 charges is left")
	s.says("account get ann -o json", `"posted": "7.25"`)
	s.do("account set ann --ceiling 10.00")
	s.says(refundRun+"--id ticket-1", "applied", "2.75")
}

func TestTheRefundOfAReferenceGivesAdviceThatWorks(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("credit ann 1.00", "hold create ann 1.00 --reference run-97 --id running")
	s.says(refundRun+"--dry-run", "1.00 is still held", "not Check the account")
	s.do("hold capture running", "credit bob 2.00")
	var oldest struct{ Sequence json.Number }
	if err := json.Unmarshal([]byte(s.run("debit", "bob", "1.00", "--reference", "run-1", "-o", "json").out), &oldest); err != nil {
		t.Fatal(err)
	}
	s.do("debit bob 1.00 --reference run-1", "credit bob 1.00 --id taken/entry-"+oldest.Sequence.String())
	s.says("refund --of-reference run-1 --account bob --id taken", `the id "taken/entry-`, "1.00 was refunded", "with a new id")

	s.do("account close ann")
	s.says(refundRun, "is closed", "1.00 of 1 charge is left", "not repeat")
}

// The account has no grant with money in it, so waiting until one is spent would not help.
func TestARunThatUsedUpTooManyGrantsIsRefundedInParts(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	for step := range format.MaxActiveGrants + 1 {
		s.do("grant create ann 1.00", fmt.Sprintf("debit ann 1.00 --reference run-97 --id step-%d", step))
	}
	s.says(refundRun+"--id ticket-1", "would refill more grants", "one by one", "not is revoked")
	s.do("refund step-0", "debit ann 1.00")
	s.says(refundRun+"--id ticket-1 -o json", `"amount": "64.00"`)
}

// Another job's debt lies between those of any two steps.
func TestThePreviewOfAScatteredRunSaysThatItEstimates(t *testing.T) {
	m, s := startMember(t)
	ops := []*ballastv1.Operation{fakes.Op("floor", &ballastv1.SetLimits{Account: "ann", Floor: new(int64(-5000))})}
	for step := range 1001 {
		debit := fakes.Op(fmt.Sprint("step-", step), &ballastv1.Debit{Account: "ann", Amount: 1})
		debit.Reference = "run-97"
		ops = append(ops, debit, fakes.Op(fmt.Sprint("other-", step), &ballastv1.Debit{Account: "ann", Amount: 1}))
	}
	m.Submit(t, strings.TrimSpace(strings.Repeat("APPLIED ", len(ops))), ops...)
	s.says(refundRun+"--id ticket --dry-run", "10.01", "are estimates")
	s.says(refundRun+"--id ticket --dry-run -o json", `"estimated": true`)
	s.says(refundRun+"--id ticket -o json", `"amount": "10.01"`, "not estimated")
}
