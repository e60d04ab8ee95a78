package transport

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

// TestAnswersWaitForTheOwnDisk: raft assumes that an entry is on the leader's disk once it has
// passed it to the log, which may still be writing it. So raft must not see other members' answers
// before that write is complete.
//
// Guard "own-disk".
func TestAnswersWaitForTheOwnDisk(t *testing.T) {
	asked, stored := make(chan uint64, 2), make(chan struct{})
	a := startMember(t, "a", func(c *Config) {
		c.Stored = func(ctx context.Context, index uint64) error {
			asked <- index
			select {
			case <-stored:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	})
	b := startMember(t, "b", nil)
	b.answerAll(t, success)
	pipeline, err := a.AppendEntriesPipeline(b.id, b.address)
	if err != nil {
		t.Fatal(err)
	}
	defer pipeline.Close()
	if _, err := pipeline.AppendEntries(appendOf(a, 4, 2, 10), &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	var returned atomic.Bool
	call := make(chan error, 1)
	go func() {
		err := a.AppendEntries(b.id, b.address, appendOf(a, 4, 2, 10), &raft.AppendEntriesResponse{})
		returned.Store(true)
		call <- err
	}()
	for range 2 {
		select {
		case index := <-asked:
			if index != 6 {
				t.Errorf("asked for entry %d, expected the last one, 6", index)
			}
		case <-pipeline.Consumer():
			t.Fatal("raft is told of another member's disk before this member's own has the entries")
		case err := <-call:
			t.Fatalf("a call returned (%v) before this member's own disk has the entries", err)
		}
	}
	select {
	case <-pipeline.Consumer():
		t.Fatal("raft is told of another member's disk before this member's own has the entries")
	default:
	}
	if returned.Load() {
		t.Fatal("a call returned before this member's own disk has the entries")
	}
	close(stored)
	within(t, "the answers", func() {
		if f := <-pipeline.Consumer(); f.Error() != nil || !f.Response().Success {
			t.Errorf("expected a success, found %+v, %v", f.Response(), f.Error())
		}
		if err := <-call; err != nil {
			t.Error(err)
		}
	})
}
