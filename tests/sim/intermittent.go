package sim

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

var (
	stalledWrites = sickness{"writes of the disk stall", func(h *host) func() { return raise(&h.stuck) }}
	stalledReads  = sickness{"reads of the disk stall", func(h *host) func() { return raise(&h.readsStuck) }}
	stalledLink   = sickness{"the link stalls", func(h *host) func() {
		return h.w.network.imposeBothWays(rule{from: []string{h.ip}, to: ipsOf(h.w.hosts), cut: true})
	}}
)

// stutter lets a sickness come and go, until cure is called.
func (h *host) stutter(s sickness, stall, gap time.Duration) (cure func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for wait.For(ctx, gap) == nil {
			end := s.begin(h)
			time.Sleep(stall)
			end()
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// intermittent hits one member or all of them, perhaps while another one is down. Each stall is too
// short for a complaint by itself. The observer checks that the members report what callers suffer.
var intermittent = fault{name: "a fault comes and goes", do: func(b *blow) {
	s, members := pick(b.rand, stalledWrites, stalledWrites, stalledReads, stalledLink), b.members()
	b.count("now and then: "+s.name, 1)
	if other := pick(b.rand, members...); other != b.host && len(members) >= 3 && b.rand.IntN(2) == 0 {
		b.say("meanwhile %s is down", other.name)
		defer other.down(terminate)()
	}
	for _, h := range pick(b.rand, []*host{b.host}, members) {
		stall, gap := between(b.rand, 700*time.Millisecond, 1900*time.Millisecond), between(b.rand, 500*time.Millisecond, 4*time.Second)
		b.say("%s for %v, with gaps of %v (%s)", s.name, stall, gap, h.name)
		cure := h.stutter(s, stall, gap)
		defer cure()
	}
	time.Sleep(b.lasts)
}}

func drawIntermittent(r *rand.Rand, members int) chapter {
	return chapter{seed: r.Uint64(), steps: []step{{
		fault: intermittent, lasts: 70 * time.Second, target: pick(r, 0, 0, r.IntN(members)), seed: r.Uint64(),
	}}}
}

// awaitRead takes the time of one read of the journal.
func (p *process) awaitRead() {
	for p.host.readsStuck.Load() > 0 && !isClosed(p.halted) {
		time.Sleep(20 * time.Millisecond)
	}
}
