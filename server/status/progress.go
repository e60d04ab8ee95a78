package status

import (
	"cmp"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
)

const (
	// progressTick is how often a member compares itself with its leader.
	progressTick = time.Second
	// progressStale is the age at which the leader's last report no longer counts.
	progressStale = 5 * time.Second
	// rateWindow is the time over which rates are measured.
	rateWindow = 10 * time.Second
	// firstAnswer is how long a new leader waits for a voter's first answer. The leader notices its
	// term up to a progressTick late, so the voter gets about the 3 s that it has later too.
	firstAnswer = 2 * time.Second
)

// ProgressFacts describe how far a member is behind its leader, and how fast this changes.
type ProgressFacts struct {
	// Phase is the member's current phase.
	Phase Phase
	// Known: the leader, which may be this member, has recently reported its progress. Otherwise,
	// the lags mean nothing.
	Known bool
	// Told: a leader has reported its progress since this process started.
	Told bool
	// Waiting: the leader lets it wait for a snapshot while others get theirs.
	Waiting bool
	// LagEntries and LagBytes are the part of the log that its state lacks. Lag is how far its log
	// time is behind or, if it has no state yet, the age of the leader's oldest entry. Bytes are
	// estimated from the average size of the leader's entries.
	LagEntries, LagBytes uint64
	Lag                  time.Duration
	// EntriesRate is how many entries it applies per second. BytesRate and JournalRate are the
	// bytes of a snapshot and of the journal that it receives per second.
	EntriesRate, BytesRate, JournalRate float64
	// Left is the remaining time at this rate. 0: not known, or nothing is left.
	Left time.Duration
}

// Behind reports whether a member lacks more than what is always in transit to a caught-up member.
func (s ProgressFacts) Behind() bool { return s.Known && s.LagEntries > cluster.MaxLag }

// CatchesUp reports whether a member is behind and applies entries, or waits for its turn.
func (s ProgressFacts) CatchesUp() bool { return s.Waiting || s.Behind() && s.EntriesRate > 0 }

// Asker asks a member for its status. *cluster.StatusPeers implements it.
type Asker interface {
	Status(ctx context.Context, member roster.Member) (*ballastv1.StatusResponse, error)
}

// ProgressConfig configures a Progress. Zero times mean the defaults.
type ProgressConfig struct {
	Raft    cluster.Raft
	LocalID raft.ServerID
	Roster  cluster.Roster
	Asker   Asker
	// OperatorAddress asks the member at a member address for its operator address. A member that
	// is receiving its first snapshot needs this, because its roster is empty. May be nil.
	OperatorAddress func(ctx context.Context, member raft.ServerAddress) (string, error)
	Gate            *gate.Gate
	// Facts returns what this member knows about itself. Its Progress is ignored.
	Facts func() Facts
	// Follows reports whether a member answers this leader, and has the log up to an index.
	Follows func(id raft.ServerID, term, index uint64) bool
	// LogTime returns the log time of its state in Unix nanoseconds.
	LogTime func() int64
	// Now returns the current time. nil: time.Now.
	Now func() time.Time
	// Tick is how often the leader is asked. Default 1 s.
	Tick time.Duration
}

// Progress compares a member with its leader. It asks the leader, because a follower's raft knows
// the commit index only up to the end of its own log. A member that is far behind would otherwise
// seem caught up. It also compares the member's history with that of all others.
type Progress struct {
	cfg ProgressConfig

	found atomic.Pointer[roster.Member] // last answer of OperatorAddress

	mu      sync.Mutex
	told    bool
	toldAt  time.Time // when it last led, or got its leader's report
	reached bool      // see Current
	leader  leaderView
	applied meter
	bytes   meter
	journal meter
	holders holders
	// ledSince is when a poll first found this member leading in ledTerm.
	ledSince time.Time
	ledTerm  uint64
	// polled is the answer to the last poll of the leader, or nil if there was none.
	polled *ballastv1.StatusResponse
}

// leaderView is the leader's last report.
type leaderView struct {
	at        time.Time // zero: there is none
	commit    uint64
	logTime   int64
	oldest    time.Duration // age of its oldest entry
	meanBytes float64       // average size of an entry
	waiting   bool          // it lets this member wait for a snapshot
	expired   uint64        // the newest entry of the history that has expired
	commits   meter
}

