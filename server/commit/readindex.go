package commit

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// AppliedState is the part of the state machine that the read index needs.
type AppliedState interface {
	// Applied returns the index and term of the last command in the state.
	Applied() (index, term uint64)
	// WaitApplied waits until the state includes index.
	WaitApplied(ctx context.Context, index uint64) error
	// MarkerTerm returns the highest term whose marker command is in the state.
	MarkerTerm() uint64
}

// ReadIndexConfig configures a ReadIndex. Zero limits mean the defaults.
type ReadIndexConfig struct {
	Raft      cluster.Raft
	LocalID   raft.ServerID
	Logs      cluster.Logs
	State     AppliedState
	Confirmer cluster.Confirmer
	Logger    hclog.Logger
	// Marked waits until this term's marker is committed, or ctx ends. It only saves callers a
	// retry, because MarkerTerm decides. May be nil.
	Marked func(ctx context.Context, term uint64) error
	// RoundTimeout bounds one round. Default 1 s.
	RoundTimeout time.Duration
	// Patience is how long a round waits for the first members before it asks the others too.
	// Default 5 ms.
	Patience time.Duration
	// MaxWaiting bounds the reads that wait for a round. Default 65,536.
	MaxWaiting int
}

// ReadIndex finds the log index that a linearizable read must see. Waiting reads share a round, in
// which a majority of the voters confirms that this member still leads. Every question of a round
// is asked after all of its reads have arrived.
type ReadIndex struct {
	cfg    ReadIndexConfig
	ctx    context.Context
	cancel context.CancelFunc
	kick   chan struct{}
	// rounds is the goroutine that runs rounds. calls are the requests for confirmation, which may
	// outlast their round.
	rounds, calls sync.WaitGroup

	// prompt has the members that confirmed the last round. Only the goroutine of rounds uses it.
	prompt []raft.ServerID

	mu      sync.Mutex
	closed  bool
	waiting []chan verdict
}

// verdict is the result of a round.
type verdict struct {
	index uint64
	err   error
}

// NewReadIndex starts a ReadIndex. Close stops it.
func NewReadIndex(cfg ReadIndexConfig) *ReadIndex {
	cfg.RoundTimeout = cmp.Or(cfg.RoundTimeout, time.Second)
	cfg.Patience = cmp.Or(cfg.Patience, 5*time.Millisecond)
	cfg.MaxWaiting = cmp.Or(cfg.MaxWaiting, 1<<16)
	r := &ReadIndex{cfg: cfg, kick: make(chan struct{}, 1)}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.rounds.Go(r.run)
	return r
}

// Close fails the waiting reads and stops the goroutines.
func (r *ReadIndex) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.cancel()
	r.rounds.Wait()
	r.calls.Wait()
	settle(r.take(), verdict{err: outcome.Stopping()})
}

// Wait returns an index that covers every change acknowledged before the call, once the state
// includes it. A read after that is linearizable. Errors are *outcome.Failure.
func (r *ReadIndex) Wait(ctx context.Context) (uint64, error) {
	own := make(chan verdict, 1)
	if failure := r.join(own); failure != nil {
		return 0, failure
	}
	select {
	case v := <-own:
		if v.err != nil {
			return 0, v.err
		}
		return v.index, r.applied(ctx, v.index)
	case <-ctx.Done():
		return 0, readFailure(ctx.Err())
	}
}

// WaitFor waits until the state includes all commands of this member's log up to index. It asks no
// other member.
func (r *ReadIndex) WaitFor(ctx context.Context, index uint64) error {
	index, err := r.visible(index)
	if err != nil {
		return err
	}
	return r.applied(ctx, index)
}

// applied waits until the state includes index.
func (r *ReadIndex) applied(ctx context.Context, index uint64) error {
	if !guard.On("read-applied") && r.cfg.Raft.AppliedIndex() >= index {
		return nil // what raft calls applied may still be queued for the state machine
	}
	if err := r.cfg.State.WaitApplied(ctx, index); err != nil {
		return readFailure(err)
	}
	return nil
}

