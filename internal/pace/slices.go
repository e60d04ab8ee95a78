package pace

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	// shareOf is the part of the processors that one background job gets while callers are served:
	// one in so many.
	shareOf = 8
	// sliceRest is the rest between two slices. An overloaded process wakes up later than that, and
	// the next slice is longer in proportion, up to longestSlice. So the job keeps its share.
	sliceRest    = 2 * time.Millisecond
	longestSlice = 20 * time.Millisecond
	// callsLinger is for how long after a call the next one is expected.
	callsLinger = time.Second
)

// lastCall is when a caller was last served, in Unix nanoseconds. Like the processors that Slices
// shares out, it belongs to the whole process.
var lastCall atomic.Int64

// NoteCall makes background work give way for the next second.
func NoteCall() { lastCall.Store(time.Now().UnixNano()) }

// HasCallers reports whether a caller was served in the last second.
func HasCallers() bool { return time.Since(time.Unix(0, lastCall.Load())).Abs() < callsLinger }

// Slices makes long work in the background give way to callers: it cuts the work into slices, with
// a rest after each. Without callers, the work runs at full speed.
//
// Go lets a goroutine keep its processor for 10 ms, and a write that needs the processor several
// times would wait that long each time. runtime.Gosched does not shorten that wait: while
// goroutines are ready to run, Go looks for messages from the network only every 10 ms. That is
// often enough for heartbeats, so the limits for an overload can rely on it.
//
// One goroutine uses it at a time.
type Slices struct {
	Job  Job
	ends time.Time
}

// Rest sleeps if the present slice is used up. Call it every tenth of a millisecond or so, without
// a lock.
func (s *Slices) Rest() {
	now := time.Now()
	if now.Before(s.ends) {
		return
	}
	rested, processors := sliceRest, runtime.GOMAXPROCS(0)
	if !s.ends.IsZero() && processors < shareOf && HasCallers() {
		time.Sleep(sliceRest)
		rested = time.Since(now)
	}
	jobs[s.Job].slices.Add(1)
	s.ends = time.Now().Add(sliceAfter(rested, processors))
}

// sliceAfter returns for how long a job may work after a rest.
func sliceAfter(rested time.Duration, processors int) time.Duration {
	return min(rested*time.Duration(processors)/time.Duration(max(shareOf-processors, 1)), longestSlice)
}
