package health

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Errors of Pulse.Alive.
var (
	ErrRaftSilent = errors.New("raft's main loop does not answer")
	ErrApplyStuck = errors.New("the state machine has been busy with the same batch since the last check")
)

// Pulse checks the two loops that do all the work: raft's main loop, and the one that feeds the
// state machine. It needs neither a leader nor a majority, because an idle or disconnected member
// is alive.
type Pulse struct {
	Raft interface{ VerifyLeader() raft.Future }
	// Batches returns how many batches the state machine has begun, and how many it has done.
	Batches func() (begun, done uint64)

	asking atomic.Bool // raft has not answered the last question yet
	batch  uint64      // the state machine's batch at the last check; only one goroutine checks
}

// Alive checks both loops, until ctx ends. Call it from one goroutine only.
func (p *Pulse) Alive(ctx context.Context) error {
	if err := p.askRaft(ctx); err != nil {
		return err
	}
	begun, done := p.Batches()
	stuck := begun != done && begun == p.batch
	p.batch = 0
	if begun != done {
		p.batch = begun
	}
	if stuck {
		return ErrApplyStuck
	}
	return nil
}

// askRaft sends raft's main loop a question that it answers in every state. The answer itself does
// not matter.
func (p *Pulse) askRaft(ctx context.Context) error {
	if !p.asking.CompareAndSwap(false, true) {
		return ErrRaftSilent
	}
	answered := make(chan struct{})
	go func() { // ends when raft answers, at the latest during its shutdown
		defer close(answered)
		_ = p.Raft.VerifyLeader().Error()
		p.asking.Store(false)
	}()
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return ErrRaftSilent
	}
}
