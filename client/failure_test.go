package client

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A member's own statement about the outcome overrides what the code usually means.
func TestSaidOutcomeGoesBeforeTheCode(t *testing.T) {
	of := func(o ballastv1.Outcome) *ballastv1.Failure { return &ballastv1.Failure{Outcome: o} }
	for _, c := range []struct {
		code   codes.Code
		detail *ballastv1.Failure
		maybe  bool
	}{
		{codes.InvalidArgument, of(ballastv1.Outcome_OUTCOME_UNKNOWN), true},
		{codes.InvalidArgument, of(ballastv1.Outcome_OUTCOME_UNSPECIFIED), true},
		{codes.InvalidArgument, of(ballastv1.Outcome_OUTCOME_NOT_DONE), false},
		{codes.InvalidArgument, nil, false},
		{codes.Unavailable, of(ballastv1.Outcome_OUTCOME_NOT_DONE), false},
		{codes.Unavailable, nil, true},
	} {
		f := failureOfStream("m", &ballastv1.StreamFailure{Code: int32(c.code), Failure: c.detail}, false)
		if f.maybe != c.maybe {
			t.Errorf("%v with %v: maybe done is %v, want %v", c.code, c.detail, f.maybe, c.maybe)
		}
	}
}

// The deadline of a call may end its last try. That says nothing about why the earlier ones failed.
func TestTryThatRanOutOfTimeHidesNoReason(t *testing.T) {
	refused := &failure{code: codes.Unavailable, message: "error reading server preface"}
	late := &failure{code: codes.DeadlineExceeded}
	if preferredError(refused, late) != refused || preferredError(late, refused) != refused {
		t.Error("the reason is lost")
	}
}

// A panic on an open stream may be due to another caller's request.
func TestAPanicIsFinalOnlyIfItHasKeptTheStreamFromOpening(t *testing.T) {
	for outcome, final := range map[ballastv1.Outcome]bool{
		ballastv1.Outcome_OUTCOME_NOT_DONE: true,
		ballastv1.Outcome_OUTCOME_UNKNOWN:  false,
	} {
		detail := &ballastv1.Failure{Outcome: outcome, Reason: ballastv1.Reason_REASON_PANIC}
		ended, err := status.New(codes.Internal, "a bug").WithDetails(detail)
		if err != nil {
			t.Fatal(err)
		}
		if got := failureOfEnd("member", ended.Err()).final(); got != final {
			t.Errorf("%v: final is %v", outcome, got)
		}
	}
}
