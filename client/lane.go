package client

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/overload"
)

// Bounds of what a lane packs and keeps in flight.
const (
	// maxRequests may be in flight on a stream, maxPartialRequests of them not full: see due.
	maxRequests        = 16
	maxPartialRequests = 2
	// A request takes waiting calls up to these bounds. A larger call is sent alone.
	packBytes      = 128 << 10
	packOperations = 2000
	// silence is how long an answer may be overdue, with nothing else heard from the member, before
	// the client closes the connection.
	silence = 2 * time.Second
	// leaderSilence replaces silence for a leader that answers probes. One commit can wait for
	// several syncs. By default, a member whose disk hangs exits after this time.
	leaderSilence = 10 * time.Second
)

// lane sends the submits of all callers to one member, over one stream at a time.
//
// The problem. Thousands of goroutines may each submit one operation. A message for each would cost
// the member far more than the operation itself. But a single caller must not wait for a batch to
// fill, and each caller must learn whether its own operations may have been sent.
//
// So callers put their calls into a queue. The lane's goroutine (run) is the only sender. It packs
// waiting calls into one request, and keeps only a few requests in flight: see due. While these are
// on their way, new calls collect, so the batches grow with the load and no timer is needed.
//
// The invariants:
//
//   - A call is waiting, sent, given up or answered (callState). Its state changes only under mu,
//     and never goes back. Its caller gets exactly one answer, by the call's deadline. Before that,
//     the caller may be told that the call has stalled: see stalledTries.
//   - A call counts as sent from the moment it is packed. If it fails before that, it is "not done"
//     and will never be sent. If it fails later, its outcome is unknown, unless the member says
//     otherwise.
//   - A call is never split, so a group stays in one request.
//   - The lane never retries. Client.submit does, with a new call and the same ids.
//
// In an overload, a window limits what is in flight (window.go), late calls are shed (shed.go), and
// calls that finish work go first (finishing.go).
//
// An example. A submits, and its call goes out at once. B, C and D submit while that request is in
// flight, and share the next one. C's context ends before the answer comes, so C gets an unknown
// outcome. B and D get their results, and C's are dropped.
type lane struct {
	endpoint string
	open     func(context.Context) (submitStream, error)
	clock    *logClock
	log      hclog.Logger
	heard    func(took time.Duration) // called for each answer

	mu       sync.Mutex
	wake     *sync.Cond // something below changed
	closed   bool       // no more calls are accepted
	broken   bool       // the current stream has ended
	queue    []*call    // in order of arrival; skip those that were given up
	inflight map[uint64]*request
	// waiting is the bytes of operations in queue, calls the number of calls in flight,
	// partialRequests the number of requests in flight that are not full.
	waiting, calls, partialRequests int
	// lastBatchSize is how many calls the newest answer was for.
	lastBatchSize int
	noDelayUntil  time.Time     // until then, no request waits for more calls
	yield         func()        // lets other goroutines run; runtime.Gosched
	tag           uint64        // of the newest request
	lastSent      time.Time     // of the newest request
	lastTook      time.Duration // from request to results, for the newest results
	lastResponse  time.Time
	progress      time.Time // when the member was last seen to commit
	leads         bool      // according to the member's newest answer to a probe
	alarm         alarm

	window  window
	latency overload.Latency
	hasShed bool // since the last request
	// urgent has the calls that overtake those in queue. urgentRequests counts theirs in flight.
	urgent         []*call
	urgentRequests int
}

func newLane(endpoint string, open func(context.Context) (submitStream, error), clock *logClock, log hclog.Logger) *lane {
	l := &lane{endpoint: endpoint, open: open, clock: clock, log: log, inflight: make(map[uint64]*request), yield: runtime.Gosched}
	l.wake = sync.NewCond(&l.mu)
	l.alarm.ring = l.expire
	l.heard = func(time.Duration) {}
	return l
}

