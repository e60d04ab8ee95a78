package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func openTopUpOf(t *testing.T, s *session, account string) string {
	t.Helper()
	var policy policyView
	if err := json.Unmarshal([]byte(s.must("topup", "policy", account, "-o", "json")), &policy); err != nil {
		t.Fatal(err)
	}
	return policy.OpenTopUp
}

func TestAStopSaysThatARunningLeaseMayFinish(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 900.00 --charge 900.00")
	s.says("account suspend ann", "not worker")
	s.do("account unfreeze ann")
	s.says("topup lease --for 1h", "ann")
	for _, stop := range []string{"account suspend ann", "account freeze ann", "topup policy ann --off"} {
		s.says(stop, "may still charge the card until", "Later leases only look the charge up")
	}
	s.says("account unfreeze ann", "not its card is charged")
}

func TestTheTableOfLeasesKeepsItsInstructions(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	const account = "cus_0123456789abcd_0123456789abcd"
	s.do("account create " + account + " --ledger usd")
	s.do("topup policy " + account + " --below 10.00 --charge 50.00 --price 45.00 --payment cus_1/pm_1")
	s.says("topup list", "LOOKUP ONLY")
	s.says("topup lease --priced", "LOOKUP ONLY", "cus_1/pm_1", "LEASE  ", "LEASED UNTIL", "45.00")
	s.says("topup list", "LOOKUP ONLY", "LEASED UNTIL")
}

func TestANewPolicySaysIfItIsPausedOrWaits(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	const on = "topup policy ann --below 900.00 --charge 900.00 --payment card-1 --replace"
	s.says(on+" -o json", "not paused", "not held_back", "not warnings")
	s.do("topup settle " + openTopUpOf(t, s, "ann") + " declined")
	s.do("topup policy ann --off")
	s.says(on, "until the back-off after a decline has ended")
	s.says(on+" -o json", `"held_back": "back_off"`, `"rests_until"`, `"unchanged": true`)

	s.do("topup policy ann --resume")
	id := openTopUpOf(t, s, "ann")
	s.do("topup settle " + id + " succeeded")
	s.says("chargeback "+id, "is paused")
	s.says("topup policy ann --off", "is paused", "--resume")
	s.says(on+" -o json", `"paused": true`)
	if open := openTopUpOf(t, s, "ann"); open != "" {
		t.Errorf("the disputed card is charged for %s", open)
	}
	s.says("topup policy ann --resume -o json", `not "paused"`)
	if openTopUpOf(t, s, "ann") == "" {
		t.Error("resuming opens no top-up")
	}
}

func TestAStoppedSourceIsNamed(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("account suspend bob")
	s.says("topup policy ann --below 900.00 --charge 900.00 --source bob", "while its --source is frozen or suspended")
}

func TestManyTopUpsInARowGetAWarning(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	c, err := client.New([]string{s.endpoint}, client.WithTimeout(time.Minute))
	testcheck.Must(t, err)
	defer c.Close()
	terms := client.TopUpPolicy{Threshold: 10000_00, Amount: 1000_00, BackOff: time.Hour, KeyLifetime: 23 * time.Hour}
	old := client.NewSetTopUpPolicy("ann", terms)
	old.Restored = true // it gets no limit, like a policy from before cluster version 13
	_, err = c.Submit(t.Context(), old)
	testcheck.Must(t, err)

	s.says("topup policy ann --payment card-1 --dry-run", "10 times in a row")
	s.says("topup policy ann --payment card-1", "10 times in a row")
	s.says("topup policy ann --payment card-2 -o json", `"warnings"`)
	const policy = "topup policy ann --replace --below "
	for _, terms := range []string{
		"3000 --charge 1000", "10000 --up-to 10000", "10000 --charge 1000 --count 3/24h", "10000 --charge 1000 --sum 5000/24h",
	} {
		s.says(policy+terms, "applied", "not in a row")
	}
}

func TestAnEarlyDeclineSaysThatTheTopUpStaysOpen(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 900.00 --charge 900.00 --source bob", "account freeze bob")
	s.says("topup lease", "true")
	settle := "topup settle " + openTopUpOf(t, s, "ann") + " declined --lease 1"
	s.says(settle, "stays open")
	s.says(settle+" --reference failed", "applied", "not stays open")
}

func TestAPauseBeforeTheFirstPolicyCanBeSeenAndEnded(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	const preview = "topup policy ann --below 10.00 --charge 50.00 --dry-run"
	s.do("credit ann 5.00 --id pack", "chargeback pack")
	s.says(preview, "The top-up policy of", "is paused", "--resume")
	s.says("topup policy ann --resume", "applied", "not Nothing changed")
	s.says(preview, "would apply", "not is paused")
}

func TestAFinalDeclineHoldsUntilTheCardChanges(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 900.00 --charge 900.00 --payment card-1")
	settle := "topup settle " + openTopUpOf(t, s, "ann")
	s.says(settle+" succeeded --final", "must be declined")
	s.says(settle+" declined --final --reason stolen_card", "applied")
	s.says("topup policy ann -o json", "not rests_until", "not looks_at")
	s.says("topup policy ann --below 901.00 -o json", "final_decline", "not rests_until")
	s.says("topup policy ann --charge 800.00", "final decline", "--payment")
	s.says("topup policy ann -o json", `"final_decline": true`, `"decline_reason": "stolen_card"`, `"held_back": "final_decline"`)
	s.says("account activity ann", `reason "stolen_card"`, "this card is not tried again")
	s.says("debit ann 800.00", "insufficient funds", "not under way")
	s.do("topup policy ann --payment card-2")
	s.says("debit ann 800.00", "a top-up is under way")
}

func TestAStricterLimitChargesNoCard(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("topup policy ann --below 9000.00 --charge 50.00 --sum 100.00/7d")
	for range 2 {
		s.do("topup settle " + openTopUpOf(t, s, "ann") + " succeeded")
	}
	s.says("topup policy ann --sum 100.00/30d", "until --sum allows another one")
	s.says("topup policy ann", "100.00 of 100.00 in 720h")
}

func TestSmallTopUpsNeedALimit(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.says("topup policy ann --below 100 --charge 5", "more than three times in a row", "at least 33.34", "--count or --sum")
	s.do("topup policy ann --below 100 --charge 50")
	s.says("topup policy ann", "of 10 in 24h")
	s.says("topup policy ann --charge 5", "more than three times in a row")
	s.says("topup policy ann --charge 5 --count 10/24h", "applied")
	s.says("topup policy ann --payment card-2", "applied", "not in a row")
}

func TestEveryReadShowsAPause(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	s.do("credit ann 5.00 --id pack")
	s.says("chargeback pack", "has no top-up policy", "is paused", "--resume", "not The top-up policy of")
	s.says("topup policy ann --below 10.00", "a policy needs --below", "not is off")
	s.says("topup policy ann", "is paused since", "because a payment was charged back")
	s.says("topup policy ann -o json", `"paused_by": "chargeback"`, `"paused_at"`, `"on": false`)
	s.do("topup policy ann --resume")
	s.says("account activity ann", "top-ups paused", "top-ups resumed")
	s.says("topup policy ann", "has no top-up policy")
}
