package leader

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

// Duties are the commands that a leader proposes by itself. *commit.Proposer implements them.
type Duties interface {
	Marker(ctx context.Context, term uint64) error
	RaiseVersion(ctx context.Context, wanted uint32) error
	StartClock(ctx context.Context, wanted uint32) error
	Announce(ctx context.Context, member roster.Member) error
	Checkpoint(ctx context.Context) error
	Tick(ctx context.Context) error
	Expire(ctx context.Context, to format.Beginning) error
	Surveyed(ctx context.Context, early []int64) error
}

// TermClock is the time for a leader's stamps. *Clock implements it.
type TermClock interface {
	// Observe records the log time of the state.
	Observe(logTime int64)
	// Set sets the time for a term, or adjusts it.
	Set(ctx context.Context, term uint64) error
	// Ready reports whether the time was set for term.
	Ready(term uint64) bool
	// Now returns the time for a proposal's stamp.
	Now() time.Time
}

// TermLoopConfig configures a TermLoop. Zero times mean the defaults.
type TermLoopConfig struct {
	Raft   cluster.Raft
	Duties Duties
	// Clock is set before anything is proposed in a term, and then every ClockPeriod. LogTime
	// returns the latest log time of the state.
	Clock   TermClock
	LogTime func() int64
	// ClockJumped reports whether the clock must be adjusted before ClockPeriod has passed. May be
	// nil.
	ClockJumped func() bool
	// Elected wakes the loop when leadership may have changed, so that the marker does not wait for
	// a Tick. Raft's LeaderCh is one. May be nil.
	Elected <-chan bool
	// Self is this member with its configured addresses. Announced returns the roster's entry for
	// an id.
	Self      roster.Member
	Announced func(id string) (roster.Member, bool)
	// New reports whether the state is that of a new cluster. Such a cluster gets the newest
	// cluster version that this member, its only one, supports. It is called after the marker was
	// applied. nil: the cluster is not new.
	New func() bool
	// FirstVersion is a lower version for a new cluster, for tests. 0: none.
	FirstVersion uint32
	// TestTime is Clock.TestTime. If it is not 0 for a new cluster, that gets a test clock. May be
	// nil.
	TestTime func() int64
	// Applied returns the last command in the state. Covered reports whether the latest checkpoint
	// covers all changes.
	Applied func() (index, term uint64)
	Covered func() bool
	// NextDue returns the log time, in Unix nanoseconds, at which something in the state is due, or
	// false. May be nil.
	NextDue func() (at int64, ok bool)
	// Expirable returns how far the journal may be cut now, or false. May be nil.
	Expirable func(now int64) (to format.Beginning, ok bool, err error)
	// Survey is a step of fsm.Survey. May be nil.
	Survey func() (early []int64, done bool, err error)
	Logger hclog.Logger
	// Tick is the time between two steps. Default 100 ms.
	Tick time.Duration
	// Quiet is how long nothing must be applied before a checkpoint is proposed. Default 1 s.
	Quiet time.Duration
	// ClockPeriod is how often the clock is adjusted within a term. Default 1 s.
	ClockPeriod time.Duration
	// HistoryPeriod is how often to check for journal entries that may expire. Default 10 s.
	HistoryPeriod time.Duration
	// Timeout bounds each command. Default 5 s.
	Timeout time.Duration
}

// TermLoop performs a leader's duties in its term. It sets the clock for the stamps, commits one
// marker, and makes sure that the roster has its addresses. It lets due items expire while nothing
// else is written, and old journal entries as well. When the state has changed and come to rest, it
// records a checkpoint. Run is its only goroutine.
type TermLoop struct {
	cfg TermLoopConfig
	// woken takes a request for a step.
	woken chan struct{}

	mu         sync.Mutex
	markerTerm uint64
	// changed is closed and replaced when markerTerm rises.
	changed chan struct{}

	// Only Run's goroutine uses these: the last index, and since when it is unchanged.
	seen  uint64
	since time.Time
	// clockSet is when the clock was last set or adjusted.
	clockSet time.Time
	// cutChecked is when the journal was last checked for entries that may expire.
	cutChecked time.Time
	// surveyFailed is when the survey last failed.
	surveyFailed time.Time
}

