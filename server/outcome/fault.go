package outcome

import (
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// End stops a measured call, as failed if the failure is the cluster's fault. A caller's mistake, a
// short deadline, a full queue and a redirect to the leader are not. f is nil after a success.
func (f *Failure) End(call *stopwatch.Call) {
	switch {
	case f == nil:
		call.Stop(false)
	case f.IsAbandoned():
		call.Stop(call.IsSlow())
	default:
		call.Stop(f.Code == codes.Unavailable || f.Code == codes.Internal ||
			f.Reason == ballastv1.Reason_REASON_DISK_LOW || f.Reason == ballastv1.Reason_REASON_MEMORY_LOW)
	}
}

// IsAbandoned reports whether a call ended because its caller stopped waiting. f may be nil.
func (f *Failure) IsAbandoned() bool {
	return f != nil && (f.Code == codes.DeadlineExceeded || f.Code == codes.Canceled)
}

// Shed returns the failure of a request that an overloaded leader does not propose.
func Shed() *Failure {
	f := NotDone(codes.ResourceExhausted, overload.Message)
	f.RetryAfter = RetrySoon
	return f
}

// IsShed reports whether a call failed because of an overload. f may be nil.
func (f *Failure) IsShed() bool { return f != nil && overload.Is(f.Code, f.Reason) }

// Panicked returns the failure of a call whose handler has panicked.
func Panicked() *Failure {
	f := Unknown(codes.Internal, panics.CallerMessage, nil)
	f.Reason = ballastv1.Reason_REASON_PANIC
	return f
}
