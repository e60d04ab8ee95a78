package logstore

import (
	"fmt"
	"math"
	"time"

	"github.com/ballastdb/ballast/internal/guard"
)

// deleteChunk is how many entries one transaction deletes from a bbolt file. An append that arrives
// in the meantime waits for one chunk only. raft-wal deletes whole files, in one step.
const deleteChunk = 512

// end says which part of a log a delete removes.
type end int

const (
	oldEnd  end = iota // covered by a snapshot and no longer needed
	newEnd             // in conflict with the leader's log
	allOfIt            // replaced by an installed snapshot
)

// DeleteRange deletes the entries from low to high, both included, at either end of the log. Raft
// calls it for three reasons. Only the applied index and the newest snapshot tell them apart:
//
//   - Entries beyond the applied index are the new end, and conflict with the leader's log. All of
//     them are deleted.
//   - If the whole log ends before the newest snapshot, installing that snapshot replaced it. It is
//     deleted.
//   - Everything else is an old end. Raft asks for more than may be deleted: the snapshot's own
//     entry is needed to compare terms, later entries are in no snapshot, and other members may
//     lag. If a Retention is set, it decides what to delete, in the background. Raft's request only
//     triggers it.
//
// A crash between two chunks must not leave a hole, because raft relies on every entry between the
// first and the last index. So the old end is deleted upwards from the lowest index, and the new
// end downwards from the highest. While a new end is being deleted, appends wait: they would end up
// behind a hole.
func (s *Store) DeleteRange(low, high uint64) error {
	s.appends.Lock()
	defer s.appends.Unlock()
	first, last := s.bounds()
	low, high = max(low, first), min(high, last)
	if last == 0 || low > high {
		return nil
	}
	if low > first && high < last {
		return fmt.Errorf("delete entries %d to %d: cannot delete from the middle of the log, which has entries %d to %d", low, high, first, last)
	}
	switch s.endOf(low, high) {
	case allOfIt:
		return s.wipe(last)
	case newEnd:
		return s.deleteDownwards(low)
	default:
		return s.deleteOldEnd(high)
	}
}

// endOf finds out which of raft's reasons applies. The caller holds appends.
func (s *Store) endOf(low, high uint64) end {
	_, last := s.bounds()
	h := s.hooks.Load()
	switch {
	case h == nil && high == last:
		return newEnd
	case h == nil:
		return oldEnd
	case low > h.Applied() && high == last:
		return newEnd
	}
	if mark, _ := h.Snapshot(); high == last && last < mark {
		return allOfIt
	}
	return oldEnd
}

// deleteOldEnd deletes the entries up to high that are not needed. The caller holds appends.
func (s *Store) deleteOldEnd(high uint64) error {
	s.keeping.Lock()
	set := s.retainer.set
	s.keeping.Unlock()
	if set {
		s.wake()
		return nil
	}
	lowest := s.keepFrom(time.Now(), high+1)
	return s.deleteUpwards(lowest)
}

// keepFrom returns the lowest index that must stay. asked is the lowest one that raft needs. It
// breaks pins that are no longer valid.
func (s *Store) keepFrom(now time.Time, asked uint64) uint64 {
	mark := uint64(math.MaxUint64)
	if h := s.hooks.Load(); h != nil && guard.On("log-clamp") {
		mark, _ = h.Snapshot()
	}
	s.keeping.Lock()
	lowest, gone := s.retainer.keep(now, asked, mark)
	s.keeping.Unlock()
	for _, b := range gone {
		s.logger.Warn("the log is no longer kept for a member that is catching up: it may need a newer snapshot",
			"from", b.pin.index, "expired", b.expired, "bytes", b.bytes)
		close(b.pin.broken)
	}
	return lowest
}

// deleteUpwards deletes the entries below lowest, and lets appends run between its chunks. The
// caller holds appends.
func (s *Store) deleteUpwards(lowest uint64) error {
	for {
		first, last := s.bounds()
		if last == 0 || first >= lowest {
			return nil
		}
		if err := s.deleteOldest(s.chunk(lowest)); err != nil {
			return err
		}
		s.appends.Unlock()
		s.appends.Lock()
	}
}

// chunk returns the highest index to delete in the next step of deleting everything below lowest.
// The caller holds appends.
func (s *Store) chunk(lowest uint64) uint64 {
	if s.kind != WAL && !guard.On("bbolt") {
		return lowest - 1
	}
	s.keeping.Lock()
	defer s.keeping.Unlock()
	first, w := s.first.Load(), &s.retainer.weights
	if len(w.blocks) == 0 || w.blocks[0].first != first {
		// The entries were not weighed yet.
		return min(first+s.trimming.chunkEntries, lowest) - 1
	}
	return w.upTo(lowest, s.trimming.chunkBytes, s.trimming.chunkEntries)
}

// deleteOldest deletes the entries up to high in one step. The caller holds appends.
func (s *Store) deleteOldest(high uint64) error {
	first, last := s.bounds()
	high = min(high, last)
	if err := s.deleteOnce(first, high); err != nil {
		return err
	}
	if high == last {
		s.setBounds(0, 0)
	} else {
		s.first.Store(high + 1)
	}
	s.keeping.Lock()
	s.retainer.weights.dropBelow(high + 1)
	s.keeping.Unlock()
	return nil
}

// deleteDownwards deletes the entries from low to the last. The caller holds appends.
func (s *Store) deleteDownwards(low uint64) error {
	for {
		first, last := s.bounds()
		bottom := low
		if s.kind != WAL && guard.On("bbolt") && last-low >= deleteChunk {
			bottom = last - deleteChunk + 1
		}
		if err := s.deleteOnce(bottom, last); err != nil {
			return err
		}
		if bottom == first {
			s.setBounds(0, 0)
		} else {
			s.last.Store(bottom - 1)
		}
		s.keeping.Lock()
		s.retainer.weights.cutFrom(bottom)
		s.keeping.Unlock()
		if bottom == low {
			return nil
		}
	}
}

func (s *Store) deleteOnce(low, high uint64) error {
	if high == s.last.Load() {
		s.cuts++
		if err := s.forgetEnd(low); err != nil {
			return err
		}
	}
	return s.write("delete entries", func() error { return s.backend.DeleteRange(low, high) })
}
