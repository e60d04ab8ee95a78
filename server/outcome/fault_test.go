package outcome

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestWhichFailuresAreTheClustersFault(t *testing.T) {
	timeout := OfContext(context.DeadlineExceeded, ballastv1.Outcome_OUTCOME_UNKNOWN)
	for name, test := range map[string]struct {
		failure *Failure
		took    time.Duration
		want    uint64
	}{
		"success":        {took: time.Second},
		"invalid":        {failure: Invalid("no"), took: time.Second},
		"unknown":        {failure: UnknownAccount("ann")},
		"redirect":       {failure: NotLeader(nil)},
		"full queue":     {failure: NotDone(codes.ResourceExhausted, "full")},
		"short deadline": {failure: timeout, took: time.Millisecond},
		"timeout":        {failure: timeout, took: time.Second, want: 1},
		"no leader":      {failure: WithLeader(NotLeader(nil), func() *ballastv1.LeaderHint { return nil }), want: 1},
		"internal":       {failure: Of(errors.New("broken")), want: 1},
		"low disk":       {failure: &Failure{Code: codes.ResourceExhausted, Reason: ballastv1.Reason_REASON_DISK_LOW}, want: 1},
		"low memory":     {failure: &Failure{Code: codes.ResourceExhausted, Reason: ballastv1.Reason_REASON_MEMORY_LOW}, want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var calls stopwatch.Meter
			call := calls.Start()
			time.Sleep(test.took)
			test.failure.End(call)
			if got := calls.Read().Failures; got != test.want {
				t.Errorf("%s: %d failures", name, got)
			}
		})
	}
}
