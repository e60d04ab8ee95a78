package leader

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Pauser keeps new proposals from raft. *commit.Coalescer implements it.
type Pauser interface {
	Pause() (resume func())
	Idle(ctx context.Context) error
}

// Succession reaches the next leader. *transport.Transport implements it.
type Succession interface {
	ByOperator(is bool)
	Appoint(voter raft.Server) error
	Link(id raft.ServerID) (roundTrip time.Duration, narrow bool)
}

// diskWait is how long a transfer waits for this member's own disk.
const diskWait = 500 * time.Millisecond

// TransfersConfig configures Transfers. Zero times mean the defaults.
type TransfersConfig struct {
	Raft    cluster.Raft
	LocalID raft.ServerID
	Roster  cluster.Roster
	Peers   cluster.Peers
	Pauser  Pauser
	Logger  hclog.Logger
	// Settings returns the replicated settings.
	Settings func() upkeep.Settings
	// Stored waits until this member's disk has its log up to index, or ctx ends. It and Succession
	// may both be nil: then a transfer waits for the disk.
	Stored     func(ctx context.Context, index uint64) error
	Succession Succession
	// Timeout bounds a transfer. Default 5 s.
	Timeout time.Duration
	// Rest is the pause after a failed transfer, because raft may still be busy with it. Default 2
	// s.
	Rest time.Duration
}

// Transfers hands leadership over. It makes one transfer at a time, only to a voter that has the
// whole log, and only while nothing new is proposed. In raft v1.7.3, a second transfer to a busy
// peer leaves the leader refusing all writes (#696).
//
// Raft's transfer waits for the leader's disk. If that is slow, the voter is appointed without
// raft, and callers retry the writes that were in flight.
type Transfers struct {
	cfg  TransfersConfig
	busy sync.Mutex

	// Guarded by busy.
	failedAt time.Time
}

// NewTransfers returns a Transfers.
func NewTransfers(cfg TransfersConfig) *Transfers {
	cfg.Timeout = cmp.Or(cfg.Timeout, 5*time.Second)
	cfg.Rest = cmp.Or(cfg.Rest, 2*time.Second)
	return &Transfers{cfg: cfg}
}

// To hands leadership to the named voter, or to the most suitable one if name is empty. It
// returns the voter's name once this member no longer leads. Errors are *outcome.Failure.
func (t *Transfers) To(ctx context.Context, name string) (string, error) {
	return t.transfer(ctx, name, false)
}

// ForOperator is To for an operator. The preferred leader does not undo such a transfer.
func (t *Transfers) ForOperator(ctx context.Context, name string) (string, error) {
	return t.transfer(ctx, name, true)
}

func (t *Transfers) transfer(ctx context.Context, name string, byOperator bool) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, t.cfg.Timeout)
	defer cancel()
	if _, ok := cluster.Leads(t.cfg.Raft); !ok {
		return "", outcome.NotLeader(nil)
	}
	if !t.busy.TryLock() {
		return "", outcome.Retryable("another transfer of leadership is in progress: wait for it")
	}
	defer t.busy.Unlock()
	if time.Since(t.failedAt) < t.cfg.Rest {
		return "", outcome.Retryable("a transfer of leadership has just failed: wait, then try again")
	}
	target, failure := t.pick(ctx, name)
	if failure != nil {
		return "", failure
	}
	if t.cfg.Succession != nil {
		t.cfg.Succession.ByOperator(byOperator)
	}
	hand := t.hand
	if guard.On("hand-over") {
		if err := cluster.CaughtUp(ctx, t.cfg.Raft, t.cfg.Peers, cluster.KnownMember(t.cfg.Roster, target)); err != nil {
			return "", outcome.Precondition("not caught up: %v", err)
		}
		resume := t.cfg.Pauser.Pause()
		defer resume()
		if t.diskIsSlow(ctx) {
			hand = t.appoint
		} else if err := t.quiet(ctx, target); err != nil {
			return "", outcome.Retryable("leadership was not handed over: %v", err)
		}
	}
	if err := hand(ctx, target); err != nil {
		t.failedAt = time.Now()
		return "", outcome.Retryable("leadership was not handed over to %s: %v", cluster.Name(target.ID), err)
	}
	t.cfg.Logger.Info("leadership was handed over", "to", cluster.Name(target.ID))
	return cluster.Name(target.ID), nil
}

