package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/overload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// failure is why one try brought no results.
type failure struct {
	endpoint string
	code     codes.Code
	message  string
	// maybe: the operations may have been proposed, so they may take effect.
	maybe bool
	// shared: the request also carried operations of other callers.
	shared bool
	// ofStream: the whole stream ended, with all requests on it: see failureOfEnd.
	ofStream bool
	// silent: the member's answers have been overdue for so long that its connection should be
	// closed.
	silent bool
	// stalled: the try is still open, so this failure says nothing about its outcome.
	stalled bool
	// shed: an overload has used up so much of the call's time that another try would be late.
	shed bool
	// busy: the member has a backlog and still commits, so no other member would do better.
	busy bool
	// leader is the client address that the member named as the leader's, or empty.
	leader string
	// retryAfter is the pause that the member asked for.
	retryAfter time.Duration
	// reason is what the member gave in addition to the code.
	reason ballastv1.Reason
	// oldest available entry and its log time, if the requested one has expired.
	oldest     uint64
	oldestTime int64
	// fromMember: the member itself reported the failure, not the connection.
	fromMember bool
	// cause is the local error that ended the try, or nil.
	cause error
}

// notSent is the failure of a try that never left this process.
func notSent(endpoint string, code codes.Code, message string, cause error) *failure {
	return &failure{endpoint: endpoint, code: code, message: message, cause: cause}
}

// failureOf reads the status of a failed call. Unless the member says that it proposed nothing, the
// operations may take effect. ctx is the caller's: if a try is cancelled although ctx lasts, the
// client or the member has closed the connection. For the caller, that is an outage.
func failureOf(ctx context.Context, endpoint string, err error) *failure {
	st, _ := status.FromError(err)
	f := &failure{endpoint: endpoint, code: st.Code(), message: st.Message(), maybe: true, cause: err}
	if f.code == codes.Canceled && ctx.Err() == nil {
		f.code = codes.Unavailable
		f.message = "the connection was closed before the member answered"
		f.cause = nil
	}
	for _, detail := range st.Details() {
		if d, ok := detail.(*ballastv1.Failure); ok {
			f.read(d)
		}
	}
	return f
}

// failureOfEnd reads the status with which a stream ended. It describes the stream, not any request
// on it. Each of those may have been proposed, and may be sent again on another stream. But if a
// bug has kept the stream from opening, another stream would meet that bug too.
func failureOfEnd(endpoint string, err error) *failure {
	f := failureOf(context.Background(), endpoint, err)
	f.ofStream = f.maybe || !f.isPanic()
	return f
}

// failureOfStream reads the failure that answers a request on a stream.
func failureOfStream(endpoint string, sf *ballastv1.StreamFailure, shared bool) *failure {
	f := &failure{endpoint: endpoint, code: codes.Code(sf.GetCode()), message: sf.GetMessage(), maybe: true, shared: shared}
	if f.code == codes.OK {
		f.code, f.message = codes.Internal, "the member's answer has neither results nor a failure"
	}
	f.read(sf.GetFailure())
	if sf.GetFailure() == nil && f.code == codes.InvalidArgument {
		f.maybe = false // implied by the code; details in the answer override it
	}
	return f
}

func (f *failure) read(d *ballastv1.Failure) {
	f.fromMember = d != nil
	f.maybe = d.GetOutcome() != ballastv1.Outcome_OUTCOME_NOT_DONE
	f.reason, f.oldest, f.oldestTime = d.GetReason(), d.GetOldestSequence(), d.GetOldestTime()
	f.leader = d.GetLeader().GetClientAddress()
	if after := d.GetRetryAfter().AsDuration(); after > 0 {
		f.retryAfter = after
	}
}

// moved reports whether the client ended the try because another member can answer.
func (f *failure) moved() bool { return errors.Is(f.cause, errMoved) }

// notLeader reports whether to ask another member. A leader hint alone does not say so: a leader
// may name itself.
func (f *failure) notLeader() bool { return f.reason == ballastv1.Reason_REASON_NOT_LEADER }

// isOtherCluster reports whether a member has refused the call because of its pin.
func (f *failure) isOtherCluster() bool { return f.fromMember && f.message == clusterpin.Refusal }

func (f *failure) isOverload() bool { return overload.Is(f.code, f.reason) }

func (f *failure) isPanic() bool { return f.reason == ballastv1.Reason_REASON_PANIC }

// faulty reports whether one caller's part may have caused this failure of a shared request. The
// other parts are then sent alone.
func (f *failure) faulty() bool {
	return f.code == codes.InvalidArgument || f.code == codes.PermissionDenied || f.isPanic()
}

// ofOthers reports whether the failure may be due to other callers' operations in the same request.
// If so, this call is sent alone.
func (f *failure) ofOthers() bool {
	return f.shared && (f.faulty() || f.isUnindexed() || f.reason == ballastv1.Reason_REASON_MEMORY_LOW)
}

// final reports whether another try would end in the same way at any member.
func (f *failure) final() bool {
	switch f.code {
	case codes.InvalidArgument, codes.PermissionDenied:
		return !f.shared && (!f.ofStream || f.code == codes.PermissionDenied)
	case codes.Unauthenticated, codes.Unimplemented, codes.NotFound, codes.AlreadyExists,
		codes.OutOfRange:
		return true
	case codes.FailedPrecondition: // the call is impossible until someone changes the cluster
		return !f.notLeader()
	case codes.Aborted:
		return errors.Is(f.cause, errClusterGone)
	case codes.Internal:
		return f.isPanic() && !f.shared && !f.ofStream
	}
	return f.reason == ballastv1.Reason_REASON_READ_TOO_LONG
}

// preferredError chooses the failure to report. A member's own report says more than a later
// connection error, and that says more than a try that ran out of time or was moved.
func preferredError(sofar, next *failure) *failure {
	if sofar == nil || next.fromMember || next.shed || next.final() ||
		!sofar.fromMember && next.code != codes.DeadlineExceeded && !next.moved() {
		return next
	}
	return sofar
}

// explain adds to the last error why there was no further try.
func (c *Client) explain(ctx context.Context, cause error) error {
	switch {
	case c.closing.Err() != nil:
		return fmt.Errorf("%w: %w", ErrClosed, cause)
	case ctx.Err() != nil && !errors.Is(cause, ctx.Err()):
		return fmt.Errorf("%w: %w", ctx.Err(), cause)
	}
	return cause
}

// asError returns the failure in its public form.
func (f *failure) asError() error {
	e := &StatusError{Endpoint: f.endpoint, Code: f.code, Message: f.message, Reason: f.reason, OldestSequence: f.oldest, Cause: f.cause}
	if f.oldest > 0 {
		e.OldestTime = time.Unix(0, f.oldestTime)
	}
	return e
}
