package leader

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/cluster"
)

// PromotionConfig configures a Promotion. Zero times mean the defaults.
type PromotionConfig struct {
	Raft   cluster.Raft
	Roster cluster.Roster
	Peers  cluster.Peers
	// Promote makes the named non-voter a voter. Operator.PromoteMember implements it.
	Promote func(ctx context.Context, name string) error
	Logger  hclog.Logger
	// Every is the time between two checks. Default 500 ms.
	Every time.Duration
	// Stable is how long a member must keep up, at every check, before it is promoted. Default 5 s:
	// ten election timeouts, and five times as long as the service manager takes to restart a
	// member. A member that crashes repeatedly, or keeps up only while nothing is written, must not
	// become a voter, because its silence would count.
	Stable time.Duration
}

// Promotion runs on the leader and promotes non-voters that have kept up for a while, unless they
// were added as permanent non-voters. Run is its only goroutine, except for those that it waits
// for. A new leader starts to watch from the beginning.
type Promotion struct {
	cfg PromotionConfig

	mu sync.Mutex
	// since is when each non-voter began to keep up, as seen in term.
	since map[raft.ServerID]time.Time
	term  uint64
}

// NewPromotion returns a Promotion. It does nothing until Run.
func NewPromotion(cfg PromotionConfig) *Promotion {
	cfg.Every = cmp.Or(cfg.Every, 500*time.Millisecond)
	cfg.Stable = cmp.Or(cfg.Stable, 5*time.Second)
	return &Promotion{cfg: cfg, since: map[raft.ServerID]time.Time{}}
}

// Run watches until ctx ends.
func (p *Promotion) Run(ctx context.Context) {
	ticker := time.NewTicker(p.cfg.Every)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.check(ctx, time.Now())
		case <-ctx.Done():
			return
		}
	}
}

// Steady returns an error if a non-voter has not kept up for long enough.
func (p *Promotion) Steady(id raft.ServerID) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	since, keepsUp := p.since[id]
	switch kept := time.Since(since); {
	case !keepsUp:
		return fmt.Errorf("%s was not caught up at this leader's last check", cluster.Name(id))
	case kept < p.cfg.Stable:
		return fmt.Errorf("%s has kept up for %s of the required %s", cluster.Name(id), kept.Round(100*time.Millisecond), p.cfg.Stable)
	}
	return nil
}

// check asks every non-voter for its progress, and promotes those that have kept up.
func (p *Promotion) check(ctx context.Context, now time.Time) {
	term, ok := cluster.Leads(p.cfg.Raft)
	if !ok {
		p.forget(0)
		return
	}
	p.forget(term)
	configuration, _, err := cluster.Latest(p.cfg.Raft)
	if err != nil {
		return
	}
	var all sync.WaitGroup
	for _, s := range configuration.Servers {
		if s.Suffrage != raft.Voter {
			all.Go(func() {
				p.note(s.ID, now, cluster.CaughtUp(ctx, p.cfg.Raft, p.cfg.Peers, cluster.KnownMember(p.cfg.Roster, s)))
			})
		}
	}
	all.Wait()
	p.forgetOthers(configuration)
	for _, s := range configuration.Servers {
		// A member that is missing in the roster is still being added, so it is not known whether
		// it should vote.
		if known, ok := p.cfg.Roster.Member(string(s.ID)); ok && !known.StayNonVoter && s.Suffrage != raft.Voter && p.Steady(s.ID) == nil {
			p.promote(ctx, s.ID)
		}
	}
}

// promote promotes a member. If that fails, it is watched again from the beginning.
func (p *Promotion) promote(ctx context.Context, id raft.ServerID) {
	if err := p.cfg.Promote(ctx, cluster.Name(id)); err != nil {
		p.cfg.Logger.Warn("a member that keeps up was not promoted", "member", id, "error", err)
		p.note(id, time.Now(), err)
		return
	}
	p.cfg.Logger.Info("a member kept up and was promoted", "member", id, "kept_up_for", p.cfg.Stable)
}

// note records whether a member keeps up.
func (p *Promotion) note(id raft.ServerID, now time.Time, behind error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if behind != nil {
		delete(p.since, id)
	} else if _, kept := p.since[id]; !kept {
		p.since[id] = now
	}
}

// forget discards what was seen in another term.
func (p *Promotion) forget(term uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.term != term {
		p.term = term
		clear(p.since)
	}
}

// forgetOthers discards members that are no longer non-voters.
func (p *Promotion) forgetOthers(configuration raft.Configuration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id := range p.since {
		watched := false
		for _, s := range configuration.Servers {
			watched = watched || s.ID == id && s.Suffrage != raft.Voter
		}
		if !watched {
			delete(p.since, id)
		}
	}
}