// pick finds the voter to hand over to.
func (t *Transfers) pick(ctx context.Context, name string) (raft.Server, *outcome.Failure) {
	configuration, _, err := cluster.Latest(t.cfg.Raft)
	if err != nil {
		return raft.Server{}, outcome.NotLeader(err)
	}
	if name != "" {
		target, ok := cluster.Find(configuration, name)
		switch {
		case !ok:
			return target, outcome.NotFound("name: there is no member %q", outcome.Clip(name))
		case target.Suffrage != raft.Voter:
			return target, outcome.Precondition("%s does not vote: promote it first", name)
		case target.ID == t.cfg.LocalID:
			return target, outcome.Precondition("%s is already the leader", name)
		}
		return target, nil
	}
	return t.best(ctx, configuration)
}

// diskIsSlow reports whether this member's disk still lacks a part of its log after diskWait.
func (t *Transfers) diskIsSlow(ctx context.Context) bool {
	brief, cancel := context.WithTimeout(ctx, diskWait)
	defer cancel()
	return t.cfg.Stored != nil && t.cfg.Stored(brief, t.cfg.Raft.LastIndex()) != nil && ctx.Err() == nil
}

// quiet waits until nothing is in flight and the target has the whole log.
func (t *Transfers) quiet(ctx context.Context, target raft.Server) error {
	if err := t.cfg.Pauser.Idle(ctx); err != nil {
		return fmt.Errorf("proposals in flight did not finish: %w", err)
	}
	member := cluster.KnownMember(t.cfg.Roster, target)
	for {
		last := t.cfg.Raft.LastIndex()
		p, err := t.cfg.Peers.Progress(ctx, member)
		if err != nil {
			return fmt.Errorf("%s does not report its progress: %w", cluster.Name(target.ID), err)
		}
		if p.LastIndex >= last && t.cfg.Raft.LastIndex() == last {
			return nil
		}
		if err := wait.For(ctx, 10*time.Millisecond); err != nil {
			return fmt.Errorf("%s has received the log only up to entry %d of %d: %w", cluster.Name(target.ID), p.LastIndex, last, err)
		}
	}
}

// hand asks raft for the transfer and waits for the next leader.
func (t *Transfers) hand(ctx context.Context, target raft.Server) error {
	err, _ := cluster.Await(ctx, t.cfg.Raft.LeadershipTransferToServer(target.ID, target.Address))
	if _, leads := cluster.Leads(t.cfg.Raft); err != nil && leads {
		// Raft gives up after an election timeout, but an election on slow disks goes on.
		if p := t.progress(ctx, target); !p.Campaigns && !p.Leads {
			return err
		}
	}
	return t.awaitSuccessor(ctx, target)
}

// appoint makes the transfer without raft and waits for the next leader.
func (t *Transfers) appoint(ctx context.Context, target raft.Server) error {
	if err := t.cfg.Succession.Appoint(target); err != nil {
		return err
	}
	return t.awaitSuccessor(ctx, target)
}

// awaitSuccessor waits until another member leads. Raft learns that only when this member's disk
// has the new term, so the target is asked if that takes long.
func (t *Transfers) awaitSuccessor(ctx context.Context, target raft.Server) error {
	began := time.Now()
	for {
		_, id := t.cfg.Raft.LeaderWithID()
		if id != t.cfg.LocalID && id != "" || time.Since(began) > diskWait && t.progress(ctx, target).Leads {
			return nil
		}
		if err := wait.For(ctx, 10*time.Millisecond); err != nil {
			return fmt.Errorf("no new leader was elected: %w", err)
		}
	}
}

// progress returns that of a voter, or zero if it does not answer.
func (t *Transfers) progress(ctx context.Context, voter raft.Server) cluster.Progress {
	ctx, cancel := context.WithTimeout(ctx, cluster.AskTimeout)
	defer cancel()
	p, err := t.cfg.Peers.Progress(ctx, cluster.KnownMember(t.cfg.Roster, voter))
	if err != nil {
		return cluster.Progress{}
	}
	return p
}
