package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/wait"
)

// staleShare is the part of its timeout after which a call is shed along with a late one.
const staleShare = 4

// shedLate sheds the late calls of a queue. A shed call shows that the backlog is no burst that
// fits, so the stale calls with a similar timeout go too. Otherwise the backlog would delay new
// calls for twice that timeout after the load has fallen. The caller holds the lane's mutex.
func (l *lane) shedLate(queue []*call, now time.Time) {
	if !l.window.isLimited() {
		return
	}
	missed := l.shedIf(queue, func(c *call) bool { return l.latency.IsLate(c.began, c.neededBy(), now) })
	if missed == 0 {
		return
	}
	l.shedIf(queue, func(c *call) bool { return c.timeout() <= 2*missed && now.Sub(c.began) > c.timeout()/staleShare })
}

// shedIf sheds the chosen calls, if the other calls would fill the window. A call that finishes
// work gives way only to other such calls. It returns the longest timeout of a shed call, or 0.
func (l *lane) shedIf(queue []*call, chosen func(*call) bool) (longest time.Duration) {
	others, finishing := 0, 0 // operations behind c
	for _, c := range slices.Backward(queue) {
		switch {
		case c.state != callWaiting:
		case !chosen(c):
			others += c.count
			if c.finishes {
				finishing += c.count
			}
		case finishing >= l.window.size, others >= l.window.size && !c.finishes:
			longest = max(longest, c.timeout())
			c.state = callLeft
			c.done <- answer{failure: l.shed(nil)}
		}
	}
	return longest
}

func (c *call) timeout() time.Duration { return c.neededBy().Sub(c.began) }

// neededBy returns when the answer must have arrived.
func (c *call) neededBy() time.Time {
	if c.door == nil {
		return c.expires
	}
	return c.began.Add(c.door.Within(c.expires.Sub(c.began)))
}

// shed returns the failure of a call that an overload has kept in the lane. The caller holds the
// lane's mutex.
func (l *lane) shed(cause error) *failure {
	l.hasShed = true
	f := notSent(l.endpoint, codes.ResourceExhausted, overload.Message, cause)
	f.shed = true
	return f
}

// isOverloaded reports whether the member has a backlog, and still commits. The caller holds the
// lane's mutex.
func (l *lane) isOverloaded(now time.Time) bool {
	return l.window.isLimited() && now.Sub(l.progress) < silence
}

// adjustWindow learns from the answer to a request. The caller holds the lane's mutex.
func (l *lane) adjustWindow(r *request, got *response, now time.Time) {
	if got.failure == nil {
		l.latency.Observe(r.sent, now)
	}
	if got.failure == nil || got.queueDelay > 0 {
		l.window.answered(r.load, now.Sub(r.sent), got.queueDelay, l.hasCalls())
	}
	code := codes.Code(got.failure.GetCode())
	// A very short deadline passes without any backlog.
	timedOut := (code == codes.DeadlineExceeded || now.After(r.expires)) && now.Sub(r.sent) > overload.TargetDelay
	if timedOut && l.window.isLimited() || overload.Is(code, got.failure.GetFailure().GetReason()) {
		l.latency.Missed(now)
		l.window.halve(r.load)
	}
}

// delayOutage keeps a call that was shed until its deadline, if the client bills later. Its failure
// counts as an outage, which must begin no sooner than after a call without an answer.
func (c *Client) delayOutage(ctx context.Context, deadline time.Time) {
	if c.config.charges.billLater == nil {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.closing, cancel)()
	_ = wait.For(ctx, time.Until(deadline)) // the call fails in any case
}
