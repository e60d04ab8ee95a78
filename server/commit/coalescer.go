package commit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Applier passes proposals to raft.
type Applier interface {
	Apply(data []byte, timeout time.Duration) raft.ApplyFuture
}

// CoalescerConfig configures a Coalescer. Zero limits mean the defaults.
type CoalescerConfig struct {
	Raft Applier
	// Now returns the time for a proposal's stamp. It may go back; log time does not.
	Now    func() time.Time
	Logger hclog.Logger
	// Seal encodes all parts, in order, as one proposal with the stamp now (Unix nanoseconds). See
	// SealOperations.
	Seal func(now int64, parts []Part) ([]byte, error)
	// Open returns the results in the response of a raft future. An error means that the results
	// are unknown.
	Open func(response any) (Applied, error)

	// QueueOps and QueueBytes bound the operations that wait for a proposal. Defaults 262,144
	// operations, 32 MiB.
	QueueOps, QueueBytes int
	// ProposalOps and ProposalBytes bound one proposal. A single request may exceed the bytes.
	// Defaults 8,000, 256 KiB.
	ProposalOps, ProposalBytes int
	// InFlight is how many unanswered proposals raft may have. Default 4.
	InFlight int
	// EnqueueTimeout bounds the wait for raft to take a proposal. Default 1 s.
	EnqueueTimeout time.Duration
	// Observer gets notice of proposals and answers. May be nil.
	Observer Observer
	// Calls measures each proposal as a call, because callers may give up too soon to count as
	// waiting. May be nil.
	Calls *stopwatch.Meter
}

func (c CoalescerConfig) withDefaults() CoalescerConfig {
	c.QueueOps = cmp.Or(c.QueueOps, 1<<18)
	c.QueueBytes = cmp.Or(c.QueueBytes, 32<<20)
	c.ProposalOps = cmp.Or(c.ProposalOps, format.MaxBatch)
	c.ProposalBytes = cmp.Or(c.ProposalBytes, proposal.MaxBytes-proposal.Overhead)
	c.InFlight = cmp.Or(c.InFlight, 4)
	c.EnqueueTimeout = cmp.Or(c.EnqueueTimeout, time.Second)
	if c.Observer == nil {
		c.Observer = nopObserver{}
	}
	return c
}

// Coalescer packs the requests of many callers into few proposals. The package comment describes
// its states and bounds.
type Coalescer struct {
	cfg    CoalescerConfig
	queue  *queue
	flight *flight
	stamps stamps
	// proposals go from the packer to the completer. The buffer has the size of InFlight, so the
	// packer never waits.
	proposals chan proposed
	// closing stops the packer. abandoned releases callers whose future raft never answers. done is
	// closed when both goroutines have ended.
	closing, abandoned, done chan struct{}
	closeOnce, abandonOnce   sync.Once

	sampler       sync.WaitGroup
	isSampling    atomic.Bool
	processorWait atomic.Int64
}

// proposed is a proposal that raft has received.
type proposed struct {
	future   raft.ApplyFuture
	requests []*pending
	count    int
	stamp    int64
	at       time.Time // when raft received it
	call     *stopwatch.Call
}

// NewCoalescer starts a Coalescer. Close stops it.
func NewCoalescer(cfg CoalescerConfig) *Coalescer {
	cfg = cfg.withDefaults()
	c := &Coalescer{
		cfg:       cfg,
		queue:     newQueue(&cfg),
		flight:    newFlight(cfg.InFlight),
		stamps:    stamps{now: cfg.Now},
		proposals: make(chan proposed, cfg.InFlight),
		closing:   make(chan struct{}),
		abandoned: make(chan struct{}),
		done:      make(chan struct{}),
	}
	go c.pack()
	go c.complete()
	return c
}

// Submit applies the operations of a request together in one proposal and returns their results. Do
// not change their bytes until Submit returns. Submit waits until ctx ends at most, and ctx must
// have a deadline. Errors are *outcome.Failure.
func (c *Coalescer) Submit(ctx context.Context, request Part) (Applied, error) {
	ticket, err := c.Admit(ctx, request)
	if err != nil {
		return Applied{}, err
	}
	return ticket.Wait()
}