// NewTermLoop returns a TermLoop. It does nothing until Run.
func NewTermLoop(cfg TermLoopConfig) *TermLoop {
	cfg.Tick = cmp.Or(cfg.Tick, 100*time.Millisecond)
	cfg.Quiet = cmp.Or(cfg.Quiet, time.Second)
	cfg.ClockPeriod = cmp.Or(cfg.ClockPeriod, time.Second)
	cfg.HistoryPeriod = cmp.Or(cfg.HistoryPeriod, 10*time.Second)
	cfg.Timeout = cmp.Or(cfg.Timeout, 5*time.Second)
	return &TermLoop{cfg: cfg, woken: make(chan struct{}, 1), changed: make(chan struct{})}
}

// Run performs the duties until ctx ends.
func (l *TermLoop) Run(ctx context.Context) {
	for {
		l.Step(ctx, time.Now())
		select {
		case <-l.cfg.Elected:
		case <-l.woken:
		case <-time.After(wait.UntilTick(l.cfg.Tick)):
		case <-ctx.Done():
			return
		}
	}
}

// Wake asks for a step before the next Tick. It does not wait.
func (l *TermLoop) Wake() {
	select {
	case l.woken <- struct{}{}:
	default:
	}
}

// Ready reports whether this leader may take calls in term. Its clock is set, its state has all
// that earlier leaders committed, and a new cluster has its version.
func (l *TermLoop) Ready(term uint64) bool {
	l.mu.Lock()
	marked := l.markerTerm >= term
	l.mu.Unlock()
	return marked && l.cfg.Clock.Ready(term)
}

