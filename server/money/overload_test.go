package money_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestAStreamCarriesTheSignalsOfAnOverload(t *testing.T) {
	const each = 4001 // two such requests do not fit into one proposal
	var reports atomic.Int64
	m := servertest.New(t, func(c *money.Config) { c.Shed = func(context.Context) { reports.Add(1) } })
	resume := m.Coalescer.Pause()
	defer resume()
	stream, err := m.Money.SubmitStream(fakes.Context(t))
	testcheck.Must(t, err)
	for tag := range uint64(2) {
		r := &ballastv1.SubmitStreamRequest{Tag: tag, HasShed: tag == 1, Timeout: int64(time.Minute)}
		for i := range each {
			r.Operations = append(r.Operations, fakes.Credit(fmt.Sprint(tag, "-", i), "alice", 1))
		}
		testcheck.Must(t, stream.Send(r))
	}
	fakes.Eventually(t, "both requests wait", func() bool { return m.Waiting() == 2*each })
	time.AfterFunc(overload.TargetDelay, resume)
	for range 2 {
		r, err := stream.Recv()
		testcheck.Must(t, err)
		if r.GetTag() == 0 && r.GetQueueDelay() == 0 || r.GetFailure() != nil {
			t.Errorf("request %d has the delay %d, and the failure %v", r.GetTag(), r.GetQueueDelay(), r.GetFailure())
		}
	}
	if reports.Load() != 1 {
		t.Errorf("%d reports of shed calls were counted, want 1", reports.Load())
	}
}
