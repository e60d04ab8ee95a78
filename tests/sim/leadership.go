package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// This file checks that one fault moves the lead only a few times, and that the lead returns to the
// preferred leader.

const (
	// One fault may move the lead mostMoves times within movesWindow.
	mostMoves   = 3
	movesWindow = 10 * time.Minute
	// returnLimit is how soon the preferred leader must lead again. After handovers that have
	// failed, the leader may rest for ten minutes.
	returnLimit = 12 * time.Minute
	// steadyTime is for how long it must then keep the lead.
	steadyTime = 15 * time.Second
	// shortestLasting is enough for four tries of a handover whose pauses double from 10 s.
	shortestLasting = 90 * time.Second
	// longestRoute is the longest round trip that the default timeouts suit.
	longestRoute = 300 * time.Millisecond
)

// The faults of routes that stories about leadership mix with the others.
var (
	blockedPort  = fault{name: "block a port in one direction", do: func(b *blow) { b.until(b.blockPort()) }}
	changedRoute = fault{name: "change a route", do: func(b *blow) { b.until(b.changeRoute()) }}
)

// someOthers returns one of the other members, or all of them.
func (b *blow) someOthers() []*host {
	others := slices.DeleteFunc(b.members(), func(h *host) bool { return h == b.host })
	return pick(b.rand, others, others, []*host{pick(b.rand, others...)})
}

// blockPort blocks one port, either of the host or for the host.
func (b *blow) blockPort() (open func()) {
	port := pick[uint16](b.rand, memberPort, memberPort, clientPort, operatorPort)
	from, to := []*host{b.host}, b.someOthers()
	if b.rand.IntN(3) == 0 {
		from, to = to, from
	}
	b.say("%v cannot reach port %d of %v", ipsOf(from), port, ipsOf(to))
	return b.network.block(port, from, to)
}

func (b *blow) changeRoute() (restore func()) {
	room := longestRoute - 2*(b.shape.Distance+b.shape.Remote)
	by := min(between(b.rand, 20*time.Millisecond, 200*time.Millisecond), room).Round(time.Millisecond)
	others := b.someOthers()
	b.say("the route from %s to %v grows by %v", b.host.name, ipsOf(others), by)
	return b.host.lengthenRoute(by, others...)
}

// lastingFaults each hold one fault for a long time.
var lastingFaults = []fault{
	{"a blocked port", 3, blockedPort.do},
	{"a longer route", 3, func(b *blow) {
		defer b.changeRoute()()
		time.Sleep(b.lasts)
		b.awaitPreferred() // a route that has grown for good is no fault
	}},
	{"a sickness", 2, func(b *blow) {
		s := pick(b.rand, sicknesses...)
		b.say("%s (%s)", s.name, b.host.name)
		b.until(s.begin(b.host))
	}},
	{"a dead member", 1, func(b *blow) { b.until(b.host.down(kill)) }},
}

// playLasting plays a chapter with oneLastingFault. Only the observer calls, because it takes
// minutes. The moves that earlier faults have caused must be over first.
func (w *world) playLasting(steps []step) {
	time.Sleep(steadyTime)
	w.awaitPreferred()
	w.playSteps(steps)
}

// oneLastingFault is alone in its chapter, so it has caused every move of the lead.
var oneLastingFault = fault{name: "one fault lasts, and the lead is watched", do: func(b *blow) {
	f := pick(b.rand, weighted(lastingFaults)...)
	b.say("for minutes: %s (%s)", f.name, b.host.name)
	b.count("for minutes: "+f.name, 1)
	b.watchLead(func() { f.do(b) })
}}

// watchLead checks the moves of the lead from the start of a fault until the preferred leader is
// back.
func (w *world) watchLead(fault func()) {
	began := time.Now()
	fault()
	w.awaitPreferred()
	moves := w.electionsSince(began)
	w.count("moves of the lead for a lasting fault", len(moves))
	for i := range len(moves) - mostMoves {
		if took := moves[i+mostMoves].Sub(moves[i]); took < movesWindow {
			w.broken("the lead swings", "one fault has moved it %d times, %d of them within %v", len(moves), mostMoves+1, took.Round(time.Second))
			return
		}
	}
}

// preferred returns the member that the operator prefers as the leader, or nil.
func (w *world) preferred() *host {
	if w.shape.Preferred == 0 {
		return nil
	}
	members := w.members()
	return members[(w.shape.Preferred-1)%len(members)]
}

// renewPreference sets the preferred leader. The last chapter may have removed that member, or have
// ended the preference by an operator's transfer.
func (w *world) renewPreference() {
	h := w.preferred()
	if h == nil {
		return
	}
	w.await("the preferred leader cannot be set", commandLimit, func(context.Context) error { return w.prefer(h.name) })
}

// awaitPreferred checks that the preferred leader takes the lead, and keeps it.
func (w *world) awaitPreferred() {
	h := w.preferred()
	if h == nil || len(w.report().Broken) > 0 {
		return
	}
	began := time.Now()
	for {
		v := w.observer.look()
		leader := v.leader(w.epoch.Load())
		if leader == h && len(w.electionsSince(time.Now().Add(-steadyTime))) == 0 {
			w.say("the preferred leader, %s, leads steadily after %v", h.name, time.Since(began).Round(time.Second))
			w.count("the preferred leader found leading", 1)
			return
		}
		if time.Since(began) > returnLimit {
			w.broken("the preferred leader does not return", "%s is preferred, and after %v the leader %s", h.name, returnLimit, stateOf(v, leader))
			return
		}
		time.Sleep(observeEvery)
	}
}

func stateOf(v view, leader *host) string {
	if leader == nil {
		return "is missing"
	}
	return fmt.Sprint(leader.name, " ", v[leader].GetState())
}

// drawLeadership makes every third story one about leadership. Such a story usually has a preferred
// leader. Each chapter so far gets a fault of the routes, and a chapter with one lasting fault
// follows. It has its own random numbers, so it leaves the other stories as they are.
func (s *story) drawLeadership(members int) {
	r := rand.New(rand.NewPCG(s.seed, 258))
	if r.IntN(3) > 0 || members < 3 || s.shape.Members < 3 {
		return
	}
	if r.IntN(4) > 0 {
		s.shape.Preferred = 1 + r.IntN(s.shape.Members)
	}
	for i, c := range s.chapters {
		if c.fates == nil {
			s.chapters[i].steps = slices.Insert(c.steps, r.IntN(len(c.steps)), drawStep(r, []fault{blockedPort, changedRoute}, members))
		}
	}
	s.chapters = append(s.chapters, chapter{steps: []step{{
		fault: oneLastingFault, target: pick(r, 0, 0, r.IntN(members)), seed: r.Uint64(),
		lasts: pick(r, shortestLasting, shortestLasting, 3*time.Minute, movesWindow),
	}}})
}
