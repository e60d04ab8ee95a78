package outcome

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// RetrySoon is the suggested pause after failures that pass by themselves, such as an election, a
// hand-over or a stalled disk. A hand-over takes 20 to 50 ms, so callers wait only once. A longer
// pause would cost more than the hand-over itself.
const RetrySoon = 50 * time.Millisecond

// indexed is the part of a raft future that shows whether raft gave the entry an index in its log.
type indexed interface{ Index() uint64 }

// OfRaft converts the error of a raft.Apply future to a failure. Call it after the future's Error
// has returned err.
//
// NOT_DONE requires certainty that no copy of the entry exists. In raft v1.7.3, four errors give
// this certainty, but only if the entry has no index. dispatchLogs assigns the index before the
// first disk write.
//   - ErrNotLeader: from a follower, a candidate or a leader that steps down, before dispatchLogs
//   - ErrLeadershipTransferInProgress: before dispatchLogs
//   - ErrEnqueueTimeout: the entry never reached the main loop
//   - ErrRaftShutdown: without an index, the entry never reached the main loop; with one,
//     processLogs returns this error even for committed entries
//
// Everything else is UNKNOWN: ErrLeadershipLost, ErrAbortedByRestore, and errors of the log store,
// whose write may have reached the disk.
func OfRaft(err error, future indexed) *Failure {
	if future.Index() != 0 {
		return OfProposed(err)
	}
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return NotLeader(err)
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		f := NotDone(codes.Unavailable, "leadership is being handed over: try again")
		f.RetryAfter, f.Cause = RetrySoon, err
		return f
	case errors.Is(err, raft.ErrEnqueueTimeout):
		f := NotDone(codes.Unavailable, "raft does not accept proposals at the moment: try again")
		f.RetryAfter, f.Cause = RetrySoon, err
		return f
	case errors.Is(err, raft.ErrRaftShutdown):
		return Stopping()
	}
	return OfProposed(err)
}

// OfProposed returns the failure of a proposal that may or may not have been committed.
func OfProposed(err error) *Failure {
	f := Unknown(codes.Unavailable, "the operations were proposed, but it is not known whether they were committed: retry the same ids", err)
	f.RetryAfter = RetrySoon
	return f
}

// NotLeader returns the failure of a call that only the leader can serve. The services add the
// leader hint.
func NotLeader(cause error) *Failure {
	f := NotDone(codes.FailedPrecondition, "this member is not the leader: ask the leader")
	f.Reason, f.Cause = ballastv1.Reason_REASON_NOT_LEADER, cause
	return f
}

// NotReady returns the failure while a new leader is not ready for requests yet.
func NotReady() *Failure {
	f := NotDone(codes.Unavailable, "this member was just elected and is not ready yet: try again")
	f.RetryAfter = RetrySoon
	return f
}

// Stopping returns the failure while this member shuts down.
func Stopping() *Failure {
	return NotDone(codes.Unavailable, "this member is shutting down: ask another one")
}

// OfContext returns the failure of a call whose context has ended. outcome is what its operations
// may have done.
func OfContext(err error, outcome ballastv1.Outcome) *Failure {
	f := &Failure{Code: codes.DeadlineExceeded, Outcome: outcome}
	if errors.Is(err, context.Canceled) {
		f.Code = codes.Canceled
	}
	switch {
	case outcome == ballastv1.Outcome_OUTCOME_UNKNOWN:
		f.Message = "the deadline passed after the operations were proposed: retry the same ids"
	case f.Code == codes.Canceled:
		f.Message = "cancelled before anything was proposed"
	default:
		f.Message = "the deadline passed before anything was proposed"
	}
	return f
}
