package client

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/wait"
)

// Calls get past a silent member in three steps:
//
//  1. A link's watchdog notices that answers are overdue.
//  2. Its prober asks that member who leads, and then the other members (prober.go).
//  3. If another member can answer, the waiting tries end with errMoved, and their calls go on
//     there. If only this client cannot reach the leader, a follower forwards them (forwarding.go).
//
// A link is the connection to one member, and its lane carries the writes. A try is one attempt of
// a call on a link. If the silence lasts and no member can take over, the prober closes the link.
// stall.go handles a leader that answers probes, but commits nothing.

const (
	// watchdogTick is how often a watchdog looks at its link while tries wait.
	watchdogTick = 25 * time.Millisecond
	// An answer is overdue after minOverdue plus twice the usual latency, and after maxOverdue at
	// the latest.
	minOverdue = 100 * time.Millisecond
	maxOverdue = time.Second
)

// errMoved ends a try because another member can answer. The call goes on there.
var errMoved = status.Error(codes.Unavailable, "the member does not answer, but another one does")

// latency is the longest time that a client's recent answers took. It keeps a distant or slow
// cluster from looking silent.
type latency struct{ peak atomic.Int64 }

func (l *latency) observe(took time.Duration) {
	usual := l.usual()
	if usual > 0 { // one slow answer must not delay the next failover of a caller with few calls
		took = min(took, 2*usual+minOverdue/2)
	}
	l.peak.Store(int64(max(min(took, (maxOverdue-minOverdue)/2), usual-usual/8)))
}

func (l *latency) usual() time.Duration { return time.Duration(l.peak.Load()) }

func (l *latency) overdue() time.Duration { return minOverdue + 2*l.usual() }

// watchdog notices when a link leaves its tries unanswered, and then starts a prober. A host that
// hangs or has lost power closes no connection, so nothing else would end those tries early.
//
// A link has one watchdog for the tries that need the leader, and one for those that any member can
// answer. Its goroutine runs only while tries wait.
type watchdog struct {
	links     *links
	link      *link
	forLeader bool

	waiting  atomic.Int32
	answered atomic.Bool // since the last tick
	running  atomic.Bool
	moved    atomic.Pointer[moveSignal]
	// quiet is how long tries have waited since the last answer. It adds up over tries, so that
	// calls with short deadlines leave a silent member too. Only run uses it.
	quiet time.Duration
}

// moveSignal is cancelled when the tries that are waiting must move to another member.
type moveSignal struct {
	context.Context
	end context.CancelFunc
}

func newMoveSignal() *moveSignal {
	ctx, end := context.WithCancel(context.Background())
	return &moveSignal{ctx, end}
}

func newWatchdog(p *links, l *link, forLeader bool) *watchdog {
	w := &watchdog{links: p, link: l, forLeader: forLeader}
	w.moved.Store(newMoveSignal())
	return w
}

// begin counts a try as waiting until end is called.
func (w *watchdog) begin() {
	w.waiting.Add(1)
	if !w.running.Load() && w.running.CompareAndSwap(false, true) {
		w.links.spawn(w.run)
	}
}

func (w *watchdog) end() { w.waiting.Add(-1) }

// heard notes an answer to a try, and how long it took.
func (w *watchdog) heard(took time.Duration) {
	w.answered.Store(true)
	w.links.latency.observe(took)
}

// guard runs a try. If the try must move, its context ends, and the error is errMoved.
func (w *watchdog) guard(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer w.watch(cancel)()
	select {
	case w.link.streams <- struct{}{}:
		defer func() { <-w.link.streams }()
		return causeIfMoved(ctx, try(ctx))
	case <-ctx.Done():
		return causeIfMoved(ctx, status.FromContextError(ctx.Err()).Err())
	}
}

// watch counts a try as waiting until end is called, and cancels the try if it must move.
func (w *watchdog) watch(cancel context.CancelCauseFunc) (end func()) {
	stop := w.onMove(cancel)
	w.begin()
	return func() {
		stop()
		w.end()
	}
}

// onMove cancels a try if it must move before stop is called.
func (w *watchdog) onMove(cancel context.CancelCauseFunc) (stop func() bool) {
	return context.AfterFunc(w.moved.Load(), func() { cancel(errMoved) })
}

func causeIfMoved(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), errMoved) {
		return errMoved
	}
	return err
}

// move ends the waiting tries.
func (w *watchdog) move() {
	w.moved.Swap(newMoveSignal()).end()
	if w.forLeader {
		w.link.lane.moveAll()
	}
}

func (w *watchdog) run() {
	q := prober{watchdog: w}
	defer q.reset()
	state := w.link.conn.GetState()
	for idle := time.Duration(0); wait.For(w.link.conn.link, watchdogTick) == nil; {
		before := state
		state = w.link.conn.GetState()
		w.count(before, state)
		if w.quiet < w.links.latency.overdue() || q.step() {
			q.reset()
		}
		idle += watchdogTick
		if w.waiting.Load() > 0 {
			idle = 0
		} else if (!q.isProbing() || idle > lingerFor) && w.stop() {
			return
		}
	}
}

// count adds a tick to the quiet time, unless the link has shown a sign of life.
func (w *watchdog) count(before, now connectivity.State) {
	switch {
	case w.answered.Swap(false), now == connectivity.TransientFailure: // in that state, tries fail at once
		w.quiet = 0
	case now == connectivity.Ready && before != connectivity.Ready:
		w.links.latency.observe(w.quiet)
		w.quiet = 0
	default:
		w.quiet += watchdogTick
	}
}

// stop reports whether run may return. It may not if a try has just begun without starting another.
func (w *watchdog) stop() bool {
	w.running.Store(false)
	return w.waiting.Load() == 0 || !w.running.CompareAndSwap(false, true)
}
