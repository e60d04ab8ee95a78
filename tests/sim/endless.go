package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// recoveryLimit is how soon after an endless fault has begun writes must take their usual time.
	recoveryLimit = 15 * time.Second
	// calmTime is for how long they must then do so.
	calmTime = 12 * time.Second
)

// sickness is a fault that does not heal, and that no operator comes to repair.
type sickness struct {
	name  string
	begin func(*host) (cure func())
}

var sicknesses = []sickness{
	{"syncs take 3 s", func(h *host) func() { return h.slowSyncs(3 * time.Second) }},
	{"stuck disk", func(h *host) func() { return raise(&h.stuck) }},
	{"closed ports", func(h *host) func() { return h.closePorts(clientPort, memberPort, operatorPort, httpPort, redisPort) }},
	{"closed client port", func(h *host) func() { return h.closePorts(clientPort) }},
	{"lossy link", (*host).losePackets},
	{"slow link", func(h *host) func() {
		return h.w.network.imposeBothWays(rule{from: []string{h.ip}, delay: 120 * time.Millisecond})
	}},
}

func (h *host) slowSyncs(each time.Duration) (cure func()) {
	h.syncTime.Store(int64(each))
	return func() { h.syncTime.Store(0) }
}

func (h *host) losePackets() (cure func()) {
	return h.w.network.imposeBothWays(rule{from: []string{h.ip}, loss: 0.4})
}

// closePorts drops what comes to these ports. The connections that the host opens still work.
func (h *host) closePorts(ports ...uint16) (open func()) {
	return h.w.network.impose(rule{to: []string{h.ip}, ports: ports, cut: true})
}

// endless makes the largest minority sick. It lasts until the cluster has proved that it serves in
// spite of it, and ends only so that all members' books can be compared.
var endless = fault{name: "a minority stays sick", do: func(b *blow) {
	members := b.members()
	first := slices.Index(members, b.host)
	for i := range (len(members) - 1) / 2 {
		s, h := pick(b.rand, sicknesses...), members[(first+i)%len(members)]
		b.say("for ever: %s (%s)", s.name, h.name)
		b.count("for ever: "+s.name, 1)
		cure := s.begin(h)
		defer cure()
	}
	b.demandService(recoveryLimit)
}}

// drawEndless draws the last chapter of a story.
func drawEndless(r *rand.Rand, members int) chapter {
	return chapter{seed: r.Uint64(), steps: []step{{
		fault: endless, after: 6 * time.Second, target: pick(r, 0, 0, r.IntN(members)), seed: r.Uint64(),
	}}}
}

// demandService checks that, within a limit, writes begin to take their usual time and keep to it.
func (w *world) demandService(limit time.Duration) {
	w.demandWrites("a healthy majority does not serve", 100*time.Millisecond+8*(w.shape.Distance+w.shape.Remote), limit)
}

func (w *world) demandWrites(promise string, usual, limit time.Duration) {
	began := time.Now()
	calm := began
	for ; time.Since(calm) < calmTime; time.Sleep(200 * time.Millisecond) {
		asked := time.Now()
		err := within(commandLimit, func(ctx context.Context) error {
			_, err := w.client.Credit(ctx, filler, 1)
			return err
		})
		if err != nil || time.Since(asked) > usual {
			calm = time.Now()
		}
		if calm.Sub(began) > limit {
			w.broken(promise, "after %v, a write took %v: %v", calm.Sub(began), time.Since(asked), err)
			return
		}
	}
	w.say("writes took their usual time again after %v", calm.Sub(began))
}
