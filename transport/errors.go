package transport

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var (
	// errPipelineRejected ends a pipeline after an append that the peer rejected.
	errPipelineRejected = errors.New("append pipeline ended: the peer rejected an append")
	// errPipelineStalled ends a pipeline whose oldest append was not answered in time.
	errPipelineStalled = errors.New("append pipeline ended: no answer in time")
	// errConsumerBehind ends a pipeline when raft does not take the answers.
	errConsumerBehind = errors.New("append pipeline ended: raft has not consumed the earlier answers")
	// errUnreachable: a stream could not be opened in time.
	errUnreachable = errors.New("peer not reached in time")
	// errInstallIdle ends a snapshot transfer that makes no progress.
	errInstallIdle = errors.New("snapshot transfer ended: no progress in time")
	// errInstallSuperseded ends a transfer in favour of a later one.
	errInstallSuperseded = errors.New("snapshot transfer ended: a later call took over")
	// errFetchIdle ends a fetch that receives nothing.
	errFetchIdle = errors.New("fetching data from another member ended: nothing was received in time")
	// errServeIdle ends a call whose caller takes nothing, or whose data cannot be read.
	errServeIdle = errors.New("serving data to another member ended: no data could be read or sent in time")
)

// unexpectedCommand is the text by which the raft library recognises a peer without pre-vote.
const unexpectedCommand = "unexpected command"

// refuse returns the status for a message that is not meant for this member.
func refuse(why error) error { return status.Error(codes.FailedPrecondition, why.Error()) }

// invalid returns the status for a message that no correct member sends.
func invalid(why error) error { return status.Error(codes.InvalidArgument, why.Error()) }

// stopping returns the status while this member shuts down.
func stopping() error { return status.Error(codes.Unavailable, "this member is shutting down") }

// raftError returns an error from raft with its text unchanged.
func raftError(err error) error {
	if err.Error() == unexpectedCommand {
		return status.Error(codes.Unimplemented, unexpectedCommand)
	}
	return status.Error(codes.Unknown, err.Error())
}

// callError returns a failed call's error, with the reason if its context ended.
func (p *peer) callError(ctx context.Context, what string, err error) error {
	if cause := context.Cause(ctx); cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w (%w)", cause, err)
	}
	return p.failed(what, err)
}

// failed adds the call and the peer to an error. If all calls were stopped, it reports that as the
// reason.
func (p *peer) failed(what string, err error) error {
	if p.transport.calls.Err() != nil {
		err = raft.ErrTransportShutdown
	}
	return fmt.Errorf("%s to %s at %s: %w", what, p.id, p.address, err)
}
