package transport

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// countingAppends accepts every append, and counts them.
type countingAppends struct{ appends, committed atomic.Uint64 }

func (c *countingAppends) answer(rpc raft.RPC) (any, error) {
	r := rpc.Command.(*raft.AppendEntriesRequest)
	c.appends.Add(1)
	c.committed.Store(r.LeaderCommitIndex)
	return &raft.AppendEntriesResponse{Term: r.Term, Success: true}, nil
}

func TestAnIdleLeaderRarelyRepeatsItsCommitIndex(t *testing.T) {
	a, follower := startMember(t, "a", nil), &countingAppends{}
	b := startMember(t, "b", nil)
	b.answerAll(t, follower.answer)
	line, err := a.AppendEntriesPipeline(b.id, b.address)
	if err != nil {
		t.Fatal(err)
	}
	defer line.Close()
	notify := func(committed uint64) (sent bool) {
		r := appendOf(a, 10, 0, 0)
		r.LeaderCommitIndex = committed
		f, err := line.AppendEntries(r, &raft.AppendEntriesResponse{})
		if err != nil {
			t.Fatal(err)
		}
		if f.Error() != nil {
			return false
		}
		<-line.Consumer()
		eventually(t, "no append is in flight", func() bool { return line.(*pipeline).flight.isEmpty() })
		return true
	}
	for committed := range uint64(3) {
		if !notify(committed+1) || follower.committed.Load() != committed+1 {
			t.Fatalf("the new commit index %d was not sent at once", committed+1)
		}
	}
	began, before := time.Now(), follower.appends.Load()
	for range 100 {
		notify(3)
	}
	if sent := follower.appends.Load() - before; sent > 1+uint64(time.Since(began)/noticeEvery) {
		t.Errorf("%d repeats were sent within %v", sent, time.Since(began))
	}
	within(t, "a repeat", func() {
		for !notify(3) {
			time.Sleep(noticeEvery / 10)
		}
	})
}

// Raft would spin during a transfer of leadership if such repeats returned at once.
func TestRepeatsAreSentWhileAnAnswerIsOutstanding(t *testing.T) {
	a := startMember(t, "a", nil)
	b := startMember(t, "b", nil)
	follower := &countingAppends{}
	synced := make(chan struct{})
	b.answerAll(t, func(rpc raft.RPC) (any, error) {
		<-synced
		return follower.answer(rpc)
	})
	line, err := a.AppendEntriesPipeline(b.id, b.address)
	if err != nil {
		t.Fatal(err)
	}
	defer line.Close()
	var last raft.AppendFuture
	for i := 0; i < minDepth && err == nil; i++ {
		last, err = line.AppendEntries(appendOf(a, 10, 0, 0), &raft.AppendEntriesResponse{})
	}
	close(synced)
	if err != nil {
		t.Fatal(err)
	}
	if err := last.Error(); err != nil {
		t.Errorf("the repeat got: %v", err)
	}
}
