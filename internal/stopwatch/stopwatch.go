// Package stopwatch times work that is done again and again, and that may hang.
package stopwatch

import (
	"sync"
	"time"
)

// Watch times one run at a time. Any goroutine may read it. The zero value is ready.
type Watch struct {
	mu           sync.Mutex
	began, ended time.Time
	last         time.Duration
}

// Reading is what a Watch shows.
type Reading struct {
	// Last is how long the last finished run took, and Ended is when it ended. Zero: there was
	// none.
	Last  time.Duration
	Ended time.Time
	// Running is how long the current run has taken so far, or 0.
	Running time.Duration
}

// Longest returns the time of the last run, or of the current one once that is longer.
func (r Reading) Longest() time.Duration { return max(r.Last, r.Running) }

// Start begins a run. A run that was not stopped does not count.
func (w *Watch) Start() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = time.Now()
}

// Stop ends the run and returns how long it took.
func (w *Watch) Stop() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = time.Now()
	w.last = w.ended.Sub(w.began)
	w.began = time.Time{}
	return w.last
}

// Read returns the present times.
func (w *Watch) Read() Reading {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := Reading{Last: w.last, Ended: w.ended}
	if !w.began.IsZero() {
		r.Running = time.Since(w.began)
	}
	return r
}
