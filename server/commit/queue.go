package commit

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/overload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// pending is one queued request.
type pending struct {
	Part
	ctx context.Context
	// answer gets exactly one value from the request's current owner. Sending never blocks.
	answer chan answer
	// admitted is when the request was queued.
	admitted time.Time
	// delay is set when the packer takes the request: see Applied.QueueDelay.
	delay time.Duration

	// Guarded by the queue's lock. lane is nil unless the request is in the queue.
	lane       *lane
	prev, next *pending
}

// answer is how a request ended: applied, or a failure.
type answer struct {
	applied Applied
	failure *outcome.Failure
}

// queue has the requests that wait for the packer. It is full with maxOps or maxBytes. Then it
// takes as much again from callers that have little in it.
type queue struct {
	maxOps, maxBytes int
	// proposalOps and proposalBytes bound one proposal, and inFlight their number.
	proposalOps, proposalBytes, inFlight int
	// backlogAt is when a full proposal last left requests waiting, or nil.
	backlogAt atomic.Pointer[time.Time]
	// ready gets a token when the condition of await may be met.
	ready chan struct{}

	mu                   sync.Mutex
	closed               bool
	lanes                lanes
	requests, ops, bytes int
	// enough is how many requests the packer waits for.
	enough  int
	latency overload.Latency
}

func newQueue(cfg *CoalescerConfig) *queue {
	return &queue{
		maxOps: cfg.QueueOps, maxBytes: cfg.QueueBytes, proposalOps: cfg.ProposalOps, proposalBytes: cfg.ProposalBytes,
		inFlight: cfg.InFlight, ready: make(chan struct{}, 1), enough: 1, lanes: lanes{byCaller: map[string]*lane{}},
	}
}

// push queues p, or returns why it cannot.
func (q *queue) push(p *pending) *outcome.Failure {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return outcome.Stopping()
	}
	if !q.hasRoom(p) {
		f := outcome.NotDone(codes.ResourceExhausted, "the queue of operations is full: wait, then retry")
		f.RetryAfter = outcome.RetrySoon
		return f
	}
	q.lanes.add(p)
	q.requests++
	q.ops += p.Count
	q.bytes += p.size()
	if q.due() {
		q.wake()
	}
	return nil
}

// queueShares is the part of a full queue that each other caller may add.
const queueShares = 32

func (q *queue) hasRoom(p *pending) bool {
	fits := func(ops, bytes, maxOps, maxBytes int) bool {
		return ops+p.Count <= maxOps && bytes+p.size() <= maxBytes
	}
	if fits(q.ops, q.bytes, q.maxOps, q.maxBytes) {
		return true
	}
	ops, bytes := q.lanes.load(p.Caller)
	return fits(ops, bytes, q.maxOps/queueShares, q.maxBytes/queueShares) && fits(q.ops, q.bytes, 2*q.maxOps, 2*q.maxBytes)
}

// await reports whether this many requests wait, at least one, or enough to fill a proposal. If
// not, ready gets a token once they do.
func (q *queue) await(requests int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.enough = max(requests, 1)
	return q.due()
}

func (q *queue) due() bool {
	return q.requests >= q.enough || q.ops >= q.proposalOps || q.bytes >= q.proposalBytes
}

// remove removes p if it still waits, and reports whether it did. If so, the packer will never see
// p.
func (q *queue) remove(p *pending) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if p.lane == nil {
		return false
	}
	q.unlink(p)
	return true
}

// take removes the requests that fit into one proposal, at least one if any waits: caller by
// caller, and the oldest of each first. Requests whose time is over are answered and dropped, and
// so are the late requests of a caller that is overloaded.
func (q *queue) take() []*pending {
	q.mu.Lock()
	defer q.mu.Unlock()
	var batch []*pending
	ops, bytes := 0, 0
	var served, examined *lane
	isOverloaded := false // of examined
	now := time.Now()
	for l := q.lanes.first(); l != nil; l = q.lanes.first() {
		p := l.head
		if overdue(p.ctx) != nil {
			q.unlink(p)
			p.reply(answer{failure: q.dropped(p)})
			continue
		}
		isLate := q.isLate(p, now)
		if isLate && l != examined {
			examined, isOverloaded = l, q.isOverloaded(l, now)
		}
		if isLate && isOverloaded {
			q.unlink(p)
			p.reply(answer{failure: outcome.Shed()})
			continue
		}
		if len(batch) > 0 && (ops+p.Count > q.proposalOps || bytes+p.size() > q.proposalBytes) {
			q.noteBacklog(batch, now)
			break
		}
		q.unlink(p)
		ops += p.Count
		bytes += p.size()
		batch = append(batch, p)
		served = l
	}
	if served != nil {
		q.lanes.endTurn(served)
	}
	return batch
}

// close refuses new requests and answers the waiting ones.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	for l := q.lanes.first(); l != nil; l = q.lanes.first() {
		p := l.head
		q.unlink(p)
		p.reply(answer{failure: outcome.Stopping()})
	}
}

func (q *queue) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.requests == 0
}

func (q *queue) load() (operations, bytes int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.ops, q.bytes
}

func (q *queue) unlink(p *pending) {
	q.lanes.remove(p)
	q.requests--
	q.ops -= p.Count
	q.bytes -= p.size()
}

func (q *queue) wake() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// overdue returns a failure if a request must not be proposed any more. It compares deadlines
// itself, because a context's timer may be late on a busy machine.
func overdue(ctx context.Context) *outcome.Failure {
	if err := ctx.Err(); err != nil {
		return outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return outcome.OfContext(context.DeadlineExceeded, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	return nil
}
