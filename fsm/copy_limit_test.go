package fsm

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

const (
	// The copies of sweepAccounts take more than twice sweepLimit.
	sweepAccounts = 64_000
	sweepLimit    = 2 << 20
	// sweepEntry is how many accounts one entry changes, and sweepExcess is the most that it can
	// allocate for their copies.
	sweepEntry  = 250
	sweepExcess = 256 << 10
	// slowPage is the time for a page that makes a snapshot take longer than batchPatience.
	slowPage = 13 * time.Millisecond
)

// sweep is a state machine with a pinned mark, and entries that change every account. They begin
// with the accounts that the snapshot reads last.
type sweep struct {
	*FSM
	script  *script
	mark    *Mark
	before  *taken // the state at the mark
	entries []*raft.Log
}

func newSweep(t *testing.T, limit uint64) *sweep {
	t.Helper()
	f, err := Open(Config{Dir: "/", FS: vfs.NewMem(), Fatal: func(err error) { t.Errorf("fatal: %v", err) }})
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	f.LimitCopies(limit)
	s := newScript(1)
	for range sweepAccounts / sweepEntry {
		ops := make([]format.Operation, sweepEntry)
		for i := range ops {
			ops[i] = s.openAccount()
		}
		s.operations(ops...)
	}
	f.ApplyBatch(s.logs)
	before := persist(t, f)
	f.ApplyBatch(s.mark())
	first := len(s.logs)
	for end := sweepAccounts; end > 0; end -= sweepEntry {
		ops := make([]format.Operation, sweepEntry)
		for i := range ops {
			ops[i] = format.Operation{Kind: format.KindCredit, Credit: fmt.Append(nil, "account-", end-i), Amount: 1}
		}
		s.operations(ops...)
	}
	return &sweep{FSM: f, script: s, mark: <-f.Marks(), before: before, entries: s.logs[first:]}
}

// write writes the mark in the background, and calls wait before each page.
func (s *sweep) write(wait func()) (result func() (*taken, error)) {
	to, done := &slowSink{wait: wait}, make(chan error, 1)
	go func() {
		defer s.mark.Release()
		done <- s.mark.Write(to)
	}()
	return func() (*taken, error) { return &to.taken, <-done }
}

type slowSink struct {
	sink
	wait func()
}

func (s *slowSink) Page(p page.Page) error {
	s.wait()
	return s.sink.Page(p)
}

// applyEach applies the entries one by one. It returns the longest time that one took, and the most
// memory that copies had.
func (s *sweep) applyEach(t *testing.T) (longest time.Duration, most uint64) {
	t.Helper()
	for _, entry := range s.entries {
		began := time.Now()
		must(t, s.Apply(entry).(*Response).Err)
		longest, most = max(longest, time.Since(began)), max(most, s.copies())
	}
	return longest, most
}

func (s *sweep) copies() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.state.space().ViewMemory()
}

// The snapshot takes several seconds, and no entry waits for more than a small part of that.
func TestWritesSlowDownToKeepCopiesWithinTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSweep(t, sweepLimit)
		result := s.write(func() { time.Sleep(slowPage) })
		longest, most := s.applyEach(t)
		got, err := result()
		must(t, err)
		t.Logf("copies of %d bytes; entries waited %s, at most %s each", most, s.mark.Delay(), longest)
		if most > sweepLimit+sweepExcess {
			t.Errorf("the copies took %d bytes", most)
		}
		if s.mark.Delay() < 2*entryPatience || longest > s.mark.Delay()/4 {
			t.Errorf("entries waited %s, and one of them %s", s.mark.Delay(), longest)
		}
		if !reflect.DeepEqual(got.pages, s.before.pages) {
			t.Error("the snapshot is not the state at its mark")
		}
	})
}

func TestWritesDoNotWaitWhileCopiesHaveRoom(t *testing.T) {
	for _, limit := range []uint64{0, 16 * sweepLimit} {
		synctest.Test(t, func(t *testing.T) {
			s := newSweep(t, limit)
			defer s.mark.Release()
			longest, most := s.applyEach(t)
			if longest > 0 || s.SnapshotIsUrgent() || most < 2*sweepLimit {
				t.Errorf("limit %d: an entry took %s, the copies %d bytes; urgent: %v", limit, longest, most, s.SnapshotIsUrgent())
			}
			must(t, s.mark.Write(&sink{}))
		})
	}
}

func TestSnapshotIsUrgentBeforeWritesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSweep(t, sweepLimit)
		defer s.mark.Release()
		applied := 0
		for ; !s.SnapshotIsUrgent(); applied++ {
			s.Apply(s.entries[applied])
		}
		s.Apply(s.entries[applied])
		if applied == 0 || s.mark.Delay() > 0 {
			t.Errorf("urgent after %d entries, which waited %s", applied, s.mark.Delay())
		}
		must(t, s.mark.Write(&sink{}))
		if s.SnapshotIsUrgent() {
			t.Error("urgent after the last page")
		}
	})
}

func TestStuckSnapshotIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSweep(t, sweepLimit)
		disk := make(chan struct{})
		result := s.write(func() { <-disk })
		synctest.Wait()
		_, most := s.applyEach(t)
		if most > sweepLimit || s.mark.Delay() != entryPatience {
			t.Errorf("the copies took %d bytes, and entries waited %s", most, s.mark.Delay())
		}
		if kept := s.mark.view.Memory(); kept > 0 {
			t.Errorf("the stuck snapshot still has %d bytes of copies", kept)
		}
		close(disk)
		if _, err := result(); !errors.Is(err, ErrTooSlow) {
			t.Errorf("the snapshot ended with %v", err)
		}
		synctest.Wait()
		s.ApplyBatch(s.script.mark())
		next := <-s.Marks()
		defer next.Release()
		must(t, next.Write(&sink{}))
	})
}

// No single entry waits too long here, but the check of liveness sees only whole batches.
func TestBatchWaitsForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSweep(t, sweepLimit)
		result := s.write(func() { time.Sleep(slowPage) })
		began := time.Now()
		s.ApplyBatch(s.entries)
		if took := time.Since(began); took != batchPatience {
			t.Errorf("the batch took %s", took)
		}
		if _, err := result(); !errors.Is(err, ErrTooSlow) {
			t.Errorf("the snapshot ended with %v", err)
		}
	})
}
