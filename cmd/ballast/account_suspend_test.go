package main

import (
	"testing"

	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
	"github.com/ballastdb/ballast/server/node/testmember"
)

// startAtVersion starts a whole member, whose clock runs, with the accounts ann and bob.
func startAtVersion(t *testing.T, version uint32) *session {
	host := testmember.Host()
	testmember.StartAt(t, version, host, nil)
	s := &session{t: t, endpoint: testaddr.Of(host, 7401)}
	s.do("ledger create usd --asset USD --scale 2", "account create ann --ledger usd", "account create bob --ledger usd")
	return s
}

func TestACustomerIsSuspendedWhileHerJobRuns(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("account create key --parent ann", "credit ann 20.00", "account cap ann 15.00/day",
		"topup policy ann --below 10.00 --charge 50.00 --payment card-1 --ignore-holds", "hold create key 12.00 --id job-1")

	s.says("account suspend ann --dry-run", "would apply")
	s.says("account get ann", "not suspended")
	s.says("account suspend ann", "not stays frozen")
	s.says("hold create key 1.00", `"ann" is frozen or suspended`, "ballast account unfreeze ann")
	s.says("debit ann 1.00", `"ann" is frozen or suspended`)
	s.do("charge key 12.00 --hold job-1")
	s.says("account get ann -o json", `"posted": "8.00"`, `"frozen"`, `"suspended"`)
	s.says("account list", "suspended", "not frozen")
	s.says("account budget key", "suspended", "not frozen")
	s.says("account activity ann", "account suspended")
	s.says("watch --after 0 --to-newest --kind frozen_set", "account ann is suspended")
	s.says("watch --after 0 --to-newest --kind frozen_set -o json", `"frozen":true`, `"suspended":true`)
	s.says("topup list", "not open ", "not 50.00")

	s.do("credit ann 30.00", "account unfreeze ann", "debit key 3.00")
	s.says("debit key 0.01", "15.00")
	s.says("account get ann -o json", `"posted": "35.00"`, "not frozen", "not suspended")
}

func TestAThawSaysThatItChargesTheCard(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("account create key --parent ann", "credit ann 12.00", "topup policy ann --below 10.00 --charge 50.00", "suspend ann",
		"charge key 7.00 --id job-1")

	s.says("payout ann --all", "may charge its card", "docs/recipes/customer-leaves.md")
	s.says("account unfreeze key", `"ann" above it`, "not card")
	s.says("account unfreeze ann --dry-run", "would be charged", "more follow", "not stays stopped")
	s.says("account unsuspend ann", "its card is charged", "more follow")
	s.says("account unfreeze bob", "not card", "not more follow")
}

func TestEachSuspendsAllButFrozenAccounts(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("account freeze bob")
	s.says("account suspend bob --dry-run", "stays frozen")
	s.says("account suspend bob", "stays frozen")

	s.says("each --all --dry-run -- account suspend", "none", "suspended")
	s.says("each --all --id stop --yes -o json -- account suspend", `"changed": 1`, `"skipped": 1`)
	s.says("account list --status suspended", "ann", "not bob")
	s.says("account list --status frozen", "ann", "bob")
	s.says("each --status suspended --id resume --yes -o json -- account unfreeze", `"changed": 1`)
	s.says("account list --status frozen", "not ann", "bob")
}
