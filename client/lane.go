package client

import (
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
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
	// connectTimeout bounds the opening of a stream.
	connectTimeout = 2 * time.Second
)

// submitStream is the part of a gRPC stream that a lane uses.
type submitStream interface {
	SendMsg(m any) error
	Recv() (response, error)
}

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
	l.queue = append(l.queue, c)
	l.waiting += len(c.operations)
	l.alarm.by(l.endOf(c))
	if l.due() {
		l.wake.Broadcast()
	}
}

// ask enqueues a call and waits for its answer. The lane always answers in time. The caller may
// leave earlier.
func (l *lane) ask(ctx context.Context, c *call) answer {
	l.enqueue(c)
	return l.await(ctx, c)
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
	if !each(l.queue) {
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

// run serves the lane until ctx ends. By then every call has an answer, and later calls fail at
// once.
func (l *lane) run(ctx context.Context) {
	stop := context.AfterFunc(ctx, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.closed = true
		l.wake.Broadcast()
	})
	defer stop()
	for l.waitForCalls() {
		if err := l.serve(ctx); err != nil {
			l.log.Debug("submit stream ended", "endpoint", l.endpoint, "error", err)
		}
	}
	l.failQueue(notSent(l.endpoint, codes.Unavailable, "the connection was closed before it was sent", nil))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.alarm.stop()
}

// waitForCalls waits until there is a call to open a stream for. It returns false once the lane is
// closed.
func (l *lane) waitForCalls() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.queue) == 0 && !l.closed {
		l.wake.Wait()
	}
	return !l.closed
}

// serve opens a stream and uses it until it breaks or the lane is closed.
func (l *lane) serve(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := l.openWithin(ctx, cancel)
	if err != nil {
		f := failureOf(context.Background(), l.endpoint, err)
		f.maybe = false // nothing was sent without a stream
		l.failQueue(f)
		return err
	}
	l.begin()
	received := make(chan error, 1)
	go func() { received <- l.receive(stream) }()
	err = l.send(stream)
	broke := errors.Is(err, io.EOF) && ctx.Err() == nil
	cancel()
	if receiveErr := <-received; err == nil || errors.Is(err, io.EOF) {
		err = receiveErr // this error says why; the sender only sees that the stream ended
	}
	// The receiver may see the cancellation above before the cause.
	if errors.Is(err, io.EOF) || broke && status.Code(err) == codes.Canceled {
		err = status.Error(codes.Unavailable, "the member ended the stream")
	}
	f := failureOfEnd(l.endpoint, err)
	l.failFlight(f)
	unsent := *f
	unsent.maybe = false
	l.failQueue(&unsent)
	return err
}

// openWithin opens a stream, or gives up after connectTimeout.
func (l *lane) openWithin(ctx context.Context, cancel context.CancelFunc) (submitStream, error) {
	timer := time.AfterFunc(connectTimeout, cancel)
	stream, err := l.open(ctx)
	if !timer.Stop() && err == nil {
		err = context.DeadlineExceeded
	}
	return stream, err
}

// begin marks a new stream as alive.
func (l *lane) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.broken = false
	l.lastResponse = time.Now()
}

// send packs and sends requests until the stream breaks or the lane is closed.
func (l *lane) send(stream submitStream) error {
	for {
		f := l.next()
		if f == nil {
			return nil
		}
		if err := stream.SendMsg(f); err != nil {
			return err
		}
	}
}

// next waits until calls are due, and packs them into one request. They then count as sent. nil:
// the stream is broken or the lane closed.
func (l *lane) next() frame {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		for !l.due() && !l.broken && !l.closed {
			l.wake.Wait()
		}
		if !l.broken && !l.closed {
			l.gather()
		}
		if l.broken || l.closed {
			return nil
		}
		if r, size := l.pack(time.Now()); r != nil {
			return l.launch(r, size)
		} // otherwise all callers had left
	}
}

// launch numbers a request, counts it as in flight and encodes it.
func (l *lane) launch(r *request, size int) frame {
	l.tag++
	l.lastSent = r.sent
	r.tag, r.size = l.tag, size
	l.inflight[r.tag] = r
	l.calls += len(r.calls)
	if r.partial = size < packBytes; r.partial {
		l.partialRequests++
	}
	f := newFrame(r.tag, serverTimeout(r.expires.Sub(r.sent)), size)
	for _, c := range r.calls {
		f = append(f, c.operations...)
	}
	return f
}

// serverTimeout is a little less than the caller's time, so that the member's answer "dropped, not
// done" still arrives in time.
func serverTimeout(d time.Duration) time.Duration { return d - min(d/8, 100*time.Millisecond) }

// receive passes answers to callers until the stream ends.
func (l *lane) receive(stream submitStream) error {
	for {
		r, err := stream.Recv()
		if err != nil {
			l.mu.Lock()
			l.broken = true
			l.wake.Broadcast()
			l.mu.Unlock()
			return err
		}
		l.settle(&r)
	}
}

// settle answers the calls of the request that a response belongs to. A late response, whose
// callers already have an answer, belongs to none.
func (l *lane) settle(got *response) {
	now := time.Now()
	l.mu.Lock()
	l.lastResponse = now
	if got.failure == nil {
		l.progress = now
	}
	r := l.inflight[got.tag]
	var took time.Duration // stays 0 for an answer that came too late to say what is usual
	if r != nil {
		if r.left < len(r.calls) {
			took = now.Sub(r.sent)
		}
		if got.failure == nil {
			l.lastTook = took
		}
		l.land(r)
		l.lastBatchSize = len(r.calls)
		r.settle()
		if l.due() {
			l.wake.Broadcast()
		}
	}
	l.mu.Unlock()
	if r == nil {
		l.log.Debug("response without a request in flight", "endpoint", l.endpoint, "tag", got.tag)
		return
	}
	l.heard(took)
	l.deliver(r, got)
}

// land removes a request that has ended.
func (l *lane) land(r *request) {
	delete(l.inflight, r.tag)
	l.unload(r)
}

// unload stops counting a request in the lane's load, so that it no longer delays others.
func (l *lane) unload(r *request) {
	if r.unloaded {
		return
	}
	r.unloaded = true
	l.calls -= len(r.calls)
	if r.partial {
		l.partialRequests--
	}
}

// deliver gives each call of a request its part of the response.
func (l *lane) deliver(r *request, got *response) {
	if got.failure == nil && got.results.count == r.count {
		l.clock.observe(time.Since(r.sent), got.logTime)
		for _, c := range r.calls {
			c.answer(answer{results: got.results.take(c.count)})
		}
		return
	}
	var f *failure
	if got.failure == nil {
		f = &failure{
			endpoint: l.endpoint, code: codes.Internal, message: "the member's answer does not have one result for each operation", maybe: true,
		}
	} else {
		f = failureOfStream(l.endpoint, got.failure, r.shared())
	}
	for _, c := range r.calls {
		c.answer(answer{failure: f})
	}
}

// failFlight answers every call that was sent with f.
func (l *lane) failFlight(f *failure) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.inflight {
		l.land(r)
		r.settle()
		for _, c := range r.calls {
			c.answer(answer{failure: f})
		}
	}
}

// failQueue answers every waiting call with f.
func (l *lane) failQueue(f *failure) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.queue {
		if c.state == callWaiting {
			c.state = callAnswered
			c.done <- answer{failure: f}
		}
	}
	l.queue, l.waiting = nil, 0
}
