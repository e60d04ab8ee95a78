package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/upgrade"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
)

// This file checks the rule that says whether a member may stop, in both directions.

const (
	// noticeTime is how long the members may take to notice a fault.
	noticeTime = 12 * time.Second
	// slowestWrite is how long a write may take while writes go on.
	slowestWrite = 3 * time.Second
	// spareLimit is how soon a whole cluster must have a spare. A member that has stalled is held
	// unwell for up to a minute.
	spareLimit = 75 * time.Second

	wronglyAllowed = "writes stop without a member that the rule let stop"
)

// handicap is a lasting fault that may take the spare away. Some hit the link to another host.
type handicap struct {
	name  string
	begin func(h, other *host, r *rand.Rand) (end func())
}

var handicaps = []handicap{
	{"cut link", func(h, other *host, _ *rand.Rand) func() { return h.cutFrom(other) }},
	{"closed member port", func(h, other *host, _ *rand.Rand) func() { return other.block(memberPort, h) }},
	{"narrow link", func(h, other *host, r *rand.Rand) func() {
		return h.w.network.imposeBothWays(rule{from: []string{h.ip}, to: []string{other.ip}, rate: pick(r, 1, 4) * megabit})
	}},
	{"narrow uplink", func(h, _ *host, r *rand.Rand) func() { return h.narrowUplink(pick(r, 4, 10) * megabit) }},
	{"low disk", func(h, _ *host, _ *rand.Rand) func() { return raise(&h.low) }},
	{"down", func(h, _ *host, _ *rand.Rand) func() { return h.down(kill) }},
}

func (h *host) cutFrom(other *host) (end func()) {
	return h.w.network.imposeBothWays(rule{from: []string{h.ip}, to: []string{other.ip}, cut: true})
}

func (h *host) narrowUplink(rate int) (end func()) {
	return h.w.network.impose(rule{from: []string{h.ip}, to: ipsOf(h.w.hosts), rate: rate})
}

// stopSpares adds lasting faults one by one. After each, it stops a member that the rule lets stop.
var stopSpares = fault{name: "stop what the rule allows", do: func(b *blow) {
	for range 1 + b.rand.IntN(len(b.members())-1) {
		hosts := b.shuffled()
		f := pick(b.rand, handicaps...)
		b.say("lasting: %s (%s, %s)", f.name, hosts[0].name, hosts[1].name)
		b.count("lasting: "+f.name, 1)
		end := f.begin(hosts[0], hosts[1], b.rand)
		defer end()
		time.Sleep(noticeTime)
		b.stopFirstAllowed(b.askAll(), b.shuffled(), pick(b.rand, terminate, kill))
	}
}}

// drawSpares draws from a source of its own, so the other chapters do not depend on it.
func drawSpares(seed uint64) chapter {
	r := rand.New(rand.NewPCG(seed, 21))
	return chapter{seed: r.Uint64(), steps: []step{{fault: stopSpares, seed: r.Uint64()}}}
}

func (b *blow) shuffled() []*host {
	hosts := b.members()
	b.rand.Shuffle(len(hosts), func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	return hosts
}

// askAll asks the members as an operator's tools do.
func (w *world) askAll() []client.MemberStatus {
	ctx, cancel := context.WithTimeout(context.Background(), 4*observeEvery)
	defer cancel()
	return w.client.Operator().StatusOfAll(ctx)
}

// stopFirstAllowed stops the first running host that may stop by these answers, and checks that
// writes go on.
func (w *world) stopFirstAllowed(answers []client.MemberStatus, hosts []*host, how ending) {
	voters := upgrade.Voters(answers)
	for _, h := range hosts {
		if p, _ := h.state(); p == nil || len(voters) == 0 {
			continue
		}
		if err := voters.MayStop(h.name); err != nil {
			w.say("the rule says: %v", err)
			w.count("the rule refused a stop", 1)
			continue
		}
		w.say("the rule lets %s stop", h.name)
		w.count("the rule allowed a stop", 1)
		defer h.down(how)()
		w.demandWrites(wronglyAllowed, slowestWrite, recoveryLimit)
		return
	}
}

// awaitSpare checks that the rule lets any voter of a whole cluster stop, for tools and the alert.
func (w *world) awaitSpare() {
	if len(w.members()) < 3 {
		return
	}
	w.await("a healthy cluster has no spare", spareLimit, func(context.Context) error {
		answers := w.askAll()
		for _, a := range answers {
			if slices.ContainsFunc(conditions.Of(a.Status), conditions.NoSpare.Is) {
				return errors.New(a.Status.GetState())
			}
		}
		return upgrade.Voters(answers).Spare()
	})
}
