// Package archiveservice serves ballastv1.ArchiveService: it gives an archiver this member's
// committed log, and the pages and the journal of its newest snapshot. It changes nothing.
package archiveservice

import (
	"context"
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/fsm"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/snapshots"
)

// Config has the parts of the member that the service reads. All are required.
type Config struct {
	// History is that of the member's data directory.
	History   archive.History
	Raft      cluster.Raft
	Gate      *gate.Gate
	Machine   *fsm.FSM
	Log       raft.LogStore
	Snapshots *snapshots.RaftStore
	// Behind returns why the cluster may have committed much more than this member has, or "".
	Behind func() string
	// Pace waits until so many bytes of bulk data may be sent.
	Pace   func(ctx context.Context, bytes int) error
	Logger hclog.Logger
}

// Service implements ballastv1.ArchiveServiceServer.
type Service struct {
	ballastv1.UnimplementedArchiveServiceServer
	cfg Config
}

// New returns the service.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// partBytes is the size from which a message is sent.
const partBytes = 1 << 20

// admit returns an error unless this member is one that the archiver wants to read from.
func (s *Service) admit(want *ballastv1.ArchiveSource) error {
	if h := s.cfg.History; want.GetClusterId() != h.Cluster.String() || want.GetRecoveryEpoch() != h.Epoch {
		return outcome.Precondition("this member has the history %s, not %s.%d", h, outcome.Clip(want.GetClusterId()), want.GetRecoveryEpoch())
	}
	if failure := gate.PassBulk(s.cfg.Gate, s.cfg.Raft, want.GetLeader()); failure != nil {
		return failure
	}
	return nil
}

// otherHistoryAdvice is the way out if an archive and a cluster with the same id have different
// pasts. That happens if members were initialised anew after the loss of their data.
const otherHistoryAdvice = "if the cluster was formed anew, the archive has the data of the earlier cluster: " +
	"restore from the archive, or give this cluster another target"

func otherHistory(evidence string) error {
	return outcome.NotDone(codes.Aborted, "the archive has another history than this member ("+evidence+"): "+otherHistoryAdvice)
}

// failed turns any error into one for the caller.
func (s *Service) failed(ctx context.Context, err error) error {
	if _, known := errors.AsType[*outcome.Failure](err); known || err == nil {
		return err
	}
	if ctx.Err() != nil {
		return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	s.cfg.Logger.Warn("an archiver could not be served", "error", err)
	return outcome.Retryable("this member cannot send the data to the archiver: %v", err)
}