// Marked waits until this member has committed its marker of term, or ctx ends.
func (l *TermLoop) Marked(ctx context.Context, term uint64) error {
	for {
		l.mu.Lock()
		marked, changed := l.markerTerm, l.changed
		l.mu.Unlock()
		if marked >= term {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Step performs the duties that are due. Run calls it every Tick. What fails is tried again at the
// next step, while this member still leads.
func (l *TermLoop) Step(ctx context.Context, now time.Time) {
	l.cfg.Clock.Observe(l.cfg.LogTime())
	term, ok := cluster.Leads(l.cfg.Raft)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	if !l.setClock(ctx, term, now) || !l.commitMarker(ctx, term) || !l.announce(ctx) {
		return
	}
	l.expire(ctx)
	l.cutHistory(ctx, now)
	l.survey(ctx, now)
	l.checkpoint(ctx, now)
}

// ticksPerStep bounds the ticks in one step. Each tick expires a limited number of items.
const ticksPerStep = 16

// expire proposes ticks while something is due. Writes expire due items too, and then nothing is
// left to do here.
func (l *TermLoop) expire(ctx context.Context) {
	if l.cfg.NextDue == nil {
		return
	}
	for range ticksPerStep {
		at, ok := l.cfg.NextDue()
		if !ok || at > l.cfg.Clock.Now().UnixNano() {
			return
		}
		if err := l.cfg.Duties.Tick(ctx); err != nil {
			l.cfg.Logger.Warn("items that are due could not expire", "error", err)
			return
		}
	}
}

// cutHistory lets journal entries expire that are older than the settings require.
func (l *TermLoop) cutHistory(ctx context.Context, now time.Time) {
	if l.cfg.Expirable == nil || now.Sub(l.cutChecked) < l.cfg.HistoryPeriod {
		return
	}
	l.cutChecked = now
	to, ok, err := l.cfg.Expirable(l.cfg.Clock.Now().UnixNano())
	if ok {
		err = errors.Join(err, l.cfg.Duties.Expire(ctx, to))
	}
	if err != nil {
		l.cfg.Logger.Warn("some or all of the old entries could not expire", "error", err)
	} else if ok {
		l.cfg.Logger.Info("old entries have expired", "oldest", to.Sequence+1, "of", time.Unix(0, to.Time).UTC())
	}
}

// survey looks through a part of the history from before an upgrade, and proposes the result at its
// end. After a failure it pauses for a HistoryPeriod.
func (l *TermLoop) survey(ctx context.Context, now time.Time) {
	if l.cfg.Survey == nil || now.Sub(l.surveyFailed) < l.cfg.HistoryPeriod {
		return
	}
	early, done, err := l.cfg.Survey()
	if done {
		err = l.cfg.Duties.Surveyed(ctx, early)
	}
	if err != nil {
		l.surveyFailed = now
		l.cfg.Logger.Warn("the operation ids from before the upgrade are not all read yet: UUIDv7s are slower until then", "error", err)
	} else if done {
		l.cfg.Logger.Info("the operation ids from before the upgrade are read")
	}
}

// setClock sets the clock once for the term and then adjusts it regularly. If an adjustment fails,
// the term continues.
func (l *TermLoop) setClock(ctx context.Context, term uint64, now time.Time) bool {
	ready := l.cfg.Clock.Ready(term)
	jumped := l.cfg.ClockJumped != nil && l.cfg.ClockJumped()
	if ready && !jumped && now.Sub(l.clockSet) < l.cfg.ClockPeriod {
		return true
	}
	l.clockSet = now
	if err := l.cfg.Clock.Set(ctx, term); err != nil {
		l.cfg.Logger.Warn("the cluster's time is not known", "term", term, "error", err)
		return ready
	}
	return true
}

// commitMarker commits the marker of term, once.
func (l *TermLoop) commitMarker(ctx context.Context, term uint64) bool {
	l.mu.Lock()
	done := l.markerTerm >= term
	l.mu.Unlock()
	if done {
		return true
	}
	if err := l.cfg.Duties.Marker(ctx, term); err != nil {
		l.cfg.Logger.Warn("the entry that marks the start of this term could not be committed", "term", term, "error", err)
		return false
	}
	if !l.setFirstVersion(ctx) { // the marker is applied, and so is everything before it
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markerTerm = term
	close(l.changed)
	l.changed = make(chan struct{})
	return true
}

// setFirstVersion gives a new cluster its version, and its test clock if it has one. It returns
// false if that has failed.
func (l *TermLoop) setFirstVersion(ctx context.Context) bool {
	if l.cfg.New == nil || !l.cfg.New() {
		return true
	}
	begin := l.cfg.Duties.RaiseVersion
	if l.cfg.TestTime != nil && l.cfg.TestTime() != 0 {
		begin = l.cfg.Duties.StartClock
	}
	version := cmp.Or(l.cfg.FirstVersion, l.cfg.Self.NewestVersion)
	if err := begin(ctx, version); err != nil {
		l.cfg.Logger.Warn("the version of the new cluster could not be set", "version", version, "error", err)
		return false
	}
	return true
}

// announce records this member's addresses if the roster has none or different ones.
func (l *TermLoop) announce(ctx context.Context) bool {
	self := l.cfg.Self
	have, ok := l.cfg.Announced(self.ID)
	self.Replaces = have.Replaces // known only to the operator who added this member
	if ok && have == self {
		return true
	}
	if err := l.cfg.Duties.Announce(ctx, self); err != nil {
		l.cfg.Logger.Warn("the addresses of this member could not be announced", "member", l.cfg.Self.ID, "error", err)
		return false
	}
	return true
}

// checkpoint records a checkpoint if something has changed since the last one and nothing was
// applied for a while.
func (l *TermLoop) checkpoint(ctx context.Context, now time.Time) {
	applied, _ := l.cfg.Applied()
	if applied != l.seen {
		l.seen, l.since = applied, now
		return
	}
	if l.cfg.Covered() || now.Sub(l.since) < l.cfg.Quiet {
		return
	}
	if err := l.cfg.Duties.Checkpoint(ctx); err != nil {
		l.cfg.Logger.Warn("no checkpoint was recorded", "applied", applied, "error", err)
	}
}
