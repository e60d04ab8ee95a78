package sim

import (
	"testing"
	"time"
)

// The distant voter comes first in the configuration. The members restart as in an upgrade.
func TestAHandOverPrefersANearVoter(t *testing.T) {
	scene(t, shape{Members: 3, LogStore: "wal"}, func(w *world) {
		far, near := w.followers()[0], w.followers()[1]
		w.moveAway(far, 150*time.Millisecond)
		for _, h := range []*host{far, near} {
			h.down(terminate)()
			time.Sleep(4 * time.Second)
		}
		w.transfer("")
		w.want(w.leader() == near, "the distant voter leads")
	})
}

func TestAHandOverTakesADistantVoterForAReason(t *testing.T) {
	for name, arrange := range map[string]func(w *world, near, far *host){
		"preferred": func(w *world, _, far *host) { check(w.prefer(far.name)) },
		"low-disk": func(_ *world, near, _ *host) {
			time.AfterFunc(10*time.Second, raise(&near.low))
			time.Sleep(5 * time.Second)
		},
		"narrow-link": func(w *world, near, _ *host) {
			w.network.impose(rule{from: ipsOf(w.hosts), to: []string{near.ip}, rate: megabit})
			for range 2 {
				w.fillLog(1, 1000)
				time.Sleep(3 * time.Second)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, shape{Members: 3, LogStore: "wal", Remote: 30 * time.Millisecond}, func(w *world) {
				far := w.hosts[2]
				if w.leader() == far {
					w.transfer("")
					time.Sleep(time.Second)
				}
				arrange(w, w.followers()[0], far)
				w.transfer("")
				w.want(w.leader() == far, "the near voter leads")
			})
		})
	}
}

func TestALeaderHandsOverBeforeItStops(t *testing.T) {
	scene(t, three, func(w *world) {
		defer w.leader().down(terminate)()
		w.want(w.report().Counts[handedOver] == 1, "the leader has not handed over")
	})
}

// The near voter still reports its progress, and lacks only a few entries.
func TestAHandOverAvoidsANearVoterThatGetsNoEntries(t *testing.T) {
	scene(t, shape{Members: 3, LogStore: "wal"}, func(w *world) {
		near, far := w.followers()[0], w.followers()[1]
		w.moveAway(far, 30*time.Millisecond)
		time.Sleep(10 * time.Second) // until the leader has measured the distance
		defer near.closePorts(memberPort)()
		w.credit()
		defer w.leader().down(terminate)()
		w.want(w.report().Counts[handedOver] == 1, "the leader has not handed over")
	})
}

// The batches take so long that the follower offers to take over.
func TestANarrowLinkExcusesOnlyALeadersSlowness(t *testing.T) {
	scene(t, three, func(w *world) {
		leader, needed, other := w.leader(), w.followers()[0], w.followers()[1]
		defer other.down(kill)()
		defer w.network.impose(rule{from: ipsOf(w.hosts), to: []string{needed.ip}, rate: 64_000})()
		w.keepsLeader(func() {
			for range 2 {
				w.fillLog(3, 1000)
				time.Sleep(3 * time.Second)
			}
		})
		defer leader.closePorts(clientPort)()
		w.demandService(10 * time.Second)
	})
}
