package client

import (
	"sync/atomic"
	"time"
)

// logClock is the local clock, corrected to the cluster's time. A host with a wrong clock would
// otherwise stamp operations as too early or too old.
//
// The answer to a change says when the leader stamped it. That was between sending and receiving,
// so the cluster is ahead by something in [stamp - received, stamp - sent]. The correction changes
// only if it lies outside this range, and no further than needed. If the clocks agree, it stays
// zero. If the local clock steps, the correction is dropped: the clock has probably been set right.
type logClock struct {
	local func() time.Time
	ahead atomic.Int64 // nanoseconds to add to local
	// learned is when a correction other than zero was last confirmed.
	learned atomic.Pointer[clockMoment]
}

// clockMoment is one moment, by the local clock in Unix nanoseconds and by the monotonic clock.
type clockMoment struct {
	local     int64
	monotonic time.Time
}

// leastStep is the smallest step of the local clock that drops the correction. It is half of what
// the cluster tolerates.
const leastStep = 30 * time.Second

// now returns the corrected time.
func (c *logClock) now() time.Time {
	local, ahead := c.local(), c.ahead.Load()
	if ahead != 0 && c.hasStepped(local) {
		c.ahead.CompareAndSwap(ahead, 0)
		return local
	}
	return local.Add(time.Duration(ahead))
}

// hasStepped reports whether the local clock has stepped since the correction was learned.
func (c *logClock) hasStepped(local time.Time) bool {
	then := c.learned.Load()
	return then != nil && (time.Duration(local.UnixNano()-then.local)-time.Since(then.monotonic)).Abs() > leastStep
}

// observe learns from an answer that just came: the call took this long and was stamped at stamp
// (Unix ns, 0: none).
func (c *logClock) observe(took time.Duration, stamp int64) {
	if stamp <= 0 {
		return
	}
	local := c.local().UnixNano()
	lowest := stamp - local
	highest := lowest + int64(took)
	ahead := c.ahead.Load()
	corrected := min(max(ahead, lowest), highest)
	if corrected != 0 {
		c.learned.Store(&clockMoment{local, time.Now()})
	}
	if corrected != ahead {
		// If another goroutine was faster, this observation is lost. The next ones make up for it.
		c.ahead.CompareAndSwap(ahead, corrected)
	}
}

// Now returns this machine's time, corrected to the cluster's by the answers to this Client's
// changes. Operations without an issued_at are stamped with it.
func (c *Client) Now() time.Time { return c.clock.now() }