// NewProgress returns a Progress. It knows nothing until Run.
func NewProgress(cfg ProgressConfig) *Progress {
	cfg.Tick = cmp.Or(cfg.Tick, progressTick)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Progress{cfg: cfg}
}

// Run compares until ctx ends. Until a leader has answered, it asks more often.
func (s *Progress) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return
		}
		if s.poll(ctx) {
			timer.Reset(s.cfg.Tick)
		} else {
			timer.Reset(s.cfg.Tick / 10)
		}
	}
}

// poll asks the leader and records this member's progress. told: a leader has reported its progress
// since this process started.
func (s *Progress) poll(ctx context.Context) (told bool) {
	answer := s.askLeader(ctx)
	facts := s.cfg.Facts()
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Now()
	s.polled = answer
	s.applied.note(now, facts.Raft.Applied)
	if facts.Install != nil {
		s.bytes.note(now, facts.Install.Bytes())
	} else {
		s.bytes = meter{}
	}
	if facts.Journal != nil {
		s.journal.note(now, math.MaxUint64-facts.Journal.MissingBytes) // grows as the missing part shrinks
	}
	switch {
	case facts.Raft.State == raft.Leader:
		s.leader, s.told, s.toldAt = leaderView{}, true, now
		if s.ledTerm != facts.Raft.Term {
			s.ledTerm, s.ledSince = facts.Raft.Term, now
		}
	case answer.GetCommitIndex() > 0: // a leader that has just started does not know it yet
		s.leader.take(now, answer, cluster.Name(s.cfg.LocalID))
		s.reached = s.reached && now.Sub(s.toldAt) < progressStale
		s.told, s.toldAt = true, now
	}
	return s.told
}

// askLeader returns the leader's answer, or nil if this member leads, knows no leader, or got no
// answer.
func (s *Progress) askLeader(ctx context.Context) *ballastv1.StatusResponse {
	address, id := s.cfg.Raft.LeaderWithID()
	if id == "" || id == s.cfg.LocalID {
		return nil
	}
	answer := s.ask(ctx, s.whereIs(ctx, cluster.KnownMember(s.cfg.Roster, raft.Server{ID: id, Address: address})))
	if answer.GetRaftState() != ballastv1.RaftState_RAFT_STATE_LEADER {
		return nil
	}
	return answer
}

// ask returns a member's status, or nil if it does not answer.
func (s *Progress) ask(ctx context.Context, m roster.Member) *ballastv1.StatusResponse {
	try := func() (*ballastv1.StatusResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
		defer cancel()
		return s.cfg.Asker.Status(ctx, m)
	}
	answer, err := try()
	if err != nil && m.ClientAddress != "" { // one closed port must not leave all followers unready
		m.OperatorAddress = m.ClientAddress
		answer, err = try()
	}
	if err != nil || answer.GetId() != m.ID {
		return nil
	}
	return answer
}

// LeaderCommit asks the leader for its commit index. It returns 0 if there is no answer, or if the
// leader has just started and does not know it yet.
func (s *Progress) LeaderCommit(ctx context.Context) uint64 { return s.askLeader(ctx).GetCommitIndex() }

// whereIs adds the operator address of a member that is not in the roster yet.
func (s *Progress) whereIs(ctx context.Context, m roster.Member) roster.Member {
	if m.OperatorAddress != "" || s.cfg.OperatorAddress == nil {
		return m
	}
	if found := s.found.Load(); found != nil && found.ID == m.ID && found.MemberAddress == m.MemberAddress {
		return *found
	}
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	if address, err := s.cfg.OperatorAddress(ctx, raft.ServerAddress(m.MemberAddress)); err == nil && address != "" {
		m.OperatorAddress = address
		s.found.Store(&m)
	}
	return m
}

func (l *leaderView) take(now time.Time, answer *ballastv1.StatusResponse, self string) {
	l.at, l.commit, l.logTime, l.waiting = now, answer.GetCommitIndex(), answer.GetLogTime(), false
	l.oldest = answer.GetLog().GetAge().AsDuration()
	l.expired = max(answer.GetOldestSequence(), 1) - 1
	l.commits.note(now, l.commit)
	if first, last := answer.GetLog().GetFirstIndex(), answer.GetLog().GetLastIndex(); first > 0 && last >= first {
		l.meanBytes = float64(answer.GetLog().GetBytes()) / float64(last-first+1)
	}
	for _, t := range answer.GetTransfers() {
		l.waiting = l.waiting || t.GetTo() == self && t.GetWaiting()
	}
}

