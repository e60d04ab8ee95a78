// Package gate decides whether a member accepts calls. It refuses all calls at shutdown or if the
// state is wrong. It refuses only writes if disks are low, no majority agrees on the state, or the
// cluster has a later history. If memory is low, it refuses operations that make the state grow.
package gate

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// retryRoom is the suggested delay while disks are low, because freeing space takes time.
const retryRoom = time.Second

// Gate admits calls until it is closed for good, which is the first step of a shutdown. It also
// refuses calls if the member's state cannot be trusted.
type Gate struct {
	once sync.Once
	// inside ends when the gate closes.
	inside context.Context
	shut   context.CancelFunc

	closed    atomic.Bool
	dismissed atomic.Bool
	corrupt   atomic.Pointer[outcome.Failure]
	ended     atomic.Pointer[outcome.Failure]
	noWrites  atomic.Pointer[outcome.Failure]
	noRoom    atomic.Pointer[outcome.Failure]
	noGrowth  atomic.Pointer[func(Growth) string]
}

// Close refuses all calls from now on with NOT_DONE. Current calls continue, except those that
// never end by themselves.
func (g *Gate) Close() {
	g.closed.Store(true)
	g.make()
	g.shut()
}

// make initialises a zero Gate.
func (g *Gate) make() {
	g.once.Do(func() { g.inside, g.shut = context.WithCancel(context.Background()) })
}

// WhileOpen returns a context that ends with ctx or when the gate closes.
func (g *Gate) WhileOpen(ctx context.Context) (context.Context, context.CancelFunc) {
	g.make()
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(g.inside, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// MarkCorrupt refuses all calls from now on. message says why and what to do. Current calls return
// nothing that was read from this member's state.
func (g *Gate) MarkCorrupt(message string) {
	g.corrupt.CompareAndSwap(nil, outcome.NotDone(codes.Unavailable, message))
	g.make()
	g.shut()
}

// Dismiss is like MarkCorrupt, for a member that stops because the cluster refuses it.
func (g *Gate) Dismiss(message string) {
	g.dismissed.Store(true)
	g.MarkCorrupt(message)
}

// Diverged reports whether the gate refuses all calls because the state is wrong.
func (g *Gate) Diverged() bool { return g.corrupt.Load() != nil && !g.dismissed.Load() }

// CorruptReason returns the message of MarkCorrupt or Dismiss, or "" if neither was called.
func (g *Gate) CorruptReason() string {
	if f := g.corrupt.Load(); f != nil {
		return f.Message
	}
	return ""
}

// EndWrites refuses writes with message for good. Reads continue.
func (g *Gate) EndWrites(message string) { g.ended.Store(outcome.NotDone(codes.Unavailable, message)) }

// StopWrites refuses writes with message until AllowWrites. Reads continue.
func (g *Gate) StopWrites(message string) {
	f := outcome.NotDone(codes.Unavailable, message)
	f.RetryAfter = outcome.RetrySoon
	g.noWrites.Store(f)
}

// AllowWrites ends StopWrites.
func (g *Gate) AllowWrites() { g.noWrites.Store(nil) }

// StopForRoom refuses writes because disks are low, with message, until AllowForRoom. Reads
// continue.
func (g *Gate) StopForRoom(message string) {
	f := outcome.NotDone(codes.ResourceExhausted, message)
	f.RetryAfter, f.Reason = retryRoom, ballastv1.Reason_REASON_DISK_LOW
	g.noRoom.Store(f)
}

// AllowForRoom ends StopForRoom.
func (g *Gate) AllowForRoom() { g.noRoom.Store(nil) }

// Growth says what an operation adds to the state.
type Growth int

const (
	// RunningBusiness is what existing accounts need, such as holds, grants and allowances.
	RunningBusiness Growth = iota
	// NewAccounts are accounts and labels. If memory gets short, they are refused first.
	NewAccounts
)

// LimitGrowth refuses operations that make the state grow whenever memoryLow returns a message,
// until AllowGrowth. All others continue. Any goroutine may call memoryLow.
func (g *Gate) LimitGrowth(memoryLow func(Growth) string) { g.noGrowth.Store(&memoryLow) }

// AllowGrowth ends LimitGrowth.
func (g *Gate) AllowGrowth() { g.noGrowth.Store(nil) }

// PassGrowth returns nil if the state may grow in this way. Ask PassWrite as well.
func (g *Gate) PassGrowth(growth Growth) *outcome.Failure {
	memoryLow := g.noGrowth.Load()
	if memoryLow == nil {
		return nil
	}
	message := (*memoryLow)(growth)
	if message == "" {
		return nil
	}
	f := outcome.NotDone(codes.ResourceExhausted, message)
	f.RetryAfter, f.Reason = retryRoom, ballastv1.Reason_REASON_MEMORY_LOW
	return f
}

// Closed reports whether the gate refuses all calls.
func (g *Gate) Closed() bool { return g.closed.Load() || g.corrupt.Load() != nil }

// Pass returns nil if the gate is open.
func (g *Gate) Pass() *outcome.Failure {
	if failure := g.Err(); failure != nil {
		return failure
	}
	if g.closed.Load() {
		return outcome.Stopping()
	}
	return nil
}

// PassWrite returns nil if the gate is open for writes.
func (g *Gate) PassWrite() *outcome.Failure {
	if failure := g.Pass(); failure != nil {
		return failure
	}
	return copied(cmp.Or(g.ended.Load(), g.noWrites.Load(), g.noRoom.Load()))
}

// Err returns nil if answers from the state can be trusted. Call it after reading.
func (g *Gate) Err() *outcome.Failure { return copied(g.corrupt.Load()) }

// copied returns a copy of a failure that the caller may extend.
func copied(f *outcome.Failure) *outcome.Failure {
	if f == nil {
		return nil
	}
	c := *f
	return &c
}

// PassBulk refuses large transfers, such as backups, on a leader that has followers. They would
// slow down all callers, because these need the leader's disk and network.
func PassBulk(gate *Gate, r cluster.Raft, fromLeader bool) *outcome.Failure {
	if failure := gate.Pass(); failure != nil {
		return failure
	}
	if _, leading := cluster.Leads(r); !leading || fromLeader {
		return nil
	}
	configuration, _, err := cluster.Latest(r)
	if err != nil {
		return outcome.Retryable("the members are not known yet: %v", err)
	}
	if len(configuration.Servers) > 1 {
		return outcome.Precondition("this member leads, and sending this much data would slow down callers: ask a follower, " +
			"or allow it (--member with this member's name)")
	}
	return nil
}
