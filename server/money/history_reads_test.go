package money

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// stalledStore is a Store on a disk that does not answer until resume is closed.
type stalledStore struct {
	Store
	reads  atomic.Int32
	resume chan struct{}
}

func (s *stalledStore) Entry(uint64) (format.Entry, error) {
	s.reads.Add(1)
	<-s.resume
	return format.Entry{}, nil
}

func TestReadsOfASlowDiskHoldFewFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &stalledStore{resume: make(chan struct{})}
		store := New(Config{Store: disk}).cfg.Store
		var callers sync.WaitGroup
		for range 1000 {
			callers.Go(func() { _, _ = store.Entry(1) })
		}
		synctest.Wait()
		if n := disk.reads.Load(); n != 32 {
			t.Errorf("%d reads at a time, want 32", n)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := store.Recall(ctx, nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a search without a place: %v", err)
		}
		close(disk.resume)
		callers.Wait()
		if n := disk.reads.Load(); n != 1000 {
			t.Errorf("%d reads in the end, want all", n)
		}
	})
}
