package operator

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/outcome"
)

// Backups makes backups of this member's data.
type Backups interface {
	// Backup returns a backup of this member's latest snapshot, which must have index least or
	// later. It calls start first, then send with each piece, which it does not change afterwards.
	// ErrNoBackup: this member cannot make that backup.
	Backup(ctx context.Context, least uint64, start func(index, expected uint64) error, send func(data []byte) error) error
}

// ErrNoBackup: this member lacks data that the backup needs. Another member may have it.
var ErrNoBackup = errors.New("this member cannot make that backup")

// Backup implements ballastv1.OperatorServiceServer.
func (o *Service) Backup(r *ballastv1.BackupRequest, caller grpc.ServerStreamingServer[ballastv1.BackupResponse]) error {
	if failure := gate.PassBulk(o.cfg.Gate, o.cfg.Raft, r.GetFromLeader()); failure != nil {
		return failure
	}
	select {
	case o.backing <- struct{}{}:
	default:
		return outcome.Retryable("this member is busy with another backup: ask another one, or wait")
	}
	defer func() { <-o.backing }()
	stream := timed(caller, o.cfg.Idle)
	ctx := stream.Context()
	by := access.Caller(ctx)
	o.cfg.Logger.Info("a backup begins", "by", by, "least_index", r.GetLeastIndex())
	sent, index := uint64(0), uint64(0)
	err := o.cfg.Backups.Backup(ctx, r.GetLeastIndex(), func(at, expected uint64) error {
		index = at
		return stream.Send(&ballastv1.BackupResponse{Index: at, ExpectedBytes: expected})
	}, func(data []byte) error {
		sent += uint64(len(data))
		return stream.Send(&ballastv1.BackupResponse{Data: data})
	})
	if err == nil {
		o.cfg.Logger.Info("a backup was completed", "by", by, "index", index, "bytes", sent)
		return nil
	}
	o.cfg.Logger.Warn("a backup failed", "by", by, "index", index, "bytes", sent, "error", err)
	switch {
	case stream.stalled != nil:
		return stream.stalled
	case errors.Is(err, ErrNoBackup):
		return outcome.Precondition("%v", err)
	case ctx.Err() != nil:
		return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	f := outcome.NotDone(codes.Unavailable, "the backup was interrupted: discard what you received and try again; "+
		"if this member's log shows a fault, use another member")
	f.Cause = err
	return f
}
