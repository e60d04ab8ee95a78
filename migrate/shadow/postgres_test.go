package shadow

import (
	"testing"
	"time"
)

func TestPauseGrowsWhileTheQueueIsEmpty(t *testing.T) {
	for quiet, want := range map[time.Duration]time.Duration{time.Hour: 15 * time.Minute, 100 * time.Hour: longestPause} {
		p := Postgres{lastChange: time.Now().Add(-quiet)}
		if got := p.rest().Truncate(time.Minute); got != want {
			t.Errorf("after %s, the pause is %s, want %s", quiet, got, want)
		}
	}
}
