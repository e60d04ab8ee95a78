package journal

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// ErrExpired: the entry lies before the journal's beginning. The error is an *ExpiredError, which
// names the oldest entry that is left.
var ErrExpired = errors.New("entries of the journal have expired")

// Beginning is where the journal begins, as set by its owner. The zero value means at entry 1.
type Beginning struct {
	// Position is right before the oldest entry.
	Position
	// Time is the time of that entry in Unix nanoseconds, for messages only. 0: nothing has
	// expired.
	Time int64
}

// ExpiredError names the place where the journal begins. It matches ErrExpired.
type ExpiredError struct{ Beginning Beginning }

// Error implements error.
func (e *ExpiredError) Error() string {
	return fmt.Sprintf("entries up to %d have expired: the oldest available is entry %d of %s", e.Beginning.Sequence, e.Beginning.Sequence+1,
		time.Unix(0, e.Beginning.Time).UTC().Format(time.RFC3339))
}

// Is makes the error match ErrExpired.
func (e *ExpiredError) Is(target error) bool { return target == ErrExpired }

// Beginning returns the current beginning.
func (j *Journal) Beginning() Beginning {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.beginning
}

// Expire moves the beginning. Reads before it fail with ErrExpired, and no hole includes that part.
// It touches no file.
func (j *Journal) Expire(beginning Beginning) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.beginning == beginning {
		return
	}
	if beginning.Sequence > j.beginning.Sequence {
		j.listener.Expired()
	} else { // a restored snapshot may bring entries back
		j.listener.Changed()
	}
	j.beginning = beginning
	if len(j.holes()) > 0 {
		j.announce() // the oldest hole may have become shorter
	}
}

// Begins returns the positions after the beginning at which a segment begins, oldest first. Moving
// the beginning to one of them frees whole files.
func (j *Journal) Begins() (list []Position) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	for _, s := range j.segments {
		if from := s.from(); from.Sequence > j.beginning.Sequence && from.Sequence < j.end.Sequence {
			list = append(list, from)
		}
	}
	return list
}

// Reclaim allows the removal of expired files: no start will ever need the entries up to sequence
// again.
func (j *Journal) Reclaim(sequence uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.spare = max(j.spare, sequence); j.spare > 0 {
		j.notifySpare()
	}
}

// Spare receives a value when there may be files for RemoveSpare. One goroutine may listen.
func (j *Journal) Spare() <-chan struct{} { return j.spared }

func (j *Journal) notifySpare() {
	select {
	case j.spared <- struct{}{}:
	default: // a value is waiting already
	}
}

// RemoveSpare removes the oldest file if none of its entries is needed any more; otherwise more is
// false. If a crash brings the file back, it is removed again. It may run beside everything else.
func (j *Journal) RemoveSpare() (more bool, err error) {
	s := j.takeSpare()
	if s == nil {
		return false, j.tidy()
	}
	if err := removeIfThere(j.fs, j.path(s.first)); err != nil {
		return false, fmt.Errorf("cannot remove an expired segment of the journal: %w", err)
	}
	j.dropPoints(s.first)
	j.logger.Info("a segment of the journal has expired and is removed", "segment", segmentName(s.first, suffix),
		"from", s.first, "to", s.until().Sequence, "bytes", s.size)
	return true, nil
}

// takeSpare removes the oldest segment from the list, if it may go. If the segment's file is still
// open for writing, it stays until next time, so that no caller has to wait for a Sync.
func (j *Journal) takeSpare() *segment {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.segments) < 2 || j.keepers > 0 || j.failed != nil {
		return nil
	}
	s := j.segments[0]
	if s.file != nil || s.until().Sequence > min(j.spare, j.beginning.Sequence) {
		return nil
	}
	j.segments = slices.Clone(j.segments[1:])
	return s
}

// KeepingCursor returns a cursor that also reads expired entries whose files are still here. These
// files stay until it is closed, so that a reader of the whole journal does not lose the beginning
// on the way.
func (j *Journal) KeepingCursor() *Cursor {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.keepers++
	return &Cursor{j: j, keeps: true}
}

// release lets the files go that a KeepingCursor kept.
func (j *Journal) release() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.keepers--
	j.notifySpare()
}

// later returns the position that is further on.
func later(a, b Position) Position {
	if a.Sequence >= b.Sequence {
		return a
	}
	return b
}
