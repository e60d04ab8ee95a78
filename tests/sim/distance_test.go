package sim

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fillLog writes log entries, each with so many credits of about 130 bytes.
func (w *world) fillLog(entries, credits int) {
	for range entries {
		err := w.submitCredits(context.Background(), credits)
		w.want(err == nil, "the credits failed: %v", err)
	}
}

func (w *world) submitCredits(ctx context.Context, credits int) error {
	reference := client.WithReference(strings.Repeat("x", 100))
	ops := make([]*ballastv1.Operation, credits)
	for i := range ops {
		ops[i] = client.NewCredit(filler, 1, reference)
	}
	_, err := w.client.Submit(ctx, ops...)
	return err
}

// timeToApply returns how long a member takes to reach an index. It ends the scene after the limit.
func (w *world) timeToApply(h *host, index uint64, limit time.Duration) time.Duration {
	began := time.Now()
	for !w.hasApplied(h, index) {
		w.want(time.Since(began) < limit, "%s has not reached log entry %d within %v", h.name, index, limit)
		time.Sleep(limit / 50)
	}
	return time.Since(began)
}

// The link carries the backlog in about 20 s. A large entry takes eight heartbeat timeouts.
func TestANeededFollowerCatchesUpAsFastAsASpareOne(t *testing.T) {
	for name, credits := range map[string]int{"small-entries": 100, "large-entries": 1000} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				catchUp := func(needed bool) time.Duration {
					late, other := w.followers()[0], w.followers()[1]
					up := late.down(terminate)
					w.fillLog(5000/credits, credits)
					index := w.status(w.leader()).GetCommitIndex()
					defer w.network.impose(rule{from: ipsOf(w.hosts), to: []string{late.ip}, rate: 32_000})()
					up()
					time.Sleep(3 * time.Second)
					if needed {
						defer other.down(kill)()
					}
					return w.timeToApply(late, index, 50*time.Second)
				}
				leader := w.leader()
				term := w.status(leader).GetTerm()
				spare := catchUp(false)
				needed := catchUp(true)
				w.say("the follower took %v as a spare, and %v when it was needed", spare, needed)
				w.want(needed < spare+spare/5, "the follower was slower when it was needed")
				w.want(w.status(leader).GetTerm() == term, "the leader has handed over, or its heartbeats were crowded out")
			})
		})
	}
}

// The follower is up to date, so it has a pipeline. Each batch takes several heartbeat timeouts.
func TestLargeBatchesOnANarrowLinkCauseNoStorm(t *testing.T) {
	for name, c := range map[string]struct {
		rate, batches int
		roundTrip     time.Duration
		// wasWide means that the link carried earlier batches at full speed.
		wasWide   bool
		elections uint64
	}{
		"1-mbit":        {rate: megabit, batches: 1},
		"three-batches": {rate: megabit, batches: 3},
		"distant":       {rate: megabit, batches: 1, roundTrip: 150 * time.Millisecond},
		// The batch takes so long that the leader seems unwell.
		"256-kbit": {rate: 32_000, batches: 1},
		// The first burst is too large. A hand-over may follow that election.
		"was-wide": {rate: megabit, batches: 1, wasWide: true, elections: 2},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				leader := w.leader()
				near, far := w.followers()[0], w.followers()[1]
				w.moveAway(far, c.roundTrip)
				if c.wasWide {
					w.fillLog(2, 1000)
					time.Sleep(time.Second)
				}
				defer w.network.impose(rule{from: ipsOf(w.hosts), to: []string{far.ip}, rate: c.rate})()
				defer near.down(kill)()
				time.Sleep(2 * time.Second)
				term, began := w.status(leader).GetTerm(), time.Now()
				results := make(chan error, c.batches)
				for range c.batches {
					go func() {
						results <- within(time.Minute, func(ctx context.Context) error { return w.submitCredits(ctx, 1000) })
					}()
					time.Sleep(200 * time.Millisecond)
				}
				for range c.batches {
					err := <-results
					w.want(err == nil, "a batch failed: %v", err)
				}
				elections := w.status(leader).GetTerm() - term
				w.say("the batches took %v and %d elections", time.Since(began), elections)
				w.want(elections <= c.elections, "more than %d elections", c.elections)
			})
		})
	}
}

// stream makes so many writes a second, each with a log entry of its own, until stop is called.
func (w *world) stream(rate int) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for wait.For(ctx, time.Second/time.Duration(rate)) == nil {
			go w.client.Credit(context.Background(), filler, 1) //nolint:errcheck // the scenes check the log's growth
		}
	}()
	return cancel
}

