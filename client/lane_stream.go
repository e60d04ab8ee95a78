package client

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/moneywire"
)

// connectTimeout bounds the opening of a stream.
const connectTimeout = 2 * time.Second

// submitStream is the part of a gRPC stream that a lane uses.
type submitStream interface {
	SendMsg(m any) error
	Recv() (response, error)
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
	for !l.hasCalls() && !l.closed {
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
	l.window.size = 0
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
	l.window.used += r.count
	r.load = l.window.used
	if r.urgent {
		l.urgentRequests++
	}
	r.partial = size < packBytes && !r.urgent
	if r.partial {
		l.partialRequests++
	}
	f := newFrame(r.tag, serverTimeout(r.expires.Sub(r.sent)), size)
	if l.hasShed {
		f = append(f, moneywire.RequestHasShed, 1)
		l.hasShed = false
	}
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
		l.adjustWindow(r, got, now)
		l.land(r)
		l.lastBatchSize = len(r.calls)
		r.settle()
		if l.due() {
			l.wake.Broadcast()
		}
	}
	busy := l.isOverloaded(now)
	l.mu.Unlock()
	if r == nil {
		l.log.Debug("response without a request in flight", "endpoint", l.endpoint, "tag", got.tag)
		return
	}
	l.heard(took)
	l.deliver(r, got, busy)
}

// land removes a request that has ended.
func (l *lane) land(r *request) {
	delete(l.inflight, r.tag)
	l.window.used -= r.count
	if r.urgent {
		l.urgentRequests--
	}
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
func (l *lane) deliver(r *request, got *response, busy bool) {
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
		f.busy, f.cause = busy, got.bug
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
	for _, c := range slices.Concat(l.urgent, l.queue) {
		if c.state == callWaiting {
			c.state = callAnswered
			c.done <- answer{failure: f}
		}
	}
	l.queue, l.urgent, l.waiting = nil, nil, 0
}
