package main

import (
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/feature"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAnObstacleNamesTheEndOfTheWait(t *testing.T) {
	for obstacle, want := range map[ballastv1.TopUpObstacle]string{
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED: "",
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:    "until the back-off after a decline has ended, at 2023-11-14 22:13:20 UTC",
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:      "until it spends again, and not before 2023-11-14 22:13:20 UTC",
	} {
		r := &ballastv1.GetTopUpPolicyResponse{HeldBack: &obstacle, RestsUntil: fakeTime, Declines: 1}
		if got := obstacleInWords(r); got != want {
			t.Errorf("%s: %q, want %q", obstacle, got, want)
		}
	}
}

func TestAFullCapOutlastsTheBackOff(t *testing.T) {
	r := &ballastv1.GetTopUpPolicyResponse{
		HeldBack: ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF.Enum(), RestsUntil: fakeTime - 1e12, LooksAt: fakeTime,
	}
	if got := obstacleInWords(r); got != "until --count and --sum allow another one, and not before 2023-11-14 22:13:20 UTC" {
		t.Error(got)
	}
}

func TestTheWaitAfterFiveCardsHasItsCause(t *testing.T) {
	s := startAtVersion(t, feature.OldestServed)
	for i := range 5 {
		s.do(fmt.Sprint("topup policy ann --below 900.00 --charge 900.00 --payment empty-", i))
		s.do("topup settle " + openTopUpOf(t, s, "ann") + " declined")
	}
	for _, command := range []string{"topup policy ann --payment good", "topup policy ann"} {
		s.says(command, "five top-ups were declined within 24 hours", "ballast topup policy ann --resume", "not the back-off")
	}
	s.do("topup policy ann --resume")
	if openTopUpOf(t, s, "ann") == "" {
		t.Error("the advice opens no top-up")
	}
}

func TestALargeDebtHasItsRemedies(t *testing.T) {
	s := startAtVersion(t, fsm.SupportedVersion)
	s.do("charge ann 900.00", "topup policy ann --below 10.00 --charge 50.00")
	s.says("topup policy ann", "refund it", "ballast topup policy ann --collect-debt")
	s.says("topup policy ann --collect-debt", "applied", "not gets no top-up")
	s.says("debit ann 1.00", "a top-up is under way")
	s.says("charge ann 5000.00 -o json", `"uncharged": "0.00"`)
	s.do("topup settle " + openTopUpOf(t, s, "ann") + " succeeded")
	s.says("topup policy ann -o json", `"held_back": "debt"`)
	s.says("account activity ann", "top-ups may pay the debt")
}

// chargeBackStolenCard leaves ann with a pause and a final decline.
func chargeBackStolenCard(t *testing.T, version uint32) *session {
	s := startAtVersion(t, version)
	s.do("topup policy ann --below 10.00 --charge 50.00 --payment stolen")
	first := openTopUpOf(t, s, "ann")
	s.do("topup settle "+first+" succeeded", "debit ann 45.00")
	s.do("topup settle " + openTopUpOf(t, s, "ann") + " declined --final --reason stolen_card")
	s.says("chargeback "+first, "is paused", "final decline")
	return s
}

func TestResumingAfterAChargebackLeavesAStolenCardAlone(t *testing.T) {
	s := chargeBackStolenCard(t, fsm.SupportedVersion)
	s.do("account suspend ann")
	s.says("topup policy ann", "--resume", "ballast topup policy ann --retry-card", "while it is frozen or suspended")
	s.says("topup policy ann --resume --dry-run", "would apply", "final decline", "while it is frozen", "not is paused")
	s.says("topup policy ann --resume -o json", `"final_decline"`, `"frozen"`, `not "paused"`)
	s.do("account unfreeze ann")
	s.says("topup policy ann --resume", "final decline", "--retry-card", "nothing was done")
	s.says("topup policy ann --below 20.00 --resume", "--retry-card", "nothing was done")
	s.says("topup policy ann", "stolen_card")
	if id := openTopUpOf(t, s, "ann"); id != "" {
		t.Fatalf("the top-up %s is open on the stolen card", id)
	}
	s.says("topup policy ann --retry-card", "applied", "not has had a final decline")
	if openTopUpOf(t, s, "ann") == "" {
		t.Error("the advice opens no top-up")
	}
}

func TestRetryingACardEndsNoPause(t *testing.T) {
	s := chargeBackStolenCard(t, fsm.SupportedVersion)
	s.says("topup policy ann --retry-card", "applied", "is paused", "not has had a final decline")
	s.says("topup list", "not open ")
}

func TestBeforeTheRaiseTheAdviceSaysThatResumingTriesTheCard(t *testing.T) {
	s := chargeBackStolenCard(t, feature.OldestServed)
	s.says("topup policy ann", "--resume tries this one again", "not --retry-card")
	s.says("topup policy ann --retry-card", "needs cluster version 14")
}
