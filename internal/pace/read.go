package pace

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// firstSlice is the processor time that a read may use at full speed. It is enough for an
	// ordinary page. readSlice is the processor time between two rests after that.
	firstSlice = 5 * time.Millisecond
	readSlice  = 500 * time.Microsecond
)

// lastWrite is when the log was last applied, in Unix nanoseconds.
var lastWrite atomic.Int64

// NoteWrite makes background work and long reads give way for the next second.
func NoteWrite() {
	now := time.Now().UnixNano()
	lastCall.Store(now)
	lastWrite.Store(now)
}

// Read makes a long read give way to writes. All long reads together get the processor time of one
// background job. Only processor time counts, so a read that waits for the disk delays no other.
//
// The system measures that time by thread. So the goroutine that starts a Read keeps its thread
// until Stop, and only that goroutine may use the Read.
type Read struct {
	began time.Duration // the thread's time when the slice began
	check time.Time     // the slice cannot be used up before this
	slice time.Duration
}

// StartRead begins a read's first slice. Call Stop afterwards.
func StartRead() *Read {
	runtime.LockOSThread()
	return &Read{began: ThreadTime(), slice: firstSlice}
}

// MarkLong shortens the first slice of a read that is known to be more than an ordinary page.
// Otherwise, a few callers that repeat such reads could occupy all processors.
func (r *Read) MarkLong() { r.slice, r.check = readSlice, time.Time{} }

// Stop ends the read.
func (r *Read) Stop() { runtime.UnlockOSThread() }

// Await gives up the thread during a call that may block for long.
func (r *Read) Await(call func() error) error {
	used := ThreadTime() - r.began
	runtime.UnlockOSThread()
	defer func() {
		runtime.LockOSThread()
		r.began = ThreadTime() - used
	}()
	return call()
}

// Due reports whether the present slice is used up.
func (r *Read) Due() bool {
	if time.Until(r.check) > 0 {
		return false
	}
	left := r.slice - (ThreadTime() - r.began)
	r.check = time.Now().Add(left)
	return left <= 0
}

// Rest begins the next slice. While there are writes, it first sleeps for the slice that has ended,
// or until ctx ends. Call it without a lock.
func (r *Read) Rest(ctx context.Context) {
	if time.Since(time.Unix(0, lastWrite.Load())).Abs() < callsLinger {
		cost := (ThreadTime() - r.began) * shareOf / time.Duration(runtime.GOMAXPROCS(0))
		if wait.For(ctx, longReads.reserve(cost)) != nil {
			longReads.reserve(-cost) // otherwise abandoned reads could delay the others without bound
		}
	}
	jobs[LongRead].slices.Add(1)
	r.began, r.slice = ThreadTime(), readSlice
}

// schedule hands out stretches of time, one after the other.
type schedule struct {
	mu   sync.Mutex
	free time.Time
}

var longReads schedule

// reserve takes the next stretch, and returns the time until its end. The stretch may begin a
// little in the past, so that reads keep their share if an overloaded process wakes them late.
func (s *schedule) reserve(length time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if earliest := time.Now().Add(-longestSlice); s.free.Before(earliest) {
		s.free = earliest
	}
	s.free = s.free.Add(length)
	return time.Until(s.free)
}

// ThreadTime returns the processor time that the calling thread has used. The simulator replaces
// it, because computing takes no virtual time.
var ThreadTime = func() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // without this clock, no read rests
	return time.Duration(t.Nano())
}
