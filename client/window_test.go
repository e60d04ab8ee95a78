package client

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestTheWindowFollowsTheLeadersAnswers(t *testing.T) {
	failed := func(code codes.Code, reason ballastv1.Reason) response {
		return response{failure: &ballastv1.StreamFailure{Code: int32(code), Failure: &ballastv1.Failure{Reason: reason}}}
	}
	timeout := failed(codes.DeadlineExceeded, 0)
	for name, s := range map[string]struct {
		got           response
		took          time.Duration
		before, after int
	}{
		"a slow answer":             {response{}, time.Minute, 0, 0},
		"a timeout":                 {timeout, time.Second, 0, 0},
		"a full disk":               {failed(codes.ResourceExhausted, ballastv1.Reason_REASON_DISK_LOW), time.Second, 0, 0},
		"a backlog":                 {response{queueDelay: 850 * time.Millisecond}, time.Second, 0, minWindow + 250},
		"a request that was shed":   {failed(codes.ResourceExhausted, 0), time.Second, 0, minWindow + 500},
		"a timeout after a backlog": {timeout, time.Second, 1000, minWindow + 500},
		"a very short deadline":     {timeout, time.Millisecond, 1000, 1000},
		"the backlog has ended":     {response{}, time.Second, 1000, 1250},
		"it ended long ago":         {response{}, time.Second, 30_000, 0},
	} {
		l, now := newLane("", nil, nil, nil), time.Now()
		l.window.size = s.before
		if l.adjustWindow(&request{load: 1000, sent: now.Add(-s.took), expires: now}, &s.got, now); l.window.size != s.after {
			t.Errorf("%s: the window is %d, want %d", name, l.window.size, s.after)
		}
	}
}
