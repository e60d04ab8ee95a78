package leader

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

const (
	preferencePeriod = time.Second
	// steadyChecks is how many checks in a row the preferred leader must pass.
	steadyChecks = 5
	// The rest between two transfers doubles from firstRest to longestRest, because a fault may
	// show only while the member leads. It begins again after twice the longest.
	firstRest, longestRest = 10 * time.Second, 10 * time.Minute
)

// PreferenceConfig configures a Preference.
type PreferenceConfig struct {
	Raft    cluster.Raft
	LocalID raft.ServerID
	Roster  cluster.Roster
	Peers   cluster.Peers
	// Settings returns the replicated settings.
	Settings func() upkeep.Settings
	// Version is that of this member's program.
	Version string
	// Chosen reports whether an operator has asked this member to lead in a term.
	Chosen func(term uint64) bool
	// Passes reports whether a voter passes this member's checks of its fitness.
	Passes func(id raft.ServerID) bool
	// Transfer hands leadership to the named voter.
	Transfer func(ctx context.Context, name string) (string, error)
	Logger   hclog.Logger
}

// Preference hands leadership to the preferred leader. Run is its only goroutine.
type Preference struct {
	cfg  PreferenceConfig
	note atomic.Pointer[string]

	// released is a term in which the operator's choice has ended.
	released atomic.Uint64

	// Only Run's goroutine uses these.
	steady      int
	transferred time.Time
	rest        time.Duration
}

// NewPreference returns a Preference. It does nothing until Run.
func NewPreference(cfg PreferenceConfig) *Preference { return &Preference{cfg: cfg} }

// Release ends the effect of an operator's earlier transfer. Call it when the setting is set.
func (p *Preference) Release() { p.released.Store(p.cfg.Raft.CurrentTerm()) }

// Conditions says on a leader why the preferred leader does not lead.
func (p *Preference) Conditions() []conditions.Condition {
	if note := p.note.Load(); note != nil && p.cfg.Raft.State() == raft.Leader {
		return []conditions.Condition{conditions.PreferredLeaderWaits.New("%s", *note)}
	}
	return nil
}

// Run checks until ctx ends.
func (p *Preference) Run(ctx context.Context) {
	for wait.For(ctx, preferencePeriod) == nil {
		p.check(ctx)
	}
}

func (p *Preference) check(ctx context.Context) {
	term, leads := cluster.Leads(p.cfg.Raft)
	configuration, _, err := cluster.Latest(p.cfg.Raft)
	preferred, found := cluster.FindKey(configuration, p.cfg.Settings().PreferredLeader)
	if !leads || err != nil || !found || preferred.ID == p.cfg.LocalID {
		p.steady = 0
		p.note.Store(nil)
		return
	}
	name := cluster.Name(preferred.ID)
	say := func(what string) { p.note.Store(new("the preferred leader, " + name + ", " + what)) }
	if obstacle := p.obstacle(ctx, term, configuration, preferred); obstacle != "" {
		p.steady = 0
		say(obstacle)
		return
	}
	p.steady++
	left := max(time.Duration(steadyChecks-p.steady)*preferencePeriod, p.rest-min(p.rest, time.Since(p.transferred)))
	say("takes over in " + left.Round(time.Second).String())
	if left == 0 {
		p.transfer(ctx, name)
	}
}

// obstacle returns why the preferred leader must not take over now, or "".
func (p *Preference) obstacle(ctx context.Context, term uint64, configuration raft.Configuration, preferred raft.Server) string {
	answers := cluster.AskVoters(ctx, p.cfg.Peers, p.cfg.Roster, configuration, p.cfg.LocalID)
	i := slices.IndexFunc(answers, func(a cluster.Answer) bool { return a.Server.ID == preferred.ID })
	switch {
	case i < 0:
		return "does not vote"
	case slices.ContainsFunc(answers, func(a cluster.Answer) bool { return a.Err == nil && a.Progress.Version != p.cfg.Version }):
		p.Release() // an upgrade's transfer is meant only for the upgrade
		return "waits until all voters run the same version"
	case p.cfg.Chosen(term) && p.released.Load() != term:
		return "waits, because an operator has chosen this leader: to end that, run ballast leader transfer " + cluster.Name(preferred.ID)
	case answers[i].Err != nil:
		return "does not answer"
	case answers[i].Progress.LowDisk:
		return "has a low disk"
	case answers[i].Progress.Unwell, !p.cfg.Passes(preferred.ID):
		return "is unwell"
	case !answers[i].Progress.Serving:
		return "has not caught up"
	}
	return ""
}

func (p *Preference) transfer(ctx context.Context, name string) {
	if time.Since(p.transferred) > 2*longestRest {
		p.rest = 0
	}
	p.rest = min(max(2*p.rest, firstRest), longestRest)
	p.transferred = time.Now()
	p.cfg.Logger.Info("handing leadership to the preferred leader", "member", name)
	if _, err := p.cfg.Transfer(ctx, name); err != nil {
		p.cfg.Logger.Warn("the preferred leader did not take over", "member", name, "error", err, "next_try_in", p.rest)
	}
}