// enqueue adds a call to the lane. The answer comes on c.done, unless the caller leaves first.
func (l *lane) enqueue(c *call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		c.state = callAnswered
		c.done <- answer{failure: notSent(l.endpoint, codes.Unavailable, "the connection is closed", nil)}
		return
	}
	if l.window.isLimited() && l.window.used == 0 && time.Since(l.lastResponse) > silence {
		l.window.size = 0 // the report of a backlog is out of date
	}
	if c.urgent && (l.window.isLimited() || !l.hasRoom()) {
		l.urgent = append(l.urgent, c)
	} else {
		l.queue = append(l.queue, c)
		l.waiting += len(c.operations)
	}
	l.alarm.by(l.endOf(c))
	if l.due() {
		l.wake.Broadcast()
	}
}

func (l *lane) hasCalls() bool { return len(l.queue)+len(l.urgent) > 0 }

// ask enqueues a call and waits for its answer. The lane always answers in time. The caller may
// leave earlier.
func (l *lane) ask(ctx context.Context, c *call) answer {
	l.enqueue(c)
	a := l.await(ctx, c)
	if a.failure == nil && c.door != nil {
		c.door.Answered()
	}
	return a
}

// await waits until a call is answered or stalls, or until ctx ends.
func (l *lane) await(ctx context.Context, c *call) answer {
	select {
	case a := <-c.done:
		return a
	case <-ctx.Done():
	}
	if f := l.leave(c, ctx.Err()); f != nil {
		return answer{failure: f}
	}
	return <-c.done
}

// leave gives up a call whose caller no longer waits. nil: the answer is in done, or will be at
// once.
func (l *lane) leave(c *call, cause error) *failure {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.state >= callLeft {
		return nil
	}
	f := l.giveUp(c, time.Now(), cause)
	if l.due() {
		l.wake.Broadcast()
	}
	return f
}

// giveUp ends a call that the member has not answered in time. If it was not sent yet, it never
// will be. If it was sent, it may still reach the member. When all calls of a request are given up,
// the request no longer delays others. The caller holds the lane's mutex.
func (l *lane) giveUp(c *call, now time.Time, cause error) *failure {
	f := notSent(l.endpoint, codes.DeadlineExceeded, "no answer in time", cause)
	if c.state == callWaiting && l.isOverloaded(now) && !now.Before(c.expires) {
		f = l.shed(cause)
	}
	f.maybe, f.silent = c.state == callSent, l.silent(now)
	c.state = callLeft
	if r := c.in; r != nil {
		if r.left++; r.left == len(r.calls) {
			l.unload(r)
		}
	}
	return f
}

// moveAll gives up all calls, because another member can answer them.
func (l *lane) moveAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for c := range l.openCalls {
		f := l.giveUp(c, now, errMoved)
		f.code, f.message = codes.Unavailable, status.Convert(errMoved).Message()
		c.done <- answer{failure: f}
	}
	l.prune()
}

// openCalls yields the calls whose callers wait. The caller holds the lane's mutex.
func (l *lane) openCalls(yield func(*call) bool) {
	each := func(calls []*call) bool {
		return !slices.ContainsFunc(calls, func(c *call) bool { return c.state < callLeft && !yield(c) })
	}
	if !each(l.queue) || !each(l.urgent) {
		return
	}
	for _, r := range l.inflight {
		if !each(r.calls) {
			return
		}
	}
}

// noteProbe records whether the member leads, and whether it has committed more of its log.
func (l *lane) noteProbe(leads, committed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leads = leads
	if leads && committed {
		l.progress = time.Now()
	}
}

// bytesInFlight returns the size of the requests that have no answer.
func (l *lane) bytesInFlight() (bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.inflight {
		bytes += r.size
	}
	return bytes
}

// silent reports whether the member seems to hang. It answers every request within that request's
// timeout, so an answer that is long overdue is a sign. Answers to other requests show that the
// stream is alive, and commits show that the member is only slow.
func (l *lane) silent(now time.Time) bool {
	for _, r := range l.inflight {
		if !now.Before(l.silentFrom(r)) {
			return true
		}
	}
	return false
}

// silentFrom returns when a request without an answer makes the member count as silent.
func (l *lane) silentFrom(r *request) time.Time {
	patience := silence
	if l.leads {
		patience = leaderSilence
	}
	heard := later(l.lastResponse, l.progress)
	return earlier(later(heard, r.sent).Add(patience), r.expires.Add(silence))
}
