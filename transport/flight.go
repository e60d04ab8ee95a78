package transport

import (
	"context"
	"sync"
	"time"
)

// A member syncs each append by itself, so an append that queues there only adds latency. Two in
// flight keep a near member busy. A distant member gets more, spread over the round trip, and no
// faster than it has stored the previous ones.

const (
	// minDepth appends may be in flight unless the disk is slow, and never more than maxDepth.
	minDepth = 2
	maxDepth = 48
	// maxFlightBytes is the size of the appends in flight at which no further one is sent.
	maxFlightBytes = 16 << 20
	// minSpacing is the shortest pause before an append beyond minDepth.
	minSpacing = 10 * time.Millisecond
	// slowSync is how much longer than four round trips an append takes on a slow disk. Such a disk
	// gets one small append at a time: a second one would save a round trip, and cost a sync.
	slowSync = 100 * time.Millisecond
)

// flight bounds the unanswered appends of a pipeline. One goroutine sends, and another one reports
// the answers.
type flight struct {
	roundTrip func() time.Duration
	landed    chan struct{} // wakes the sender

	mu             sync.Mutex
	appends, bytes int
	lastSent       time.Time
	// took is how long the last answered append with entries took.
	took time.Duration
}

func newFlight(roundTrip func() time.Duration) *flight {
	return &flight{roundTrip: roundTrip, landed: make(chan struct{}, 1)}
}

// awaitRoom waits until another append may be sent. It returns false if ctx ends first.
func (f *flight) awaitRoom(ctx context.Context) bool {
	for {
		var spaced <-chan time.Time
		if pause, room := f.room(); room && pause <= 0 {
			return true
		} else if room {
			spaced = time.After(pause)
		}
		select {
		case <-spaced:
		case <-f.landed:
		case <-ctx.Done():
			return false
		}
	}
}

// room reports whether another append may be sent without a further answer, and after what pause.
func (f *flight) room() (pause time.Duration, room bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	roundTrip := f.roundTrip()
	awaitsSlowSync := f.took > slowSync+4*roundTrip && f.bytes > 0 && f.bytes < defaultMaxAppendBytes
	if awaitsSlowSync || f.bytes >= maxFlightBytes {
		return 0, false
	}
	if f.appends < minDepth {
		return 0, true
	}
	if f.took == 0 { // the speed of the member's disk is not known yet
		return 0, false
	}
	spacing := max(f.took-roundTrip, minSpacing)
	return spacing - time.Since(f.lastSent), f.appends < min(minDepth+int(roundTrip/spacing), maxDepth)
}

// launch counts an append as sent.
func (f *flight) launch(bytes int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.appends++
	f.bytes += bytes
	f.lastSent = time.Now()
}

// land counts an append as answered.
func (f *flight) land(bytes int, took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.appends--
	f.bytes -= bytes
	if bytes > 0 {
		f.took = took
	}
	select {
	case f.landed <- struct{}{}:
	default:
	}
}

func (f *flight) isEmpty() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.appends == 0
}
