package overload

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// minTimeout is the shortest wait after which a caller that leaves counts as timed out.
	minTimeout = 250 * time.Millisecond
	// timeoutLifetime is how long a door remembers a caller's timeout.
	timeoutLifetime = 30 * time.Second
	// A timeout is learned from minDepartures. Every answersPerDeparture answers cancel one of
	// them.
	minDepartures, answersPerDeparture = 8, 16
)

// Timeout estimates how long a door's caller waits. HTTP and Redis callers send no deadline, but
// close their connections. The estimate ends no call: it only decides which calls are late.
//
// Many programs may share a token, so rare departures say nothing about the callers that stay.
type Timeout struct {
	latest atomic.Pointer[departure]
	// evidence is the number of answers that would cancel all departures.
	evidence atomic.Int64
}

type departure struct{ began, left time.Time }

// Left notes that the caller has just stopped waiting for a request that began at that time.
func (t *Timeout) Left(began time.Time) {
	const enough = minDepartures * answersPerDeparture
	if now := time.Now(); now.Sub(began) >= minTimeout && t.evidence.Add(answersPerDeparture) >= enough {
		t.evidence.Store(enough)
		t.latest.Store(&departure{began, now})
	}
}

// Answered notes that a call has got its results.
func (t *Timeout) Answered() {
	if t.evidence.Load() > 0 {
		t.evidence.Add(-1)
	}
}

// Within returns the estimate, or limit if that is less or if few callers have left lately.
func (t *Timeout) Within(limit time.Duration) time.Duration {
	if d := t.latest.Load(); d != nil && time.Since(d.left) < timeoutLifetime {
		return min(limit, d.left.Sub(d.began))
	}
	return limit
}

type doorKey struct{}

// ForDoor marks the calls that a door makes for a caller. The Go client keeps them in order.
func ForDoor(ctx context.Context, t *Timeout) context.Context {
	return context.WithValue(ctx, doorKey{}, t)
}

// OfDoor returns what ForDoor was given, or nil if no door makes the call.
func OfDoor(ctx context.Context) *Timeout {
	t, _ := ctx.Value(doorKey{}).(*Timeout)
	return t
}
