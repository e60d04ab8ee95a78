package transport

import (
	"net"
	"testing"
	"time"
)

func TestTimeLimitsGrowWithTheLeaderTimeout(t *testing.T) {
	const s = time.Second
	for timeout, factor := range map[time.Duration]time.Duration{0: 1, s / 20: 1, s / 2: 1, 2 * s: 4, time.Minute: 120} {
		c := testConfig(t, "a", &net.TCPAddr{})
		c.Timeouts, c.LeaderTimeout = Timeouts{}, timeout
		c, err := c.complete()
		if err != nil {
			t.Fatal(err)
		}
		l := c.Timeouts
		got := []time.Duration{l.Heartbeat, l.Vote, l.Confirm, l.Connect, l.Probe, l.Reach, l.Append}
		for i, least := range []time.Duration{s, s, s, s, s / 2, s / 2, 5 * s} {
			if got[i] != factor*least {
				t.Errorf("with a timeout of %v, limit %d is %v, want %v", timeout, i, got[i], factor*least)
			}
		}
		if l.InstallIdle <= timeout || l.InstallAnswer <= l.InstallIdle {
			t.Errorf("with a timeout of %v, a snapshot may pause for %v and %v", timeout, l.InstallIdle, l.InstallAnswer)
		}
	}
}
