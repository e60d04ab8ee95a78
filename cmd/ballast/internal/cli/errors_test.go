package cli

import (
	"context"
	"fmt"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
)

// People are told what happened, not how gRPC names it.
func TestErrorsInWords(t *testing.T) {
	for _, c := range []struct {
		code          codes.Code
		message, want string
	}{
		{
			codes.Unavailable,
			`connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.1:7401: connect: connection refused"`,
			"a:1: cannot connect: dial tcp 10.0.0.1:7401: connect: connection refused",
		},
		{codes.Unimplemented, "unknown service ballast.v1.MoneyService", "a:1: " + noSuchService},
		{codes.FailedPrecondition, "not the leader", "a:1: not the leader"},
		{codes.DeadlineExceeded, "context deadline exceeded", "a:1: no answer in time"},
		{codes.Internal, "broken", "a:1: internal error: broken"},
		{codes.Aborted, "", "a:1: Aborted"},
	} {
		err := &client.NotDoneError{Cause: &client.StatusError{Endpoint: "a:1", Code: c.code, Message: c.message}}
		if got := InWords(err); got != "not done: "+c.want {
			t.Errorf("%v %q: %q, want %q", c.code, c.message, got, c.want)
		}
	}
	err := fmt.Errorf("%w: %w", context.DeadlineExceeded, &client.StatusError{Endpoint: "a:1", Code: codes.Unavailable, Message: "no leader"})
	if got := InWords(err); got != "no answer in time: a:1: no leader" {
		t.Errorf("%q", got)
	}
}

// The kernel accepts connections for a frozen member, which then sends nothing.
func TestAFrozenMemberTimesOutAndDemandsNoTLS(t *testing.T) {
	failed := func(cause string) error {
		message := `connection error: desc = "error reading server preface: ` + cause + `"`
		return &client.StatusError{Endpoint: "a:1", Code: codes.Unavailable, Message: message}
	}
	const ends = " tcp 127.0.0.1:5000->127.0.0.1:7401: "
	for _, cause := range []string{"raw-read" + ends + "use of closed network connection", "read" + ends + "i/o timeout"} {
		if err := failed(cause); NeedsTLS(err) || InWords(err) != "a:1: cannot connect: timed out" {
			t.Errorf("%s: needs TLS: %v, in words: %s", cause, NeedsTLS(err), InWords(err))
		}
	}
	for _, cause := range []string{"EOF", "read" + ends + "read: connection reset by peer"} {
		if !NeedsTLS(failed(cause)) {
			t.Errorf("%s: TLS is not named as a cause", cause)
		}
	}
}
