package logstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
)

// RequestCut durably asks the next Open to delete the entries from index on. Call it if the
// leader's snapshot ends at index with this term and the log has another term there: none of these
// entries was ever committed.
//
// The process must then end and be started again. Raft cannot recover by itself: it keeps the end
// of the log in memory, so after installing the snapshot it rejects the next append and is offered
// the same snapshot again, forever. If the entry has the right term by the time of the next Open,
// nothing is deleted.
func (s *Store) RequestCut(index, term uint64) error {
	if index == 0 || term == 0 {
		return fmt.Errorf("cannot request truncation of the log: expected an index and a term above 0, found %d and %d", index, term)
	}
	s.appends.Lock()
	defer s.appends.Unlock()
	return s.setMarker(cutKey, index, term)
}

// doRequestedCut does what RequestCut asked for. It deletes first and clears the request
// afterwards. After a crash in between it runs again and finds nothing to delete, because nothing
// is appended before raft runs.
func (s *Store) doRequestedCut() error {
	numbers, err := s.readMarker(cutKey, 2)
	if err != nil || numbers == nil || !guard.On("conflicting-log") {
		return err
	}
	s.appends.Lock()
	defer s.appends.Unlock()
	index, term := numbers[0], numbers[1]
	conflict, err := s.conflicts(index, term)
	if err != nil {
		return err
	}
	if conflict {
		s.logger.Warn("the end of the log is in conflict with the leader's snapshot, and is deleted",
			"from", index, "to", s.last.Load(), "term", term)
		if err := s.deleteDownwards(index); err != nil {
			return err
		}
	}
	return s.setMarker(cutKey)
}

// conflicts reports whether the log has an entry of another term at index.
func (s *Store) conflicts(index, term uint64) (bool, error) {
	first, last := s.bounds()
	if last == 0 || index < first || index > last {
		return false, nil
	}
	found, err := s.termOf(index)
	return found != term, err
}

func (s *Store) termOf(index uint64) (uint64, error) {
	var log raft.Log
	if err := s.read(index, &log); err != nil {
		return 0, fmt.Errorf("read entry %d: %w", index, err)
	}
	return log.Term, nil
}

// Contains reports whether the log has the entry with that index and term, so that no snapshot
// needs to be installed. conflict means that the entry there has another term (see RequestCut).
func (s *Store) Contains(index, term uint64) (held, conflict bool, err error) {
	first, last := s.bounds()
	if last == 0 || index < first || index > last {
		return false, false, nil
	}
	found, err := s.termOf(index)
	if errors.Is(err, raft.ErrLogNotFound) {
		// It was deleted in the meantime.
		return false, false, nil
	}
	return err == nil && found == term, err == nil && found != term, err
}
