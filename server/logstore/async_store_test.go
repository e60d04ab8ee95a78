package logstore

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// An early log returns the same as a plain one, even if the leader changes, and leaves nothing
// unwritten.
func TestEarlyLogAnswersLikeItsStore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plain, disk := raft.NewInmemStore(), raft.NewInmemStore()
		early := NewAsyncLogStore(NewCache(monotonic{disk}, 1<<20), disk.StoreLogs)
		leads := false
		early.Share(func() bool { return leads })
		next := uint64(1)
		t.Repeat(map[string]func(*rapid.T){
			"lead": func(t *rapid.T) { leads = rapid.Bool().Draw(t, "leads") },
			"store": func(t *rapid.T) {
				var logs []*raft.Log
				for range rapid.IntRange(1, 5).Draw(t, "count") {
					kind := rapid.SampledFrom([]raft.LogType{raft.LogCommand, raft.LogCommand, raft.LogNoop, raft.LogConfiguration}).Draw(t, "type")
					logs = append(logs, &raft.Log{Index: next, Term: next, Type: kind, Data: rapid.SliceOfN(rapid.Byte(), 0, 50).Draw(t, "data")})
					next++
				}
				if err := errors.Join(plain.StoreLogs(logs), early.StoreLogs(logs)); err != nil {
					t.Fatal(err)
				}
			},
			"delete suffix": func(t *rapid.T) {
				if next == 1 {
					return
				}
				from := rapid.Uint64Range(1, next-1).Draw(t, "from")
				if err := errors.Join(plain.DeleteRange(from, next-1), early.DeleteRange(from, next-1)); err != nil {
					t.Fatal(err)
				}
				next = from
			},
			"read": func(t *rapid.T) {
				index := rapid.Uint64Range(0, next+1).Draw(t, "index")
				var a, b raft.Log
				if ea, eb := plain.GetLog(index, &a), early.GetLog(index, &b); !errors.Is(eb, ea) {
					t.Fatalf("entry %d: the store said %v, the early log %v", index, ea, eb)
				}
				if a.Index != b.Index || a.Term != b.Term || !bytes.Equal(a.Data, b.Data) {
					t.Fatalf("entry %d: the store has %+v, the early log %+v", index, a, b)
				}
			},
			"stored": func(t *rapid.T) {
				if err := early.Stored(context.Background(), next-1); err != nil {
					t.Fatal(err)
				}
				if last, _ := disk.LastIndex(); last+1 != next {
					t.Fatalf("the disk has entries to %d, expected %d", last, next-1)
				}
			},
		})
		if err := early.Close(); err != nil {
			t.Fatal(err)
		}
		if last, _ := disk.LastIndex(); last+1 != next {
			t.Fatalf("closed with entries to %d on the disk, expected %d", last, next-1)
		}
	})
}

// slowDisk finishes a write when the test says so, with the result that the test chooses.
type slowDisk struct {
	monotonic
	begun chan []*raft.Log
	end   chan error
}

func (d slowDisk) StoreLogs(logs []*raft.Log) error {
	d.begun <- logs
	if err := <-d.end; err != nil {
		return err
	}
	return d.monotonic.StoreLogs(logs)
}

func newSlowDisk(t *testing.T) (slowDisk, *AsyncLogStore) {
	disk := slowDisk{monotonic{raft.NewInmemStore()}, make(chan []*raft.Log), make(chan error)}
	early := NewAsyncLogStore(NewCache(disk, 1<<20), disk.StoreLogs)
	early.Share(func() bool { return true })
	t.Cleanup(func() { _ = early.Close() })
	return disk, early
}

func command(index uint64) []*raft.Log {
	return []*raft.Log{{Index: index, Term: 3, Type: raft.LogCommand}}
}

// A leader's proposals can be sent while its disk still writes them. Configurations, terms and
// votes wait for the disk.
func TestOnlyALeadersCommandsAreEarly(t *testing.T) {
	disk, early := newSlowDisk(t)
	if err := early.StoreLogs(command(1)); err != nil {
		t.Fatal(err)
	}
	<-disk.begun
	if err := errors.Join(early.StoreLogs(command(2)), early.StoreLogs(command(3))); err != nil {
		t.Fatal(err)
	}
	if err := early.GetLog(3, new(raft.Log)); err != nil {
		t.Fatalf("an entry that waits for the disk cannot be sent: %v", err)
	}
	gone, cancel := context.WithCancel(context.Background())
	cancel()
	if err := early.Stored(gone, 1); !errors.Is(err, context.Canceled) {
		t.Fatalf("entry 1 is said to be on the disk, which has not written it: %v", err)
	}
	configured := make(chan error, 1)
	go func() { configured <- early.StoreLogs([]*raft.Log{{Index: 4, Term: 3, Type: raft.LogConfiguration}}) }()
	disk.end <- nil
	if logs := <-disk.begun; len(logs) != 2 {
		t.Errorf("%d entries in one write, expected the 2 that waited", len(logs))
	}
	if err := early.Stored(context.Background(), 1); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-configured:
		t.Fatalf("a configuration did not wait for what precedes it: %v", err)
	default:
	}
	disk.end <- nil
	if logs := <-disk.begun; logs[0].Index != 4 {
		t.Errorf("entry %d is written, expected the configuration, 4", logs[0].Index)
	}
	disk.end <- nil
	if err := <-configured; err != nil {
		t.Fatal(err)
	}
}

// After a failed write, nothing more counts as stored, and nothing more is accepted.
func TestEarlyLogEndsWithItsDisk(t *testing.T) {
	disk, early := newSlowDisk(t)
	if err := early.StoreLogs(command(1)); err != nil {
		t.Fatal(err)
	}
	<-disk.begun
	broken := errors.New("input/output error")
	disk.end <- broken
	if err := early.Stored(context.Background(), 1); !errors.Is(err, broken) {
		t.Errorf("waited for entry 1: %v, expected %v", err, broken)
	}
	for name, err := range map[string]error{
		"an append": early.StoreLogs(command(2)), "a delete": early.DeleteRange(1, 1), "a term": stable{log: early}.SetUint64(nil, 4),
	} {
		if !errors.Is(err, broken) {
			t.Errorf("%s: %v, expected %v", name, err, broken)
		}
	}
}

// Only the cache has an entry that is not written yet, so appends must wait before it drops one.
func TestUnwrittenEntriesStayReadable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, stalled := monotonic{raft.NewInmemStore()}, make(chan struct{})
		early := NewAsyncLogStore(NewCache(disk, CacheBytes), func(logs []*raft.Log) error {
			<-stalled
			return disk.StoreLogs(logs)
		})
		early.Share(func() bool { return true })
		appended := make(chan error)
		go func() {
			var err error
			for index := uint64(1); index <= 2*cacheEntries && err == nil; index++ {
				err = early.StoreLogs(command(index))
			}
			appended <- err
		}()
		synctest.Wait()
		if err := early.GetLog(1, new(raft.Log)); err != nil {
			t.Errorf("an entry that waits for the disk cannot be sent: %v", err)
		}
		close(stalled)
		if err := errors.Join(<-appended, early.Close()); err != nil {
			t.Error(err)
		}
	})
}
