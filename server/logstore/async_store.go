package logstore

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
)

// AsyncLogStore lets a leader's disk write a proposal at the same time as the followers' disks, not
// before them. That saves callers the wait for one write.
//
// Raft sends an entry to the others once StoreLogs has returned, and then counts it as stored on
// the leader. So StoreLogs returns at once, and the transport keeps back the others' answers until
// the leader's disk has the entries as well (see Stored). With two or more voters, a majority needs
// one of those answers. So nothing is committed, applied or acknowledged before it is on disk on
// the leader and on a majority.
//
//	a leader's entries, if it needs     kept in memory, then written by one goroutine, in order
//	another voter
//	followers' entries, configurations, written before the call returns, after the waiting entries
//	a single voter's entries, deletes
//	a term or a vote                    written after the waiting entries, because in a later term
//	                                    this member answers for its log
//
// If a write fails, the process ends (Options.Fatal of the log). Until then, nothing more counts as
// stored.
type AsyncLogStore struct {
	*Cache
	// store writes the waiting entries.
	store func([]*raft.Log) error
	// shared reports whether an entry that is appended now needs another member's answer to be
	// committed. nil: it does not.
	shared atomic.Pointer[func() bool]

	mu      sync.Mutex
	waiting []*raft.Log // entries for the writer
	bytes   int         // size of waiting
	// unwritten is the lowest index that is not on disk yet, or 0.
	unwritten uint64
	failed    error
	closing   bool
	work      sync.Cond     // signals the writer that waiting or closing has changed
	written   chan struct{} // closed and replaced when unwritten or failed has changed
	done      chan struct{}
}

// How much may wait to be written. Above that, an append waits, because raft can read an unwritten
// entry only from the cache.
const (
	earlyBytes   = CacheBytes / 4
	earlyEntries = cacheEntries / 16
)

var errLogClosed = errors.New("the raft log is closed")

// NewAsyncLogStore starts the writer of a log. Close stops it.
func NewAsyncLogStore(cache *Cache, store func([]*raft.Log) error) *AsyncLogStore {
	l := &AsyncLogStore{Cache: cache, store: store, written: make(chan struct{}), done: make(chan struct{})}
	l.work.L = &l.mu
	go l.write()
	return l
}

// Share lets entries be written early while shared returns true. Raft's own goroutine calls it.
func (l *AsyncLogStore) Share(shared func() bool) { l.shared.Store(&shared) }

// early reports whether entries may be on other members' disks before they are on this one's.
// Configurations may not, because they decide who must confirm the entries before them.
func (l *AsyncLogStore) early(logs []*raft.Log) bool {
	for _, log := range logs {
		if log.Type != raft.LogCommand {
			return false
		}
	}
	shared := l.shared.Load()
	return shared != nil && (*shared)()
}

// StoreLog implements raft.LogStore.
func (l *AsyncLogStore) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore. See AsyncLogStore for what is on disk when it returns.
func (l *AsyncLogStore) StoreLogs(logs []*raft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	if !l.early(logs) {
		if err := l.flush(); err != nil {
			return err
		}
		return l.Cache.StoreLogs(logs)
	}
	l.mu.Lock()
	if l.bytes > earlyBytes || len(l.waiting) > earlyEntries {
		l.mu.Unlock()
		if err := l.flush(); err != nil {
			return err
		}
		l.mu.Lock()
	}
	defer l.mu.Unlock()
	if l.failed != nil {
		return l.failed
	}
	l.keep(logs)
	l.waiting = append(l.waiting, logs...)
	for _, log := range logs {
		l.bytes += weight(log)
	}
	if l.unwritten == 0 {
		l.unwritten = logs[0].Index
	}
	l.work.Signal()
	return nil
}

// DeleteRange implements raft.LogStore.
func (l *AsyncLogStore) DeleteRange(low, high uint64) error {
	if err := l.flush(); err != nil {
		return err
	}
	return l.Cache.DeleteRange(low, high)
}

// Stored waits until the entry at index, and all before it, are on this member's disk, or ctx ends.
func (l *AsyncLogStore) Stored(ctx context.Context, index uint64) error {
	for {
		l.mu.Lock()
		reached := l.unwritten == 0 || index < l.unwritten
		failed, written := l.failed, l.written
		l.mu.Unlock()
		if reached {
			return nil
		}
		if failed != nil {
			return failed
		}
		select {
		case <-written:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// flush waits until everything is on disk.
func (l *AsyncLogStore) flush() error { return l.Stored(context.Background(), ^uint64(0)) }

// write is the writer's loop. It writes everything that waits in one append.
func (l *AsyncLogStore) write() {
	defer close(l.done)
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.failed == nil {
		for len(l.waiting) == 0 && !l.closing {
			l.work.Wait()
		}
		if len(l.waiting) == 0 {
			l.failed = errLogClosed
			break
		}
		logs := l.waiting
		l.waiting, l.bytes = nil, 0
		l.mu.Unlock()
		runtime.Gosched() // lets the entries go to the other members first, because that takes longer
		err := l.store(logs)
		l.mu.Lock()
		if err != nil {
			l.failed = err
			break
		}
		l.unwritten = 0
		if len(l.waiting) > 0 {
			l.unwritten = l.waiting[0].Index
		}
		l.wakeWaiters()
	}
	l.wakeWaiters()
}

// wakeWaiters wakes the callers of Stored. The caller holds mu.
func (l *AsyncLogStore) wakeWaiters() {
	close(l.written)
	l.written = make(chan struct{})
}

// Close writes what waits and stops the writer. Raft must have stopped before.
func (l *AsyncLogStore) Close() error {
	l.mu.Lock()
	l.closing = true
	l.work.Signal()
	l.mu.Unlock()
	<-l.done
	if errors.Is(l.failed, errLogClosed) {
		return nil
	}
	return l.failed
}

// Stable wraps the store of raft's few durable values, such as term and vote. Before it stores one,
// it waits until the log is on disk, because the value may depend on it.
func (l *AsyncLogStore) Stable(store raft.StableStore) raft.StableStore { return stable{store, l} }

type stable struct {
	raft.StableStore
	log *AsyncLogStore
}

// Get implements raft.StableStore. It hides for whom this member has voted. Raft remembers only the
// candidate's address, and would vote again in that term for a member that has moved there. No
// candidate asks twice in one term, so none needs a vote repeated.
func (w stable) Get(key []byte) ([]byte, error) {
	value, err := w.StableStore.Get(key)
	if value != nil && string(key) == "LastVoteCand" && guard.On("vote-once") {
		return []byte("a candidate"), err
	}
	return value, err
}

// Set implements raft.StableStore.
func (w stable) Set(key, value []byte) error {
	if err := w.log.flush(); err != nil {
		return err
	}
	return w.StableStore.Set(key, value)
}

// SetUint64 implements raft.StableStore.
func (w stable) SetUint64(key []byte, value uint64) error {
	if err := w.log.flush(); err != nil {
		return err
	}
	return w.StableStore.SetUint64(key, value)
}

// LeadsOthers reports whether this member leads and has at least one other voter.
func LeadsOthers(r *raft.Raft) bool {
	if r.State() != raft.Leader {
		return false
	}
	voters := 0
	for _, server := range r.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters > 1
}