// Admit queues a request without waiting for the answer, so that one goroutine can queue requests
// in order. Call Wait on every Ticket. Errors are *outcome.Failure.
func (c *Coalescer) Admit(ctx context.Context, request Part) (*Ticket, error) {
	defer panics.KeepFatal()
	if request.Count < 1 || request.Count > c.cfg.ProposalOps {
		return nil, outcome.NotDone(codes.InvalidArgument, "a request must have 1 to 8,000 operations: split it")
	}
	if failure := overdue(ctx); failure != nil {
		return nil, failure
	}
	p := &pending{Part: request, ctx: ctx, answer: make(chan answer, 1), admitted: time.Now()}
	if failure := c.queue.push(p); failure != nil {
		if failure.Code == codes.ResourceExhausted {
			c.cfg.Observer.Refused()
		}
		return nil, failure
	}
	return &Ticket{coalescer: c, request: p}, nil
}

// LatestIssue returns the latest issue time, in Unix nanoseconds, that an operation may have if it
// is proposed at once. It uses this member's clock.
func (c *Coalescer) LatestIssue() int64 { return c.Stamp() + int64(format.MaxIssuedAhead) }

// Stamp returns the current time for a proposal's stamp, in Unix nanoseconds.
func (c *Coalescer) Stamp() int64 { return c.cfg.Now().UnixNano() }

// Ticket represents one queued request.
type Ticket struct {
	coalescer *Coalescer
	request   *pending
}

// Wait returns the result of the request. It returns when the request's context ends, at the
// latest.
func (t *Ticket) Wait() (Applied, error) {
	defer panics.KeepFatal()
	select {
	case a := <-t.request.answer:
		return a.get()
	case <-t.request.ctx.Done():
		return t.giveUp(t.request.ctx.Err())
	case <-t.coalescer.abandoned:
		return t.giveUp(raft.ErrRaftShutdown)
	}
}

// giveUp ends the wait because of cause. The outcome is NOT_DONE if the request can still be
// removed from the queue, otherwise UNKNOWN.
func (t *Ticket) giveUp(cause error) (Applied, error) {
	abandoned := errors.Is(cause, raft.ErrRaftShutdown)
	if t.coalescer.queue.remove(t.request) {
		if abandoned {
			return Applied{}, outcome.Stopping()
		}
		return Applied{}, t.coalescer.queue.dropped(t.request)
	}
	select {
	case a := <-t.request.answer:
		return a.get()
	default:
	}
	if abandoned {
		return Applied{}, outcome.OfProposed(cause)
	}
	return Applied{}, outcome.OfContext(cause, ballastv1.Outcome_OUTCOME_UNKNOWN)
}

func (a answer) get() (Applied, error) {
	if a.failure != nil {
		return Applied{}, a.failure
	}
	return a.applied, nil
}

// pack is the packer's loop: wait for a turn, take requests, propose them.
func (c *Coalescer) pack() {
	defer close(c.proposals)
	defer c.sampler.Wait()
	defer c.queue.close()
	for c.flight.enter(c.closing, c.queue) {
		batch := c.queue.take()
		if len(batch) == 0 {
			c.flight.leave(0)
			continue
		}
		c.flight.carry(len(batch))
		c.propose(batch)
	}
}

// propose passes requests to raft as one proposal.
func (c *Coalescer) propose(batch []*pending) {
	parts := make([]Part, len(batch))
	count := 0
	for i, p := range batch {
		parts[i] = p.Part
		count += p.Count
	}
	stamp := c.stamps.take()
	data, err := c.cfg.Seal(stamp, parts)
	if err != nil {
		c.stamps.release(stamp)
		c.cfg.Logger.Error("cannot make a proposal", "operations", count, "error", err)
		failure := outcome.NotDone(codes.Internal, "the operations cannot be encoded")
		failure.Cause = err
		refuse(batch, failure)
		c.flight.leave(len(batch))
		return
	}
	if count >= sampledOps {
		c.startSampling()
	}
	c.cfg.Observer.Proposed(count, len(data))
	begun, call := time.Now(), c.cfg.Calls.Start()
	future := c.cfg.Raft.Apply(data, c.cfg.EnqueueTimeout)
	c.proposals <- proposed{future: future, requests: batch, count: count, stamp: stamp, at: begun, call: call}
}

