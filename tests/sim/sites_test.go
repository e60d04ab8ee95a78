package sim

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// thirdSite is a shape whose third member is a round trip away from the others.
func thirdSite(roundTrip time.Duration) shape {
	return shape{Members: 3, LogStore: "wal", Remote: roundTrip / 2}
}

// leadFrom moves the lead to a host, and waits until the checks have forgotten the change.
func (w *world) leadFrom(h *host) {
	if w.leader() != h {
		w.transfer(h.name)
	}
	time.Sleep(6 * time.Second)
}

func TestASickLeaderGivesWayBesideADistantVoter(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*host) func(){
		"lossy-link": (*host).losePackets,
		"slow-disk":  func(h *host) func() { return h.slowSyncs(500 * time.Millisecond) },
	} {
		for _, roundTrip := range []time.Duration{150 * time.Millisecond, 300 * time.Millisecond} {
			t.Run(fmt.Sprint(name, "-", roundTrip), func(t *testing.T) {
				scene(t, thirdSite(roundTrip), func(w *world) {
					sick := w.hosts[0]
					w.leadFrom(sick)
					defer begin(sick)()
					w.demandService(recoveryLimit)
					w.want(w.leader() != sick, "%s still leads", sick.name)
					w.keepsLeader(func() { time.Sleep(20 * time.Second) })
				})
			})
		}
	}
}

// The successor waits for the distant voter. That must not make the sick member look usual.
func TestTheLeadDoesNotSwingBesideADistantVoter(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*host) func(){
		"slow-disk": func(h *host) func() { return h.slowSyncs(220 * time.Millisecond) },
		"slow-link": func(h *host) func() {
			return h.w.network.imposeBothWays(rule{from: []string{h.ip}, delay: 90 * time.Millisecond})
		},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, thirdSite(80*time.Millisecond), func(w *world) {
				sick := w.hosts[0]
				w.leadFrom(sick)
				check(w.prefer(sick.name))
				defer w.keepWriting()()
				defer begin(sick)()
				time.Sleep(recoveryLimit)
				w.want(w.leader() != sick, "%s still leads", sick.name)
				if name == "slow-link" { // its route becomes normal, so it comes back once
					w.keepsLeader(func() { time.Sleep(40 * time.Second) })
					time.Sleep(30 * time.Second)
					w.want(w.leader() == sick, "%s has not come back", sick.name)
				}
				w.keepsLeader(func() { time.Sleep(70 * time.Second) })
			})
		})
	}
}

// evenly returns a jitter of up to a time.
func evenly(most time.Duration) func(chance uint64) time.Duration {
	return func(chance uint64) time.Duration { return time.Duration(chance % uint64(most)) }
}

// rarely returns a jitter that delays one of every ten draws. Independent draws would sometimes
// bunch together, and a link that is late most of the time for seconds does cost the lead.
func rarely(by time.Duration) func(chance uint64) time.Duration {
	var draws, late uint64
	return func(chance uint64) time.Duration {
		if draws%10 == 0 {
			late = draws + chance%10
		}
		draws++
		if draws-1 == late {
			return by
		}
		return 0
	}
}

// jitter lengthens the round trips between a host and the others, until stop is called.
func (w *world) jitter(h *host, draw func(chance uint64) time.Duration) (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for ctx.Err() == nil {
			delay := draw(w.chance()) / 2
			end := w.network.imposeBothWays(rule{from: []string{h.ip}, to: ipsOf(w.hosts), delay: delay})
			_ = wait.For(ctx, 100*time.Millisecond)
			end()
		}
	}()
	return stop
}

func TestDistanceAndJitterDeposeNoLeader(t *testing.T) {
	t.Parallel()
	for name, leader := range map[string]int{"near": 0, "distant": 2} {
		t.Run(name, func(t *testing.T) {
			scene(t, thirdSite(200*time.Millisecond), func(w *world) {
				w.leadFrom(w.hosts[leader])
				defer w.keepWriting()()
				defer w.jitter(w.hosts[2], evenly(150*time.Millisecond))()
				w.keepsLeader(func() { time.Sleep(30 * time.Second) })
			})
		})
	}
}

// Among three sites, distance alone makes a leader's work slow.
func TestJitterDeposesNoLeaderOfThreeSites(t *testing.T) {
	scene(t, shape{Members: 3, LogStore: "wal", Distance: 75 * time.Millisecond}, func(w *world) {
		w.leadFrom(w.hosts[0])
		defer w.jitter(w.hosts[0], rarely(250*time.Millisecond))()
		w.keepsLeader(func() { time.Sleep(90 * time.Second) })
	})
}
