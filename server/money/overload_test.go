package money_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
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
		r := &ballastv1.SubmitStreamRequest{Tag: tag, HasShed: tag == 1, Timeout: int64(time.Minute), Operations: credits(fmt.Sprint(tag), each)}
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

func credits(prefix string, n int) (ops []*ballastv1.Operation) {
	for i := range n {
		ops = append(ops, fakes.Credit(fmt.Sprint(prefix, "-", i), "alice", 1))
	}
	return ops
}

func TestOtherWorkRunsBetweenLargeRequests(t *testing.T) {
	const requests, each = 200, 256
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var service *money.Service
	m := servertest.New(t, func(c *money.Config) { service = money.New(*c) })
	resume := m.Coalescer.Pause()
	var all sync.WaitGroup
	start := make(chan struct{})
	for i := range requests {
		request := &ballastv1.SubmitRequest{Operations: credits(fmt.Sprint(i), each)}
		all.Go(func() {
			<-start
			if _, err := service.Submit(fakes.Context(t), request); err != nil {
				t.Error(err)
			}
		})
	}
	close(start)
	inARow := 0
	for seen := 0; seen < requests && !t.Failed(); runtime.Gosched() {
		now := m.Waiting() / each
		inARow, seen = max(inARow, now-seen), now
	}
	resume()
	all.Wait()
	if inARow > 10 {
		t.Errorf("other work waited for %d of %d requests", inARow, requests)
	}
}

// One request at a time has no backlog in the queue.
func TestAnAnswerReportsTheWaitForAProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	m := servertest.New(t, nil)
	m.Raft.With(func(r *fakes.Raft) {
		commit := r.Respond
		r.Respond = func(f *fakes.Future) { time.AfterFunc(2*overload.TargetDelay, func() { commit(f) }) }
	})
	stream, err := m.Money.SubmitStream(fakes.Context(t))
	testcheck.Must(t, err)
	var done atomic.Bool
	var busy sync.WaitGroup
	defer busy.Wait()
	defer done.Store(true)
	for range 4 {
		busy.Go(func() {
			for !done.Load() {
			}
		})
	}
	for tag := range uint64(20) {
		request := &ballastv1.SubmitStreamRequest{Tag: tag, Timeout: int64(time.Minute), Operations: credits(fmt.Sprint(tag), 4000)}
		testcheck.Must(t, stream.Send(request))
		answer, err := stream.Recv()
		testcheck.Must(t, err)
		if answer.GetQueueDelay() > 0 {
			return
		}
	}
	t.Error("no answer of a member without processor time reports a delay")
}
