// Package overload has the rule by which the leader and the Go client shed work: a late request
// gives way if requests that are not late can use the whole capacity. So a burst, a slow disk and
// an election shed nothing. internal/overload/README.md describes all of load control.
package overload

import (
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// TargetDelay is how long a request may wait behind the leader's backlog before its caller is told.
const TargetDelay = 100 * time.Millisecond

// Message is the text of the failure of a call that was shed.
const Message = "the cluster is overloaded, and could not have answered in time: send less, and retry after a pause"

// Is reports whether a failure means an overload. A lack of disk space or memory has a reason.
func Is(code codes.Code, reason ballastv1.Reason) bool {
	return code == codes.ResourceExhausted && reason == 0
}

// A request needs time for this many round trips. The margin is wide only after a request has
// missed its deadline, because until then the backlog may be a burst that fits.
const (
	usualMargin, wideMargin = 2, 6
	wideMarginFor           = 10 * time.Second
)

// Latency estimates the time from the end of a queue to the answer. It is the shorter of two
// successive round trips, so that a single stall does not count. Its owner must guard it.
type Latency struct {
	last, previous   time.Duration
	measured, missed time.Time
}

// Observe notes an answer to a request that left the queue at sent.
func (l *Latency) Observe(sent, now time.Time) {
	if !sent.Before(l.measured) {
		l.previous, l.last, l.measured = l.last, now.Sub(sent), now
	}
}

// RoundTrip returns the estimate.
func (l *Latency) RoundTrip() time.Duration { return min(l.last, l.previous) }

// Missed notes that a backlog has made a request time out after it left the queue.
func (l *Latency) Missed(now time.Time) { l.missed = now }

// Drained notes that the queue is empty, so the next backlog may be a burst again.
func (l *Latency) Drained() { l.missed = time.Time{} }

// IsLate reports whether a request that has waited since began may miss its deadline. A request
// that has hardly waited is never late, because no other request would have a better chance.
func (l *Latency) IsLate(began, deadline, now time.Time) bool {
	margin := time.Duration(usualMargin)
	if now.Sub(l.missed) < wideMarginFor {
		margin = wideMargin
	}
	return deadline.Sub(now) < margin*l.RoundTrip() && now.Sub(began) > deadline.Sub(began)/8
}
