package outcome

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Failure is why a call failed. gRPC sends it as a status with a ballastv1.Failure in its details.
type Failure struct {
	// Code is the gRPC status code.
	Code codes.Code
	// Outcome is what the call may have done. It is always set.
	Outcome ballastv1.Outcome
	// Message says what happened and what to do.
	Message string
	// RetryAfter is the shortest pause before the next try. 0: none.
	RetryAfter time.Duration
	// Leader is the member to ask next, if it is known.
	Leader *ballastv1.LeaderHint
	// Reason gives programs more detail than the code.
	Reason ballastv1.Reason
	// Oldest is the oldest available entry, with HISTORY_EXPIRED.
	Oldest OldestEntry
	// Cause is the underlying error, or nil. It is not sent to the caller.
	Cause error
}

// OldestEntry is the beginning of history: a sequence number and a log time in Unix nanoseconds.
type OldestEntry struct {
	Sequence uint64
	Time     int64
}

// Error returns the message and the cause, if there is one.
func (f *Failure) Error() string {
	if f.Cause == nil {
		return f.Message
	}
	return f.Message + ": " + f.Cause.Error()
}

// Unwrap returns the cause.
func (f *Failure) Unwrap() error { return f.Cause }

// GRPCStatus returns the status that the gRPC server sends.
func (f *Failure) GRPCStatus() *status.Status {
	s := status.New(f.Code, f.Error())
	detailed, err := s.WithDetails(f.proto())
	if err != nil { // only for code OK, which no Failure has
		return s
	}
	return detailed
}

func (f *Failure) proto() *ballastv1.Failure {
	p := &ballastv1.Failure{
		Outcome: f.Outcome, Leader: f.Leader, Reason: f.Reason, OldestSequence: f.Oldest.Sequence, OldestTime: f.Oldest.Time,
	}
	if f.RetryAfter > 0 {
		p.RetryAfter = durationpb.New(f.RetryAfter)
	}
	return p
}

// Stream returns the failure as part of a stream.
func (f *Failure) Stream() *ballastv1.StreamFailure {
	return &ballastv1.StreamFailure{Code: int32(f.Code), Message: f.Error(), Failure: f.proto()}
}

// NotDone returns the failure of a call that proposed nothing.
func NotDone(code codes.Code, message string) *Failure {
	return &Failure{Code: code, Outcome: ballastv1.Outcome_OUTCOME_NOT_DONE, Message: message}
}

// Unknown returns the failure of a call whose operations may still take effect.
func Unknown(code codes.Code, message string, cause error) *Failure {
	return &Failure{Code: code, Outcome: ballastv1.Outcome_OUTCOME_UNKNOWN, Message: message, Cause: cause}
}

// Of returns err as a Failure. If it is not one, it becomes an internal error with unknown outcome.
func Of(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	return Unknown(codes.Internal, "internal error: retry the same ids", err)
}

// Invalid returns the failure of a call with a field outside its bounds. Nothing was proposed.
func Invalid(format string, args ...any) *Failure {
	return NotDone(codes.InvalidArgument, fmt.Sprintf(format, args...))
}

// Clip shortens a caller's text for use in a message.
func Clip(s string) string {
	const most = 80
	if len(s) <= most {
		return s
	}
	return s[:most] + "..."
}

// Precondition returns the failure of a call that is impossible in the cluster's current state.
func Precondition(format string, args ...any) *Failure {
	f := Invalid(format, args...)
	f.Code = codes.FailedPrecondition
	return f
}

// Retryable returns the failure of a call that did nothing and may be repeated.
func Retryable(format string, args ...any) *Failure {
	f := Invalid(format, args...)
	f.Code, f.RetryAfter = codes.Unavailable, RetrySoon
	return f
}

// NotFound returns the failure of a read whose object does not exist.
func NotFound(format string, args ...any) *Failure {
	f := Invalid(format, args...)
	f.Code = codes.NotFound
	return f
}

// UnknownAccount returns the failure of a read about an account that does not exist.
func UnknownAccount(id string) *Failure {
	f := NotFound("account: there is no account %q", Clip(id))
	f.Reason = ballastv1.Reason_REASON_UNKNOWN_ACCOUNT
	return f
}

// WithLeader returns err as a Failure that names the leader, if that helps. It does not change err,
// which many callers may share. If this member neither leads nor knows the leader, the failure's
// code becomes UNAVAILABLE.
func WithLeader(err error, leader func() *ballastv1.LeaderHint) *Failure {
	failure := *Of(err)
	notLeader := failure.Reason == ballastv1.Reason_REASON_NOT_LEADER
	if failure.Leader != nil || !notLeader && failure.Code != codes.Unavailable {
		return &failure
	}
	failure.Leader = leader()
	if failure.Leader == nil && notLeader {
		failure.Code = codes.Unavailable
		failure.Message = "this member knows no leader: try again, or ask another member"
		failure.RetryAfter = RetrySoon
	}
	return &failure
}
