package client

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxReads is how many requests a read lane keeps in flight. With few, the reads that arrive
// meanwhile share the next one.
const maxReads = 2

// readLane sends the account reads of all callers to one member, for one consistency. While fewer
// than maxReads requests are in flight, a read goes at once. Otherwise it shares the next request
// with the other waiting reads. So a single caller never waits for others. With many callers, each
// read becomes cheaper: a request needs one call, one confirmation by a majority, and one look at
// the state.
//
// A shared request is sent after all of its reads began, and answered at one index. Each read is as
// fresh as if it were sent alone. The request ends when the last of its callers has left or has no
// time left.
//
// The goroutines that ask (run) end when nothing waits.
type readLane struct {
	ctx  context.Context // the connection's context
	ask  func(context.Context, []string) (readAnswer, error)
	work sync.WaitGroup

	mu     sync.Mutex
	closed bool
	queue  []*accountRead // in order of arrival; skip those whose callers have left
	asking int            // goroutines that send requests
	fresh  bool           // one of them was just started and will take what waits
}

// accountRead is one caller's read of some accounts at one member.
type accountRead struct {
	ids     []string
	expires time.Time
	// done receives the one answer. Its buffer of one keeps the lane from waiting for a caller that
	// has left.
	done chan readOutcome
	// The lane's mutex guards these: whether the caller has left, and the read's request, nil while
	// it waits.
	left bool
	in   *readRequest
}

// readOutcome is how a read ended.
type readOutcome struct {
	answer readAnswer
	err    error
	shared bool // a request has failed that also carried reads of other callers
}

// readRequest is a request in flight. It has the accounts of its reads, one read after the other.
type readRequest struct {
	ids     []string
	reads   []*accountRead
	waiting int // callers that still wait, guarded by the lane's mutex
	ctx     context.Context
	cancel  context.CancelFunc
}

// newReadLane makes a lane that lasts until ctx ends. Close it afterwards.
func newReadLane(ctx context.Context, conn grpc.ClientConnInterface, consistency ballastv1.Consistency) *readLane {
	codec := grpc.ForceCodecV2(newFrameCodec())
	ask := func(ctx context.Context, ids []string) (readAnswer, error) {
		request, answer := &ballastv1.GetAccountsRequest{Ids: ids, Consistency: consistency}, &answerFrame{}
		if err := conn.Invoke(ctx, ballastv1.MoneyService_GetAccounts_FullMethodName, request, answer, codec); err != nil {
			return readAnswer{}, err
		}
		return readAccountsAnswer(answer.data)
	}
	return &readLane{ctx: ctx, ask: ask}
}

// accounts reads accounts at one index, within the given time. It returns gRPC's errors, or
// errMoved when moved is closed.
func (l *readLane) accounts(
	ctx context.Context, ids []string, within time.Duration, moved <-chan struct{},
) (*ballastv1.GetAccountsResponse, error) {
	read := &accountRead{ids: ids, expires: time.Now().Add(within), done: make(chan readOutcome, 1)}
	if !l.enqueue(read) {
		return nil, errLaneClosed()
	}
	timer := time.NewTimer(within) // cheaper than a context for each read
	defer timer.Stop()
	select {
	case got := <-read.done:
		// If the request also carried other callers' reads, one of those may have caused the error.
		// So this read is sent again in a request of its own.
		bug, panicked := errors.AsType[*panics.Error](got.err)
		if got.shared && got.err != nil && (panicked || failureOf(ctx, "", got.err).faulty()) {
			return l.alone(ctx, read)
		}
		if panicked {
			panic(bug) // in the caller's goroutine, where a door can contain it
		}
		if got.err != nil {
			return nil, got.err
		}
		return got.answer.decode()
	case <-moved:
		l.leave(read)
		return nil, errMoved
	case <-timer.C:
		l.leave(read)
		return nil, status.FromContextError(context.DeadlineExceeded).Err()
	case <-ctx.Done():
		l.leave(read)
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}

// alone sends a request for one read.
func (l *readLane) alone(ctx context.Context, read *accountRead) (*ballastv1.GetAccountsResponse, error) {
	ctx, cancel := context.WithDeadline(ctx, read.expires)
	defer cancel()
	answer, err := l.ask(ctx, read.ids)
	if err != nil {
		return nil, err
	}
	return answer.decode()
}

func errLaneClosed() error { return status.Error(codes.Unavailable, "the connection is closed") }

// enqueue adds a read to the lane. It returns false if the lane is closed.
func (l *readLane) enqueue(read *accountRead) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.queue = append(l.queue, read)
	l.start()
	return true
}

// start makes sure that a goroutine takes the waiting reads, if another request is allowed. The
// caller holds the mutex.
func (l *readLane) start() {
	if l.fresh || l.asking == maxReads {
		return
	}
	l.fresh = true
	l.asking++
	l.work.Go(l.run)
}

// run sends requests until no read waits.
func (l *readLane) run() {
	for first := true; ; first = false {
		request := l.next(first)
		if request == nil {
			return
		}
		var answer readAnswer
		err := panics.Catch(func() (err error) { answer, err = l.ask(request.ctx, request.ids); return err })
		request.cancel()
		request.settle(answer, err)
	}
}

// next packs waiting reads, in order, into one request. If none waits, it returns nil and the
// goroutine no longer counts.
func (l *readLane) next(first bool) *readRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	if first {
		l.fresh = false
	}
	r, taken := &readRequest{}, 0
	var expires time.Time
	for _, read := range l.queue {
		if !read.left && len(r.reads) > 0 && len(r.ids)+len(read.ids) > maxAccounts {
			break
		}
		taken++
		if read.left {
			continue
		}
		read.in = r
		r.ids, r.reads = append(r.ids, read.ids...), append(r.reads, read)
		expires = later(expires, read.expires)
	}
	rest := copy(l.queue, l.queue[taken:])
	clear(l.queue[rest:])
	l.queue = l.queue[:rest]
	if len(r.reads) == 0 {
		l.asking--
		return nil
	}
	if rest > 0 {
		l.start()
	}
	r.waiting = len(r.reads)
	r.ctx, r.cancel = context.WithDeadline(l.ctx, expires)
	return r
}

// leave removes a read whose caller no longer waits. A request without waiting callers is
// cancelled.
func (l *readLane) leave(read *accountRead) {
	l.mu.Lock()
	defer l.mu.Unlock()
	read.left = true
	if r := read.in; r != nil {
		if r.waiting--; r.waiting == 0 {
			r.cancel()
		}
	}
}

// close fails the waiting reads and returns when nothing is in flight. The lane's context has ended
// before.
func (l *readLane) close() {
	l.mu.Lock()
	l.closed = true
	for _, read := range l.queue {
		read.done <- readOutcome{err: errLaneClosed()}
	}
	l.queue = nil
	l.mu.Unlock()
	l.work.Wait()
}

// settle gives each read its part of the answer.
func (r *readRequest) settle(answer readAnswer, err error) {
	var parts []readAnswer
	shared := err != nil && len(r.reads) > 1
	if err == nil {
		err = panics.Catch(func() (err error) { parts, err = answer.split(r.reads, r.ids); return err })
	}
	for i, read := range r.reads {
		got := readOutcome{err: err, shared: shared}
		if err == nil {
			got.answer = parts[i]
		}
		read.done <- got
	}
}
