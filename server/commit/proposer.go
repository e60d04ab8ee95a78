package commit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/tokens"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// ProposerConfig configures a Proposer.
type ProposerConfig struct {
	Raft Applier
	// Now returns the time for a command's stamp.
	Now func() time.Time
	// ClusterVersion returns the replicated cluster version, which proposals carry.
	ClusterVersion func() uint32
	// Open returns the error in the response of a raft future.
	Open func(response any) (Applied, error)
	// EnqueueTimeout bounds the wait for raft to take a command. Default 1 s.
	EnqueueTimeout time.Duration
}

// Proposer proposes all commands that are not operations. It proposes one at a time and waits until
// it is applied here.
type Proposer struct {
	cfg ProposerConfig
	mu  wait.Mutex
}

// NewProposer returns a Proposer.
func NewProposer(cfg ProposerConfig) *Proposer {
	cfg.EnqueueTimeout = cmp.Or(cfg.EnqueueTimeout, time.Second)
	return &Proposer{cfg: cfg}
}

// Marker commits the first command of a leader's term.
func (p *Proposer) Marker(ctx context.Context, term uint64) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeMarker(now, version, term), nil
	})
	return err
}

// Checkpoint makes every member record the digest of its state.
func (p *Proposer) Checkpoint(ctx context.Context) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeCheckpoint(now, version), nil
	})
	return err
}

// Tick advances log time while nothing else is written, so that due holds expire.
func (p *Proposer) Tick(ctx context.Context) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeTick(now, version), nil
	})
	return err
}

// Expire moves the beginning of the journal, on every member alike.
func (p *Proposer) Expire(ctx context.Context, to format.Beginning) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeExpire(now, version, to), nil
	})
	return err
}

// AcceptLoss moves the beginning of the journal past entries that no member has.
func (p *Proposer) AcceptLoss(ctx context.Context, to format.Beginning) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeAcceptLoss(now, version, to), nil
	})
	return err
}

// Mark makes every member take a snapshot of its state at the returned index.
func (p *Proposer) Mark(ctx context.Context) (index uint64, err error) {
	return p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeMark(now, version), nil
	})
}

// Settings changes replicated settings, in order of their numbers. by names the caller, in at most
// proposal.MaxBy bytes.
func (p *Proposer) Settings(ctx context.Context, by string, settings []proposal.Setting) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeSettings(now, version, by, settings)
	})
	return err
}

// Announce records a member's addresses, and whether it remains a non-voter.
func (p *Proposer) Announce(ctx context.Context, member roster.Member) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeAnnounce(now, version, proposal.Member(member))
	})
	return err
}

// RaiseVersion raises the cluster version. Every member must support the new one: a member that
// does not, stops. Entries that are due are written first.
func (p *Proposer) RaiseVersion(ctx context.Context, wanted uint32) error {
	for {
		_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
			return proposal.EncodeRaiseVersion(now, version, wanted), nil
		})
		if !errors.Is(err, fsm.ErrEntriesDue) {
			return err
		}
		if err := p.Tick(ctx); err != nil {
			return err
		}
	}
}

// Surveyed records the times of the early ids that a survey found.
func (p *Proposer) Surveyed(ctx context.Context, early []int64) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeSurvey(now, version, early), nil
	})
	return err
}

// Forget removes a member's addresses.
func (p *Proposer) Forget(ctx context.Context, id raft.ServerID) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeForget(now, version, string(id))
	})
	return err
}

// AddToken records a token.
func (p *Proposer) AddToken(ctx context.Context, t tokens.Token) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeAddToken(now, version, t)
	})
	return err
}

// RenewToken gives a token a new secret. Its old ones end by oldExpires, in Unix nanoseconds.
func (p *Proposer) RenewToken(ctx context.Context, t tokens.Token, oldExpires int64) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeRenewToken(now, version, t, oldExpires)
	})
	return err
}

// ConfirmToken makes a token valid in a cluster.
func (p *Proposer) ConfirmToken(ctx context.Context, name string, cluster [16]byte) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeConfirmToken(now, version, name, cluster)
	})
	return err
}

// RemoveToken removes a token.
func (p *Proposer) RemoveToken(ctx context.Context, name string) error {
	_, err := p.propose(ctx, func(now int64, version uint32) ([]byte, error) {
		return proposal.EncodeRemoveToken(now, version, name)
	})
	return err
}

func (p *Proposer) propose(ctx context.Context, encode func(now int64, version uint32) ([]byte, error)) (uint64, error) {
	defer panics.KeepFatal()
	if err := p.mu.LockWithin(ctx); err != nil {
		return 0, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	defer p.mu.Unlock()
	data, err := encode(p.cfg.Now().UnixNano(), p.cfg.ClusterVersion())
	if err != nil {
		return 0, fmt.Errorf("encoding a command: %w", err)
	}
	future := p.cfg.Raft.Apply(data, p.cfg.EnqueueTimeout)
	err, answered := cluster.Await(ctx, future)
	switch {
	case !answered:
		return 0, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_UNKNOWN)
	case err != nil:
		return 0, outcome.OfRaft(err, future)
	}
	if _, err := p.cfg.Open(future.Response()); err != nil {
		return 0, outcome.OfProposed(err)
	}
	return future.Index(), nil
}
