package main

import (
	"fmt"
	"testing"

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
	s := startAtVersion(t, feature.OldestServed)
	s.do("charge ann 900.00", "topup policy ann --below 10.00 --charge 50.00")
	s.says("topup policy ann", "refund it", "ballast account set ann --debt-limit AMOUNT")
	s.do("account set ann --debt-limit 1000.00")
	s.says("debit ann 1.00", "a top-up is under way")
}
