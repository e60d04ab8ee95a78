package main

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAnObstacleNamesTheEndOfTheWait(t *testing.T) {
	for obstacle, want := range map[ballastv1.TopUpObstacle]string{
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNSPECIFIED: "",
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_BACK_OFF:    "until the back-off after a decline has ended, at 2023-11-14 22:13:20 UTC",
		ballastv1.TopUpObstacle_TOP_UP_OBSTACLE_UNUSED:      "until it spends again, and not before 2023-11-14 22:13:20 UTC",
	} {
		if got := obstacleInWords(&ballastv1.GetTopUpPolicyResponse{HeldBack: &obstacle, RestsUntil: fakeTime}); got != want {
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
