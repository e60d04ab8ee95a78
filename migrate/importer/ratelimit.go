package importer

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

// maxBurst is how much of the time without sending is made up for at once. The rows in flight may
// be worth the same time. So after a failover, at most one second's worth of rows follows.
const maxBurst = 500 * time.Millisecond

// rateLimiter limits all senders together to a number of rows per second. It is a token bucket,
// stored as the time at which the next row is due. It also limits the rows in flight, because rows
// that wait for a leader would all arrive at once.
type rateLimiter struct {
	interval    time.Duration // between two rows
	maxInFlight int           // rows in flight
	inFlight    *semaphore.Weighted

	mu   sync.Mutex
	next time.Time
}

// newRateLimiter returns nil if there is no limit. A nil limiter never waits.
func newRateLimiter(rate float64) *rateLimiter {
	if rate <= 0 {
		return nil
	}
	maxInFlight := max(1, int(rate*maxBurst.Seconds()))
	return &rateLimiter{
		interval: time.Duration(float64(time.Second) / rate), maxInFlight: maxInFlight, inFlight: semaphore.NewWeighted(int64(maxInFlight)),
	}
}

// batch returns how many rows one call may have.
func (p *rateLimiter) batch() int {
	if p == nil {
		return batchRows
	}
	return min(batchRows, p.maxInFlight)
}

// acquire waits until this many rows may be sent, at most batch. Call release after they were
// answered.
func (p *rateLimiter) acquire(ctx context.Context, rows int) (release func(), err error) {
	if p == nil {
		return func() {}, nil
	}
	if err := p.inFlight.Acquire(ctx, int64(rows)); err != nil {
		return nil, err
	}
	release = func() { p.inFlight.Release(int64(rows)) }
	timer := time.NewTimer(p.reserve(time.Now(), rows))
	defer timer.Stop()
	select {
	case <-timer.C:
		return release, nil
	case <-ctx.Done():
		release()
		return nil, ctx.Err()
	}
}

// reserve takes the tokens for the next rows, and returns how long the last of them has to wait.
func (p *rateLimiter) reserve(now time.Time, rows int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch earliest := now.Add(-maxBurst); {
	case p.next.IsZero():
		p.next = now
	case p.next.Before(earliest):
		p.next = earliest
	}
	last := p.next.Add(time.Duration(rows-1) * p.interval)
	p.next = last.Add(p.interval)
	return last.Sub(now)
}
