package stopwatch

import (
	"sync"
	"time"
)

const (
	// Slow is the duration from which a call counts as waiting, for its whole length.
	Slow = 500 * time.Millisecond
	// Window is the period that a Tally calls recent.
	Window = time.Minute
	// failureTime is for how long one failure counts.
	failureTime = time.Second
	// queued is the duration from which a call has evidently waited for its turn.
	queued = Slow / 10
)

// Meter measures for how long calls wait or fail. It counts time, and overlapping calls count once,
// so the number of calls neither hides a stall nor inflates it. It has no goroutine. The zero value
// is ready, and a nil Meter measures nothing.
type Meter struct {
	mu sync.Mutex
	// oldest and newest are the ends of the list of open calls.
	oldest, newest   *Call
	waiting, failing spans
	failures         uint64
	// started is when the last call began, and advanced when the last queued one ended.
	started, advanced time.Time
}

// Call is an open call.
type Call struct {
	meter        *Meter
	began        time.Time
	older, newer *Call
}

// Totals is what a Meter shows. It includes the calls that are still open.
type Totals struct {
	Waiting, Failing Tally
	Failures         uint64
	// Stuck is for how long a call has been open while no queued call has ended. It stays short
	// under overload, because the queue keeps moving.
	Stuck time.Duration
}

// Tally adds up periods.
type Tally struct {
	// Total is their length, and Recent their length within the Window.
	Total, Recent time.Duration
	// Ended is the end of the last period in the Window, or zero.
	Ended time.Time
}

// Start begins a call. Stop it exactly once.
func (m *Meter) Start() *Call {
	c := &Call{meter: m, began: time.Now()}
	if m == nil {
		return c
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c.older = m.newest
	if c.older == nil {
		m.oldest = c
	} else {
		c.older.newer = c
	}
	m.newest, m.started = c, c.began
	return c
}

// IsSlow reports whether the call counts as waiting.
func (c *Call) IsSlow() bool { return time.Since(c.began) >= Slow }

// Stop ends the call.
func (c *Call) Stop(failed bool) {
	m := c.meter
	if m == nil {
		return
	}
	took := time.Since(c.began)
	now := c.began.Add(took) // saves reading the wall clock
	m.mu.Lock()
	defer m.mu.Unlock()
	if took >= queued {
		m.advanced = now
		m.countOldest(now)
	}
	if failed {
		m.failures++
		m.failing.add(now.Add(-failureTime), now)
	}
	if c.older == nil {
		m.oldest = c.newer
	} else {
		c.older.newer = c.newer
	}
	if c.newer == nil {
		m.newest = c.older
	} else {
		c.newer.older = c.older
	}
}

// Paused notes that the process has just stood still. Calls that arrived meanwhile have waited
// where the Meter cannot see them, so the pause counts if there was a recent call.
func (m *Meter) Paused(length time.Duration) {
	if m == nil || length < Slow {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if now := time.Now(); now.Sub(m.started) < length+Window {
		m.countOldest(now)
		m.waiting.add(now.Add(-length), now)
	}
}

// Read returns the present totals.
func (m *Meter) Read() Totals {
	if m == nil {
		return Totals{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	m.countOldest(now)
	t := Totals{Waiting: m.waiting.tally(now), Failing: m.failing.tally(now), Failures: m.failures}
	if m.oldest != nil {
		t.Stuck = min(now.Sub(m.oldest.began), now.Sub(m.advanced))
	}
	return t
}

// countOldest counts the wait of the oldest open call, which covers the waits of all others.
func (m *Meter) countOldest(now time.Time) {
	if m.oldest != nil && now.Sub(m.oldest.began) >= Slow {
		m.waiting.add(m.oldest.began, now)
	}
}

// spans is a union of periods, which are added in the order of their ends.
type spans struct {
	total  time.Duration
	recent []span
}

type span struct{ from, to time.Time }

func (s *spans) add(from, to time.Time) {
	if n := len(s.recent); n == 0 || from.After(s.recent[n-1].to) {
		s.recent = append(s.recent, span{from, from})
	}
	if last := &s.recent[len(s.recent)-1]; to.After(last.to) {
		s.total += to.Sub(last.to)
		last.to = to
	}
	for to.Sub(s.recent[0].to) > Window {
		s.recent = s.recent[1:]
	}
}

func (s *spans) tally(now time.Time) Tally {
	t := Tally{Total: s.total}
	for _, p := range s.recent {
		if left := Window - now.Sub(p.to); left > 0 {
			t.Recent += min(p.to.Sub(p.from), left)
			t.Ended = p.to
		}
	}
	return t
}
