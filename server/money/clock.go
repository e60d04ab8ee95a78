package money

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Clock is the cluster's time. *leader.Clock implements it.
type Clock interface {
	// Known reports whether the time rests on more than this member's own clock.
	Known() bool
	// Jumped reports whether this member's clock has stepped since the voters' clocks were read.
	Jumped() bool
	// Compare reads the voters' clocks, and follows them.
	Compare(ctx context.Context, term uint64) error
	// PassWrite returns why the time is not good for writes, or nil.
	PassWrite() *outcome.Failure
}

// checkClock returns why a leader's time is not good for writes, or nil. The leader reads the
// voters' clocks only once a second, and must not judge a call by the time before a step. So
// checkClock reads them first if this member's clock has stepped, or the caller's clock is ahead.
// If they cannot be read, as while machines resume one by one, the caller must try again.
func (m *Service) checkClock(ctx context.Context, callerIsAhead bool) *outcome.Failure {
	clock := m.cfg.Clock
	if clock == nil {
		return nil
	}
	if term, leads := cluster.Leads(m.cfg.Raft); leads && (callerIsAhead || clock.Jumped()) {
		if err := clock.Compare(ctx, term); err != nil {
			return outcome.Retryable("a clock may have stepped, and the voters' clocks cannot be read: %v; try again", err)
		}
	}
	return clock.PassWrite()
}

// readTime returns the time at which reads show the state, or 0 for its log time. A member that has
// not heard from a leader does not trust its own clock.
func (m *Service) readTime() int64 {
	if m.cfg.Clock == nil || !m.cfg.Clock.Known() {
		return 0
	}
	return m.cfg.Coalescer.ReadTime()
}

const (
	// freshLogTime is how old log time may be without a read waiting for what has fallen due. It
	// spares the reads of a busy cluster a wait for the next commit.
	freshLogTime = 10 * time.Millisecond
	// dueWait bounds that wait, because reads must go on when nothing can be committed.
	dueWait = 250 * time.Millisecond
)

// awaitDue makes a leader's read wait if a hold, a grant or an allowance has fallen due since the
// last entry. The leader would write that within its next step anyway, so the read adds no write.
func (m *Service) awaitDue(ctx context.Context) {
	_ = m.checkClock(ctx, false) // reads go on while writes are stopped
	now := m.readTime()
	applied, overdue := m.overdue(now)
	if !overdue || m.cfg.Wake == nil {
		return
	}
	m.cfg.Wake()
	ctx, cancel := context.WithTimeout(ctx, dueWait)
	defer cancel()
	for overdue && m.cfg.Store.WaitApplied(ctx, applied+1) == nil {
		applied, overdue = m.overdue(now)
	}
}

// overdue reports whether something has fallen due between log time and now. It also returns the
// index of the state.
func (m *Service) overdue(now int64) (applied uint64, overdue bool) {
	m.cfg.Store.ReadIndexed(func(s *ledger.State, index uint64) {
		due, ok := s.NextDue()
		applied, overdue = index, ok && due <= now && now-s.LogTime() > int64(freshLogTime)
	})
	return applied, overdue
}
