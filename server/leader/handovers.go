package leader

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/unwell"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

// handoverPeriod is how often a leader looks for a reason to hand over.
const handoverPeriod = time.Second

// HandoversConfig configures Handovers.
type HandoversConfig struct {
	Transfers *Transfers
	// GivesWay returns the cause for which the followers offer to take over from this member in a
	// term, or "".
	GivesWay func(term uint64) unwell.Cause
	// Chosen reports whether an operator has asked this member to lead in a term.
	Chosen func(term uint64) bool
	// Version is that of this member's program.
	Version string
}

// Handovers makes all handovers that a leader decides on by itself. Run is its only goroutine.
// server/leader/README.md has the rules.
type Handovers struct {
	cfg   HandoversConfig
	woken chan struct{}
	// stays says why this member still leads despite a reason, or is nil.
	stays atomic.Pointer[conditions.Condition]

	// Only Run's goroutine uses these. The reasons are in order of urgency.
	reasons    []*reason
	logged     []string
	preference preference
}

// reason is a ground for a handover. Each one refuses successors with its own flaw or a graver one,
// so the successor has no ground to hand the lead back.
type reason struct {
	// wish returns the move that the reason asks for, or false. A wish may have to wait.
	wish func(situation) (wish, bool)
	rest backoff
}

// wish is a move, with what holds it up apart from the successor's flaws.
type wish struct {
	move
	waits error
}

// situation is what the reasons are judged by.
type situation struct {
	survey
	term uint64
	// preferred is the name of the preferred leader, if that is another member.
	preferred string
	// unwell is the cause for which this member should give way, or "".
	unwell unwell.Cause
}

// NewHandovers returns a Handovers. It does nothing until Run.
func NewHandovers(cfg HandoversConfig) *Handovers {
	h := &Handovers{cfg: cfg, woken: make(chan struct{}, 1), preference: preference{chosen: cfg.Chosen, version: cfg.Version}}
	urgent := backoff{first: 2 * time.Second, longest: time.Minute}
	h.reasons = []*reason{
		{forFlaw(spare.LowDisk, spare.LowDisk), urgent},
		{givingWay, urgent},
		{forFlaw(spare.BadSnapshot, spare.BadSnapshot), urgent},
		{forFlaw(spare.LacksHistory, spare.Doubtful), urgent},
		{h.preference.wish, backoff{first: 10 * time.Second, longest: 10 * time.Minute}},
	}
	return h
}

// orGraver returns a flaw together with all graver ones.
func orGraver(flaw spare.Flaws) spare.Flaws { return ^(flaw - 1) }

// forFlaw returns the wish of a leader with a flaw, for a successor whose flaws are below limit.
func forFlaw(flaw, limit spare.Flaws) func(situation) (wish, bool) {
	return func(s situation) (wish, bool) {
		return wish{reason: "it " + s.own.Why(flaw), refused: orGraver(limit)}, s.own.Has(flaw)
	}
}

// givingWay is the wish of an unwell leader that its followers cannot depose. A closed link between
// the followers may be why they cannot.
//
// The best successor needs nothing from this member. This member's own measurements do not count
// against that successor, because they show this member's fault too.
func givingWay(s situation) (wish, bool) {
	m := move{reason: "it is unwell (" + s.unwell.Text() + ")", refused: orGraver(spare.LacksHistory), independent: true}
	if _, err := s.accepted(m); err != nil {
		m.independent = false
		m.refused |= flawsBeside(s.unwell)
	}
	return wish{move: m}, s.unwell != ""
}

// flawsBeside returns the slight flaws that rule out a successor which needs the unwell member.
func flawsBeside(cause unwell.Cause) spare.Flaws {
	switch {
	case cause == unwell.Disk:
		return spare.Doubtful | spare.CutOff // every write would wait for the same disk
	case cause.MayBeLoad():
		return spare.Doubtful | spare.NarrowLink // the link explains the delay
	}
	return spare.Doubtful
}

// Run looks for reasons until ctx ends.
func (h *Handovers) Run(ctx context.Context) {
	for {
		select {
		case <-time.After(wait.UntilTick(handoverPeriod)):
		case <-h.woken:
		case <-ctx.Done():
			return
		}
		h.note(h.step(ctx))
	}
}

// Wake asks for a look before the period has passed. It does not wait.
func (h *Handovers) Wake() {
	select {
	case h.woken <- struct{}{}:
	default:
	}
}