// ExpiredAtLeader returns the newest entry that had expired at the leader's last report, or 0.
func (s *Progress) ExpiredAtLeader() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leader.expired
}

// Current reports whether a state with this applied index shows what the leader had committed when
// it last reported. After a start, or a time without reports, it must show all of it once. From
// then on, what is always in transit may be missing.
func (s *Progress) Current(applied uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	lag := s.leader.commit - min(s.leader.commit, applied)
	s.reached = s.reached || s.told && lag == 0
	return s.reached && lag <= cluster.MaxLag && s.cfg.Now().Sub(s.toldAt) < progressStale
}

// Facts adds the comparisons with the leader and the others to f.
func (s *Progress) Facts(f Facts) Facts {
	logTime := s.cfg.LogTime()
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Now()
	f.Progress = ProgressFacts{EntriesRate: s.applied.rate(now), BytesRate: s.bytes.rate(now), JournalRate: s.journal.rate(now), Told: s.told}
	st := &f.Progress
	fresh := !s.leader.at.IsZero() && now.Sub(s.leader.at) < progressStale
	switch {
	case f.Raft.State == raft.Leader:
		st.Known, st.Told, st.LagEntries = true, true, f.Raft.Commit-min(f.Raft.Commit, f.Raft.Applied)
	case f.Raft.LeaderKnown && fresh:
		st.Known = true
		st.LagEntries = s.leader.commit - min(s.leader.commit, f.Raft.Applied)
		st.LagBytes = uint64(float64(st.LagEntries) * s.leader.meanBytes)
		switch {
		case st.LagEntries > 0 && logTime == 0: // it has no state, so it lacks everything
			st.Lag = s.leader.oldest
		case st.LagEntries > 0:
			st.Lag = max(time.Duration(s.leader.logTime-logTime), 0)
		}
	}
	st.Waiting = fresh && s.leader.waiting
	st.Phase = phase(&f, s.cfg.Gate)
	st.Left = s.left(&f, now)
	f.History = s.historyFacts(now, f.Holding())
	return f
}

// left estimates how long this member needs to catch up. Only entries that it applies faster than
// new ones are committed reduce the lag.
func (s *Progress) left(f *Facts, now time.Time) time.Duration {
	switch {
	case f.Install != nil:
		return f.Install.left(now)
	case f.Progress.Behind():
		if gain := f.Progress.EntriesRate - s.leader.commits.rate(now); gain > 0 {
			return seconds(float64(f.Progress.LagEntries) / gain)
		}
	case f.Progress.Phase == PhaseJournal && f.Progress.JournalRate > 0:
		return seconds(float64(f.Journal.MissingBytes) / f.Progress.JournalRate)
	}
	return 0
}

// left estimates how long the rest of a snapshot takes at the current speed. 0: not known.
func (i *InstallFacts) left(now time.Time) time.Duration {
	if i.PagesDone <= i.PagesReused || i.PagesDone >= i.PagesTotal {
		return 0
	}
	// Reused pages take almost no time.
	perPage := now.Sub(i.Since).Seconds() / float64(i.PagesDone-i.PagesReused)
	return seconds(perPage * float64(i.PagesTotal-i.PagesDone))
}

func seconds(s float64) time.Duration { return time.Duration(min(s, 1e9) * float64(time.Second)) }

// meter measures how fast a number has grown during the last rateWindow.
type meter struct{ samples []sample }

type sample struct {
	at    time.Time
	value uint64
}

// note records the current value. If the value has become smaller, it starts again.
func (m *meter) note(now time.Time, value uint64) {
	if n := len(m.samples); n > 0 && value < m.samples[n-1].value {
		m.samples = m.samples[:0]
	}
	m.samples = append(m.samples, sample{now, value})
	for len(m.samples) > 2 && now.Sub(m.samples[1].at) >= rateWindow {
		m.samples = m.samples[1:]
	}
}

// rate returns the growth per second. 0: not known, or no growth.
func (m *meter) rate(now time.Time) float64 {
	n := len(m.samples)
	if n < 2 || now.Sub(m.samples[n-1].at) >= rateWindow {
		return 0
	}
	first, last := m.samples[0], m.samples[n-1]
	took := last.at.Sub(first.at).Seconds()
	if took <= 0 {
		return 0
	}
	return float64(last.value-first.value) / took
}
