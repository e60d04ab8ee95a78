package commit

import (
	"context"
	"sync"
)

// flight counts the proposals that are being made or are with raft. It allows at most max at once,
// and can pause new ones.
//
//	0 <= active <= max
type flight struct {
	max int

	mu     sync.Mutex
	active int
	// requests counts the requests of the active proposals.
	requests int
	pauses   int
	// changed is closed and replaced whenever waiters must check again.
	changed chan struct{}
}

func newFlight(limit int) *flight { return &flight{max: limit, changed: make(chan struct{})} }

// enter waits for a turn, which comes when enough requests wait: see queue.await. If closing is
// closed, it takes no turn and returns false.
func (f *flight) enter(closing <-chan struct{}, q *queue) bool {
	for {
		select {
		case <-closing:
			return false
		default:
		}
		f.mu.Lock()
		free := f.pauses == 0 && f.active < f.max
		if free && q.await(f.requests/2) {
			f.active++
			f.mu.Unlock()
			return true
		}
		changed := f.changed
		f.mu.Unlock()
		ready := q.ready
		if !free {
			ready = nil
		}
		select {
		case <-ready:
		case <-changed:
		case <-closing:
			return false
		}
	}
}

// carry records how many requests the latest proposal has.
func (f *flight) carry(requests int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requests += requests
}

// leave ends a turn and releases its requests.
func (f *flight) leave(requests int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.active--
	f.requests -= requests
	f.broadcast()
}

// pause lets no proposal start until resume is called. Calling resume again is harmless.
func (f *flight) pause() (resume func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pauses++
	var once sync.Once
	return func() {
		once.Do(func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.pauses--
			f.broadcast()
		})
	}
}

func (f *flight) paused() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pauses > 0
}

// idle waits until nothing is in flight.
func (f *flight) idle(ctx context.Context) error {
	for {
		f.mu.Lock()
		active, changed := f.active, f.changed
		f.mu.Unlock()
		if active == 0 {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (f *flight) load() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.active
}

func (f *flight) broadcast() {
	close(f.changed)
	f.changed = make(chan struct{})
}
