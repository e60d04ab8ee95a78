package webhook

import (
	"math/rand/v2"
	"time"
)

// Pauses while a receiver accepts nothing.
const (
	firstPause = 100 * time.Millisecond
	maxPause   = 30 * time.Second
	// maxRetryAfter limits the pause that a receiver can ask for.
	maxRetryAfter = 10 * time.Minute
)

// pause returns the time to wait after so many failures in a row. It doubles from first up to most,
// less a random part of up to a quarter.
func pause(failures int, first, most time.Duration) time.Duration {
	d := min(first<<min(failures-1, 20), most)
	return d - rand.N(d/4+1) // jitter is no secret
}

// backoff slows all requests down while the receiver accepts none. They are then sent one at a
// time.
type backoff struct {
	most time.Duration
	// failures counts the failures since the last accepted event. The newest was at failedAt.
	failures int
	failedAt time.Time
	// until is the end of the pause, and asked is the end of the one that the receiver asked for.
	until, asked time.Time
}

func (b *backoff) active() bool { return b.failures > 0 }

func (b *backoff) reset() { b.failures, b.until = 0, time.Time{} }

// note takes in the answer to a request that was sent at a time. Requests that were in flight
// together count as one failure.
func (b *backoff) note(a *answer, sent, now time.Time) {
	if a.accepted() {
		b.reset()
		return
	}
	if a.retryAfter > 0 {
		b.asked = now.Add(min(a.retryAfter, maxRetryAfter))
	}
	if !b.active() || !sent.Before(b.failedAt) {
		b.failures++
		b.failedAt, b.until = now, now.Add(pause(b.failures, firstPause, b.most))
	}
}

// ends returns the time from which a request may be sent.
func (b *backoff) ends() time.Time { return later(b.until, b.asked) }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
