package logstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// When an installed snapshot replaces the log, the whole log must go at once, on raft's own
// goroutine: until that is done the member answers no vote and no heartbeat. raft-wal just removes
// its files, but deleting 1 GiB from a bbolt file takes seconds.
//
// So for bbolt the store writes one marker, in a small transaction: entries up to this index are
// not part of the log. They are then deleted in chunks, in the background. Until then nothing reads
// them, even after a restart. The next entry that raft appends follows the snapshot, so its index
// is always beyond the marker, whatever the gap between.

// Wipe deletes the whole log. Use it before raft runs; raft itself calls DeleteRange.
func (s *Store) Wipe() error {
	s.appends.Lock()
	defer s.appends.Unlock()
	_, last := s.bounds()
	if last == 0 {
		return nil
	}
	return s.wipe(last)
}

// wipe deletes all entries up to last, the newest. The caller holds appends.
func (s *Store) wipe(last uint64) error {
	if s.kind == WAL {
		if err := s.deleteOnce(s.first.Load(), last); err != nil {
			return err
		}
	} else {
		if err := s.setMarker(wipedKey, last); err != nil {
			return err
		}
		s.wiped = last
		s.cuts++
	}
	s.setBounds(0, 0)
	s.keeping.Lock()
	s.retainer.weights.clear()
	s.keeping.Unlock()
	s.wake()
	return nil
}

// firstBeyond finds the first index of the log after the wiped ones. From there to last there is no
// hole.
func (s *Store) firstBeyond(wiped, last uint64) (uint64, error) {
	low, high := wiped+1, last
	for low < high {
		middle := low + (high-low)/2
		switch err := s.backend.GetLog(middle, new(raft.Log)); {
		case err == nil:
			high = middle
		case errors.Is(err, raft.ErrLogNotFound):
			low = middle + 1
		default:
			return 0, fmt.Errorf("read entry %d: %w", middle, err)
		}
	}
	return low, nil
}

// sweep deletes one chunk of the wiped entries, and reports whether there may be more.
func (s *Store) sweep() (more bool, err error) {
	s.appends.Lock()
	defer s.appends.Unlock()
	if s.kind == WAL || s.wiped == 0 {
		return false, nil
	}
	// Look again for every chunk: there may be gaps of any width between wipes.
	first, err := s.backend.FirstIndex()
	if err != nil || first == 0 || first > s.wiped {
		return false, err
	}
	return true, s.deleteOnce(first, min(s.wiped, first+deleteChunk-1))
}
