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

// pace limits all senders together to a number of rows per second. It is a token bucket, stored as
// the time at which the next row is due. It also limits the rows in flight, because rows that wait
// for a leader would all arrive at once.
type pace struct {
	every    time.Duration // between two rows
	most     int           // rows in flight
	underWay *semaphore.Weighted

	mu   sync.Mutex
	next time.Time
}

// newPace returns nil if there is no limit. A nil pace never waits.
func newPace(rate float64) *pace {
	if rate <= 0 {
		return nil
	}
	most := max(1, int(rate*maxBurst.Seconds()))
	return &pace{every: time.Duration(float64(time.Second) / rate), most: most, underWay: semaphore.NewWeighted(int64(most))}
}

// batch returns how many rows one call may have.
func (p *pace) batch() int {
	if p == nil {
		return batchRows
	}
	return min(batchRows, p.most)
}

// enter waits until this many rows may be sent, at most batch. Call leave after they were answered.
func (p *pace) enter(ctx context.Context, rows int) (leave func(), err error) {
	if p == nil {
		return func() {}, nil
	}
	if err := p.underWay.Acquire(ctx, int64(rows)); err != nil {
		return nil, err
	}
	leave = func() { p.underWay.Release(int64(rows)) }
	timer := time.NewTimer(p.take(time.Now(), rows))
	defer timer.Stop()
	select {
	case <-timer.C:
		return leave, nil
	case <-ctx.Done():
		leave()
		return nil, ctx.Err()
	}
}

// take reserves the turns of the next rows, and returns how long the last of them has to wait.
func (p *pace) take(now time.Time, rows int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch earliest := now.Add(-maxBurst); {
	case p.next.IsZero():
		p.next = now
	case p.next.Before(earliest):
		p.next = earliest
	}
	last := p.next.Add(time.Duration(rows-1) * p.every)
	p.next = last.Add(p.every)
	return last.Sub(now)
}