// Release ends the effect of an operator's earlier transfer, and the wait after setbacks. Call it
// when the preferred leader is set.
func (h *Handovers) Release() {
	h.preference.released.Store(h.cfg.Transfers.cfg.Raft.CurrentTerm())
	h.preference.renewed.Store(true)
}

// Conditions says on a leader why it has not handed over.
func (h *Handovers) Conditions() []conditions.Condition {
	if stays := h.stays.Load(); stays != nil && h.cfg.Transfers.cfg.Raft.State() == raft.Leader {
		return []conditions.Condition{*stays}
	}
	return nil
}

// note keeps the result of a step for the status, and logs each obstacle once while the reason
// lasts.
func (h *Handovers) note(stays *conditions.Condition) {
	h.stays.Store(stays)
	if stays == nil {
		h.logged = nil
	} else if !slices.Contains(h.logged, stays.What) {
		h.logged = append(h.logged, stays.What)
		h.cfg.Transfers.cfg.Logger.Info("this member keeps the lead", "reason", stays.What)
	}
}

// step hands over for the most urgent reason that has a successor and does not rest. Otherwise it
// returns what holds up the most urgent reason, if there is one.
func (h *Handovers) step(ctx context.Context) (stays *conditions.Condition) {
	s, ok := h.observe(ctx)
	if !ok {
		return nil
	}
	t := h.cfg.Transfers
	for _, r := range h.reasons {
		w, wanted := r.wish(s)
		if !wanted {
			continue
		}
		candidates, flawed := s.accepted(w.move)
		if obstacle := cmp.Or(w.waits, flawed, r.rest.check()); obstacle != nil {
			stays = cmp.Or(stays, w.heldUp(obstacle))
			continue
		}
		if t.resting() {
			return stays
		}
		r.rest.lengthen()
		if _, err := t.transfer(ctx, w.move, t.best(ctx, candidates, s.commit)); err != nil {
			t.cfg.Logger.Warn("leadership could not be handed over", "reason", w.reason, "error", err, "next_try_in", r.rest.length)
		}
		return nil
	}
	return stays
}

// observe returns false if this member has no reason to hand over. It then asks no other voter.
func (h *Handovers) observe(ctx context.Context) (s situation, ok bool) {
	t := h.cfg.Transfers
	configuration, _, err := cluster.Latest(t.cfg.Raft)
	if err != nil {
		return s, false
	}
	preferred, _ := cluster.FindKey(configuration, t.cfg.Settings().PreferredLeader)
	_, leader := t.cfg.Raft.LeaderWithID()
	h.preference.watch(cluster.Name(preferred.ID), cluster.Name(leader), t.cfg.Raft.CurrentTerm())

	term, leads := cluster.Leads(t.cfg.Raft)
	if !leads || !slices.ContainsFunc(configuration.Servers, t.isOtherVoter) {
		return s, false
	}
	s.term, s.unwell = term, h.cfg.GivesWay(term)
	if preferred.ID != t.cfg.LocalID {
		s.preferred = cluster.Name(preferred.ID)
	}
	own := t.own()
	flawed := own.HasHoles() || spare.Voters{own}.CanLead(own.Name).Has(spare.LowDisk|spare.BadSnapshot)
	if !flawed && s.unwell == "" && s.preferred == "" {
		return s, false
	}
	s.survey = t.survey(ctx, configuration)
	return s, true
}

// heldUp returns the condition of a leader whose wish meets an obstacle.
func (w wish) heldUp(obstacle error) *conditions.Condition {
	if w.name != "" {
		return new(conditions.PreferredLeaderWaits.New("the preferred leader waits, because %v", obstacle))
	}
	return new(conditions.LeaderStays.New("%s, but keeps the lead because %v", w.reason, obstacle))
}

// backoff is the rest after each try of one reason. It doubles even after a success, because a
// fault may show only while the successor leads. It begins again after twice the longest rest.
type backoff struct {
	first, longest time.Duration

	length time.Duration
	tried  time.Time
}

// check returns an error during the rest.
func (b *backoff) check() error {
	if time.Since(b.tried) < b.length {
		return fmt.Errorf("the last handover did not last, and the next try comes %v after it", b.length)
	}
	return nil
}

func (b *backoff) lengthen() {
	if time.Since(b.tried) > 2*b.longest {
		b.length = 0
	}
	b.length, b.tried = min(max(2*b.length, b.first), b.longest), time.Now()
}
