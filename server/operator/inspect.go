package operator

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Inspector examines the data on this member's disk.
type Inspector interface {
	// Inspect describes the latest snapshot. With verify, it first reads all of it and of the
	// journal, and reports to progress. It stops if progress fails.
	Inspect(ctx context.Context, verify bool, progress func(read, of uint64) error) (*ballastv1.SnapshotReport, error)
}

// InspectSnapshot implements ballastv1.OperatorServiceServer.
func (o *Service) InspectSnapshot(
	r *ballastv1.InspectSnapshotRequest, caller grpc.ServerStreamingServer[ballastv1.InspectSnapshotResponse],
) error {
	select {
	case o.inspecting <- struct{}{}:
	default:
		return outcome.Retryable("this member is inspecting its snapshot for another operator: wait, or ask another member")
	}
	defer func() { <-o.inspecting }()
	stream := timed(caller, o.cfg.Idle)
	ctx := stream.Context()
	report, err := o.cfg.Inspector.Inspect(ctx, r.GetVerify(), func(read, of uint64) error {
		return stream.Send(&ballastv1.InspectSnapshotResponse{ReadBytes: read, OfBytes: of})
	})
	switch {
	case stream.stalled != nil:
		return stream.stalled
	case err == nil:
		return stream.Send(&ballastv1.InspectSnapshotResponse{Report: report})
	case ctx.Err() != nil:
		return outcome.OfContext(ctx.Err(), ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	f := outcome.NotDone(codes.Unavailable, "this member could not read its data: see its log, then try again")
	f.Cause = err
	return f
}