// join adds a read to the next round.
func (r *ReadIndex) join(own chan verdict) *outcome.Failure {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return outcome.Stopping()
	}
	if len(r.waiting) >= r.cfg.MaxWaiting {
		f := outcome.NotDone(codes.ResourceExhausted, "too many reads wait: wait, then retry")
		f.RetryAfter = outcome.RetrySoon
		return f
	}
	r.waiting = append(r.waiting, own)
	select {
	case r.kick <- struct{}{}:
	default:
	}
	return nil
}

// take returns the reads of the next round. Later reads join the round after it.
func (r *ReadIndex) take() []chan verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.waiting
	r.waiting = nil
	return taken
}

func (r *ReadIndex) run() {
	for {
		select {
		case <-r.kick:
		case <-r.ctx.Done():
			return
		}
		// Take the reads before asking any member: later reads wait for the next round.
		reads := r.take()
		if len(reads) == 0 {
			continue
		}
		index, err := r.round()
		settle(reads, verdict{index: index, err: err})
	}
}

func settle(reads []chan verdict, v verdict) {
	for _, own := range reads {
		own <- v
	}
}

// round runs one read-index round.
func (r *ReadIndex) round() (uint64, error) {
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.RoundTimeout)
	defer cancel()
	term, ok := cluster.Leads(r.cfg.Raft)
	if !ok {
		return 0, outcome.NotLeader(nil)
	}
	if err := r.waitMarkerApplied(ctx, term); err != nil {
		return 0, err
	}
	commit := r.cfg.Raft.CommitIndex()
	if err := r.confirm(ctx, term); err != nil {
		return 0, err
	}
	if now, ok := cluster.Leads(r.cfg.Raft); !ok || now != term {
		return 0, outcome.NotLeader(nil)
	}
	return r.visible(commit)
}

// waitMarkerApplied waits until the marker of term is applied. Until then, the commit index may
// lack entries that earlier leaders committed.
func (r *ReadIndex) waitMarkerApplied(ctx context.Context, term uint64) error {
	for r.cfg.State.MarkerTerm() < term {
		if now, ok := cluster.Leads(r.cfg.Raft); !ok || now != term {
			return outcome.NotLeader(nil)
		}
		if r.cfg.Marked == nil || ctx.Err() != nil {
			f := outcome.NotDone(codes.Unavailable, "this member was just elected and is not ready yet: try again")
			f.RetryAfter = outcome.RetrySoon
			return f
		}
		r.awaitMarker(ctx, term)
	}
	return nil
}

// awaitMarker waits a short time for the marker of term, because leadership may be lost meanwhile.
func (r *ReadIndex) awaitMarker(ctx context.Context, term uint64) {
	ctx, cancel := context.WithTimeout(ctx, markPoll)
	defer cancel()
	_ = r.cfg.Marked(ctx, term) // MarkerTerm decides
}

// markPoll is how often a round that waits for the marker checks whether this member still leads.
const markPoll = 50 * time.Millisecond

// visible returns the last index up to commit that the state machine will ever show. Raft's own
// entries never reach the state machine, so waiting for one would never end. They are rare, so the
// search is short.
func (r *ReadIndex) visible(commit uint64) (uint64, error) {
	applied, _ := r.cfg.State.Applied()
	var entry raft.Log
	for index := commit; index > applied; index-- {
		if err := r.cfg.Logs.GetLog(index, &entry); err != nil {
			// The log may be cut at most up to what is applied, so check the state again before
			// giving up.
			if now, _ := r.cfg.State.Applied(); now >= index {
				return index, nil
			}
			f := outcome.NotDone(codes.Internal, "the log lacks a committed entry: read from another member")
			f.Cause = err
			return 0, f
		}
		if entry.Type == raft.LogCommand {
			return index, nil
		}
	}
	return min(applied, commit), nil
}

// readFailure returns why a read could not wait longer. Reads propose nothing, so nothing was done.
func readFailure(err error) *outcome.Failure {
	code := codes.DeadlineExceeded
	switch {
	case errors.Is(err, context.Canceled):
		code = codes.Canceled
	case !errors.Is(err, context.DeadlineExceeded):
		code = codes.Unavailable
	}
	f := outcome.NotDone(code, "the state could not be confirmed in time: retry, or ask for a stale read")
	f.Cause = err
	return f
}