// complete is the completer's loop. It answers proposals in the order in which they were made, as
// raft does with those that commit.
func (c *Coalescer) complete() {
	defer close(c.done)
	for p := range c.proposals {
		err := p.future.Error()
		c.stamps.release(p.stamp)
		p.call.Stop(false)
		now := time.Now()
		if err != nil {
			refuse(p.requests, outcome.OfRaft(err, p.future))
		} else {
			c.cfg.Observer.Committed(now.Sub(p.at))
			c.queue.committed(p.at, now)
			c.distribute(p, now)
		}
		c.flight.leave(len(p.requests))
	}
}

// distribute gives each request of an applied proposal its own results.
func (c *Coalescer) distribute(p proposed, now time.Time) {
	applied, err := c.cfg.Open(p.future.Response())
	if err == nil && len(applied.Results) != p.count {
		err = errors.New("the state machine returned a different number of results than there were operations")
	}
	if err != nil {
		c.cfg.Logger.Error("a committed proposal has no results", "index", p.future.Index(), "operations", p.count,
			"results", len(applied.Results), "error", err)
		refuse(p.requests, outcome.OfProposed(err))
		return
	}
	c.cfg.Observer.Decided(applied.Results) // first, because a request may change its results
	rest := applied.Results
	for _, r := range p.requests {
		c.cfg.Observer.Answered(now.Sub(r.admitted))
		applied.Results, applied.count = rest[:r.Count:r.Count], r.Count
		applied.QueueDelay = r.delay
		r.reply(answer{applied: applied})
		rest = rest[r.Count:]
	}
}

func refuse(requests []*pending, failure *outcome.Failure) {
	for _, r := range requests {
		r.reply(answer{failure: failure})
	}
}

// reply gives the request its only answer. It never blocks.
func (p *pending) reply(a answer) {
	select {
	case p.answer <- a:
	default:
	}
}

// Load returns the current work: operations and bytes in the queue, and proposals that are being
// made or are with raft.
func (c *Coalescer) Load() (operations, bytes, inFlight int) {
	operations, bytes = c.queue.load()
	return operations, bytes, c.flight.load()
}

// Awaits reports whether a proposal is being made or is with raft. It stays true until the
// proposal's answer was taken.
func (c *Coalescer) Awaits() bool { return c.flight.load() > 0 }

// Pause stops proposing until resume is called. Requests queue meanwhile. It returns at once, and
// proposals in flight continue: see Idle.
func (c *Coalescer) Pause() (resume func()) { return c.flight.pause() }

// Paused reports whether Pause holds back proposals.
func (c *Coalescer) Paused() bool { return c.flight.paused() }

// Idle waits until no proposal is being made or in flight, or until ctx ends.
func (c *Coalescer) Idle(ctx context.Context) error { return c.flight.idle(ctx) }

// Drain waits until every queued request is answered, or until ctx ends. Close the Gate first, so
// that no new requests arrive.
func (c *Coalescer) Drain(ctx context.Context) error {
	for {
		// In this order, because the packer counts requests as in flight before it takes them from
		// the queue.
		empty := c.queue.empty()
		if err := c.flight.idle(ctx); err != nil {
			return err
		}
		if empty {
			return nil
		}
		select {
		case <-time.After(drainPoll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// drainPoll is how often Drain checks the queue.
const drainPoll = 5 * time.Millisecond

// Close answers waiting requests with NOT_DONE and stops the goroutines. Call it after raft has
// shut down, because raft then sends no more answers. If a proposal is unanswered, Close waits for
// it until ctx ends, answers its requests with UNKNOWN, and returns an error. The completer's
// goroutine then stays until the process ends.
func (c *Coalescer) Close(ctx context.Context) error {
	c.closeOnce.Do(func() { close(c.closing) })
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
		c.abandonOnce.Do(func() { close(c.abandoned) })
		return fmt.Errorf("raft did not answer all proposals; the outcome of the unanswered ones is unknown: %w", ctx.Err())
	}
}