// moveAway puts a round trip between a host and all others, and gives all hosts fast disks.
func (w *world) moveAway(far *host, roundTrip time.Duration) {
	far.lengthenRoute(roundTrip, w.hosts...)
	for _, h := range w.hosts {
		h.syncTime.Store(int64(-time.Millisecond))
	}
	time.Sleep(40 * (roundTrip + 100*time.Millisecond)) // until heartbeats have measured the distance
}

// wantLevelLag checks that a member applies each committed entry within a round trip.
func (w *world) wantLevelLag(far *host, roundTrip time.Duration) {
	leader := w.leader()
	first := w.status(leader).GetCommitIndex()
	for began := time.Now(); time.Since(began) < 2*time.Second; {
		index := w.status(leader).GetCommitIndex()
		time.Sleep(roundTrip)
		applied := w.status(far).GetAppliedIndex()
		w.want(applied >= index, "after a round trip, %s has applied %d of %d entries", far.name, applied, index)
	}
	grown := w.status(leader).GetCommitIndex() - first
	w.want(grown > 1500, "the log has grown by only %d entries", grown)
}

func TestADistantMemberKeepsUp(t *testing.T) {
	const roundTrip, rate = 300 * time.Millisecond, 1000
	for name, play := range map[string]func(w *world, near, far *host){
		"and-replaces-the-near-one": func(w *world, near, far *host) {
			defer w.stream(rate)()
			time.Sleep(2 * roundTrip)
			w.wantLevelLag(far, roundTrip)
			defer near.down(kill)()
			began := time.Now()
			w.credit()
			w.say("the next write took %v", time.Since(began))
			w.want(time.Since(began) < time.Second, "the write was too slow")
		},
		"and-takes-the-lead": func(w *world, _, far *host) {
			time.Sleep(40 * time.Second) // until its route counts as normal
			defer w.stream(rate)()
			time.Sleep(time.Second)
			w.transfer(far.name)
			w.want(w.leader() == far, "%s does not lead", far.name)
			w.credit()
		},
		"under-a-new-leader": func(w *world, near, far *host) {
			leader := w.leader()
			w.fillLog(6, 1000)
			index := w.status(leader).GetCommitIndex()
			defer leader.down(kill)()
			for began := time.Now(); w.observer.look().leader(0) != near; time.Sleep(50 * time.Millisecond) {
				w.want(time.Since(began) < commandLimit, "%s does not lead", near.name)
			}
			w.say("the backlog took %v", w.timeToApply(far, index, 13*roundTrip))
		},
		"after-a-stall": func(w *world, _, far *host) {
			resume := raise(&far.stuck)
			stop := w.stream(rate)
			time.Sleep(3 * time.Second)
			stop()
			resume()
			w.say("the backlog took %v", w.timeToApply(far, w.status(w.leader()).GetCommitIndex(), 2*time.Second))
		},
		"after-a-restart": func(w *world, _, far *host) {
			up := far.down(terminate)
			w.fillLog(5000, 1)
			up()
			w.say("the backlog took %v", w.timeToApply(far, w.status(w.leader()).GetCommitIndex(), 10*time.Second))
		},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				near, far := w.followers()[0], w.followers()[1]
				w.moveAway(far, roundTrip)
				play(w, near, far)
			})
		})
	}
}

func TestADistantStandbyKeepsUp(t *testing.T) {
	const roundTrip = 300 * time.Millisecond
	scene(t, shape{Members: 3, LogStore: "wal"}, func(w *world) {
		standby := w.hosts[3]
		standby.wanted.Store(true)
		w.renew(standby)
		w.await("the standby is not added", commandLimit, func(ctx context.Context) error {
			_, err := membership.Add(ctx, w.client.Operator(), standby.address(operatorPort), true, membership.Silent)
			return err
		})
		w.moveAway(standby, roundTrip)
		defer w.stream(1000)()
		time.Sleep(2 * roundTrip)
		w.wantLevelLag(standby, roundTrip)
		w.await("the standby is not promoted", 2*time.Second, func(ctx context.Context) error {
			_, err := w.client.Operator().PromoteMember(ctx, standby.name, true)
			return err
		})
	})
}

// The recent heartbeats still have the old round trip, so the link seems narrow at first.
func TestAMemberKeepsUpWhenItsRouteGetsLonger(t *testing.T) {
	scene(t, three, func(w *world) {
		near, far := w.followers()[0], w.followers()[1]
		far.lengthenRoute(150*time.Millisecond, w.leader(), near)
		for _, h := range w.hosts {
			h.syncTime.Store(int64(-time.Millisecond))
		}
		stop := w.stream(2000)
		time.Sleep(4 * time.Second)
		stop()
		defer near.down(kill)()
		began := time.Now()
		w.credit()
		w.say("the next write took %v", time.Since(began))
		w.want(time.Since(began) < time.Second, "the write was too slow")
	})
}
