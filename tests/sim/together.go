package sim

import (
	"context"
	"math/rand/v2"
	"time"
)

// This file has faults that hit all members together.

// electionLimit is how soon a cluster whose disks are all slow must have a leader. That allows for
// one election that fails.
const electionLimit = time.Minute

// setClocks makes the clocks of all hosts wrong by the same time.
func (w *world) setClocks(by time.Duration) {
	for _, h := range w.hosts {
		h.clockError.Store(int64(by))
	}
}

// slowDisks makes each write of the raft log, of a term and of a vote take this long on all hosts.
func (w *world) slowDisks(each time.Duration) (cure func()) {
	for _, h := range w.hosts {
		h.slowSyncs(each)
	}
	return func() { w.slowDisks(0) }
}

// allClocksStep moves the clocks away from the true time, and then back to it. It never moves them
// ahead by a step that log time follows, because the callers' clocks stay right.
var allClocksStep = fault{name: "all clocks step", do: func(b *blow) {
	by := pick(b.rand, -time.Hour, -365*24*time.Hour, 3*time.Hour, 365*24*time.Hour)
	b.say("all clocks are wrong by %v", by)
	b.setClocks(by)
	b.until(func() { b.setClocks(0) })
	b.observer.awaitPayment(serveLimit)
}}

// allDisksSlow kills a member, usually the leader, while all disks are slow.
var allDisksSlow = fault{name: "all disks are slow, and a member dies", do: func(b *blow) {
	each := between(b.rand, 200*time.Millisecond, time.Second)
	b.say("all writes take %v", each)
	defer b.slowDisks(each)()
	b.until(b.host.down(kill))
	b.awaitLeader()
}}

// drawTogether draws a chapter for every other story. It has its own random numbers.
func drawTogether(seed uint64) []chapter {
	r := rand.New(rand.NewPCG(seed, 21))
	if r.IntN(2) == 0 {
		return nil
	}
	return []chapter{{seed: r.Uint64(), steps: []step{
		{fault: allClocksStep, after: time.Second, lasts: between(r, time.Second, 5*time.Second), seed: r.Uint64()},
		{fault: allDisksSlow, after: 8 * time.Second, lasts: between(r, time.Second, 10*time.Second), seed: r.Uint64()},
	}}}
}

// awaitLeader waits until a linearizable read passes. A leader has then committed an entry.
func (w *world) awaitLeader() {
	began := time.Now()
	w.await("no leader is elected", electionLimit, func(context.Context) error {
		return within(time.Second, func(ctx context.Context) error {
			_, err := w.client.Account(ctx, filler)
			return err
		})
	})
	w.say("a leader serves after %v", time.Since(began))
}
