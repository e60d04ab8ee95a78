package money

import (
	"context"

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
	Compare(ctx context.Context, term uint64)
	// PassWrite returns why the time is not good for writes, or nil.
	PassWrite() *outcome.Failure
}

// checkClock returns why a leader's time is not good for writes, or nil. The leader reads the
// voters' clocks only once a second, and must not judge a call by the time before a step. So
// checkClock reads them first if this member's clock has stepped, or if the caller's clock is ahead.
func (m *Service) checkClock(ctx context.Context, callerIsAhead bool) *outcome.Failure {
	clock := m.cfg.Clock
	if clock == nil {
		return nil
	}
	if term, leads := cluster.Leads(m.cfg.Raft); leads && (callerIsAhead || clock.Jumped()) {
		clock.Compare(ctx, term)
	}
	return clock.PassWrite()
}
