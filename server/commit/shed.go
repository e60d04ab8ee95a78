package commit

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/server/outcome"
)

// committed notes how long a proposal took.
func (q *queue) committed(proposed, now time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.latency.Observe(proposed, now)
}

func (q *queue) isLate(p *pending, now time.Time) bool {
	deadline, has := p.ctx.Deadline()
	return has && q.latency.IsLate(p.admitted, deadline, now)
}

// isOverloaded reports whether a caller's requests that are not late would fill its share of all
// proposals in flight. So a caller's requests give way only to its own. It needs the lock.
func (q *queue) isOverloaded(l *lane, now time.Time) bool {
	ops, bytes := q.inFlight*q.proposalOps, q.inFlight*q.proposalBytes
	if q.ops < ops && q.bytes < bytes {
		return false
	}
	callers := len(q.lanes.byCaller)
	for p := l.tail; p != nil && ops > 0 && bytes > 0; p = p.prev {
		if !q.isLate(p, now) {
			ops -= callers * p.Count
			bytes -= callers * p.size()
		}
	}
	return ops <= 0 || bytes <= 0
}

// noteBacklog records that a proposal is full, and leaves requests waiting. It needs the lock.
func (q *queue) noteBacklog(proposal []*pending, now time.Time) {
	q.backlogAt.Store(&now)
	for _, p := range proposal {
		p.delay = max(now.Sub(p.admitted)-q.latency.RoundTrip()/2, 0) // slow commits need a longer queue
	}
}

// dropped returns the failure of a request whose context has ended in the queue. If the deadline
// passed while the backlog moved, the request counts as shed, so its caller stays with this leader.
func (q *queue) dropped(p *pending) *outcome.Failure {
	at := q.backlogAt.Load()
	if at != nil && time.Since(*at) < time.Since(p.admitted)/2 && !errors.Is(p.ctx.Err(), context.Canceled) {
		return outcome.Shed()
	}
	return overdue(p.ctx)
}
