package client

import (
	"slices"
	"time"
)

// due reports whether to send a request. The first one goes at once. A second one goes when at
// least half as many calls wait as are in flight, and further ones only when they are full. So a
// single caller never waits for others, and many callers share two requests without a timer: a call
// goes out after two answers at the latest. More and smaller requests would cost the members more
// than they would save the callers. The caller holds the lane's mutex.
func (l *lane) due() bool {
	if l.urgentDue() {
		return true
	}
	n := len(l.queue)
	if n == 0 || !l.hasRoom() {
		return false
	}
	if l.queue[0].skipped || l.lastTook > slowAnswer && time.Since(l.lastSent) > l.lastTook/slowRequests {
		return true
	}
	return l.waiting >= packBytes || l.partialRequests < maxPartialRequests && n >= l.calls/2
}

func (l *lane) hasRoom() bool {
	return len(l.inflight)-l.urgentRequests < maxRequests && l.window.room() > 0
}

// If a member's results take longer than slowAnswer, a call that waited for them would lose much of
// its time. Up to slowRequests further requests are then spread over the time of one answer.
const (
	slowAnswer   = time.Second
	slowRequests = 8
)

// A request waits at most gatherFor for more calls, until the scheduler returns to it. If yielding
// takes longer, other work keeps this process busy. Then no request waits for gatherPause times as
// long as it took.
const (
	gatherFor   = 5 * time.Millisecond
	gatherPause = 10
)

// gather yields before a request goes, as long as further calls arrive. An answer wakes many
// callers. Without the yield, the first one that calls again would go out with the few that were as
// fast. The caller holds the lane's mutex, which is released meanwhile.
func (l *lane) gather() {
	began := time.Now()
	if l.lastBatchSize < 2 || began.Before(l.noDelayUntil) {
		return
	}
	for before := 0; len(l.queue) > before && l.waiting < packBytes; {
		before = len(l.queue)
		l.mu.Unlock()
		l.yield()
		l.mu.Lock()
		if took := time.Since(began); took > gatherFor {
			l.noDelayUntil = began.Add(gatherPause * took)
			return
		}
	}
}

// pack takes the oldest call, and the following ones that fit into its request. It skips calls with
// a very different deadline, which are then due at once. Each caller waits for its answer, so no
// caller's own calls change their order. pack returns nil if no call waits. The caller holds the
// lane's mutex.
func (l *lane) pack(now time.Time) (r *request, size int) {
	queue, room, urgent := l.queue, l.window.room(), l.urgentDue()
	if urgent {
		queue, room = l.urgent, max(room, l.window.size/reservedRequests)
	}
	l.shedLate(queue, now)
	for _, c := range queue {
		if c.state != callWaiting {
			continue
		}
		if r != nil && (!r.hasRoom(c, size) || r.count >= room) {
			break
		}
		if r != nil && !l.sharesTimeout(r, c, now) {
			c.skipped = c.skipped || !r.calls[0].skipped // otherwise, new calls would never collect
			continue
		}
		size += len(c.operations)
		if r == nil {
			r = &request{sent: now, expires: c.expires, latest: c.expires, urgent: urgent}
		}
		c.state, c.in = callSent, r
		r.calls = append(r.calls, c)
		r.count += c.count
		r.expires, r.latest = earlier(r.expires, c.expires), later(r.latest, c.expires)
		if c.alone {
			break
		}
	}
	l.prune()
	if !l.hasCalls() {
		l.latency.Drained()
	}
	return r, size
}

// hasRoom reports whether a request of this size can take another call.
func (r *request) hasRoom(c *call, size int) bool {
	return !c.alone && size+len(c.operations) <= packBytes && r.count+c.count <= packOperations
}

// sharesTimeout reports whether a call can share a request's timeout. That is the shortest of its
// calls', after which all are dropped. So their remaining times must be similar, unless the member
// has just answered in a fraction of the shortest.
func (l *lane) sharesTimeout(r *request, c *call, now time.Time) bool {
	shortest := earlier(r.expires, c.expires).Sub(now)
	if later(r.latest, c.expires).Sub(now) <= 2*shortest {
		return true
	}
	return shortest >= longestTry && l.lastTook > 0 && now.Sub(l.progress) < slowAnswer-l.lastTook
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// prune removes the calls that were sent or given up from the queue, and keeps its memory.
func (l *lane) prune() {
	l.urgent = slices.DeleteFunc(l.urgent, func(c *call) bool { return c.state != callWaiting })
	l.queue = slices.DeleteFunc(l.queue, func(c *call) bool {
		if c.state == callWaiting {
			return false
		}
		l.waiting -= len(c.operations)
		return true
	})
}
