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
)

// Timeout estimates how long a door's caller waits. HTTP and Redis callers send no deadline, but
// close their connections. The estimate ends no call: it only decides which calls are late.
type Timeout struct{ latest atomic.Pointer[departure] }

type departure struct{ began, left time.Time }

// Left notes that the caller has just stopped waiting for a request that began at that time.
func (t *Timeout) Left(began time.Time) {
	if now := time.Now(); now.Sub(began) >= minTimeout {
		t.latest.Store(&departure{began, now})
	}
}

// Within returns the estimate, or limit if that is less or if no caller has left lately.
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
