package journal

import (
	"errors"
	"fmt"
	"math"
	"os"
	"sort"
)

// Contains reports whether the journal has pos between two entries, with the same sequence number,
// bytes and hash. The end of a hole counts, because the next segment begins there.
func (j *Journal) Contains(pos Position) (bool, error) {
	got, err := j.positionAt(pos.Sequence)
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrNotFound) || errors.Is(err, ErrExpired) {
		return false, nil
	}
	return got == pos, err
}

// At returns the position where an entry ends; for 0, where the journal begins. It fails with
// ErrMissing if the entry lies in a hole, with ErrExpired if it lies before the beginning, and with
// ErrNotFound if the journal ends before it.
func (j *Journal) At(sequence uint64) (Position, error) { return j.positionAt(sequence) }

// positionAt returns where an entry ends.
func (j *Journal) positionAt(sequence uint64) (Position, error) {
	if sequence == 0 {
		return Position{}, nil
	}
	j.mu.RLock()
	if beginning := j.beginning; sequence <= beginning.Sequence {
		defer j.mu.RUnlock()
		if sequence < beginning.Sequence {
			return Position{}, &ExpiredError{beginning}
		}
		return beginning.Position, nil
	}
	i := sort.Search(len(j.segments), func(i int) bool { return j.segments[i].first > sequence })
	if i < len(j.segments) && j.segments[i].first == sequence+1 {
		defer j.mu.RUnlock()
		return j.segments[i].from(), nil
	}
	j.mu.RUnlock()
	c := j.Cursor()
	pos, err := c.position(sequence)
	return pos, errors.Join(err, c.Close())
}

// Truncate cuts the journal after an entry, which must end at bytes. It does not fsync: if a crash
// brings the tail back, the same restore cuts it again.
func (j *Journal) Truncate(sequence, bytes uint64) error {
	pos, err := j.positionAt(sequence)
	if err != nil {
		return fmt.Errorf("cannot truncate the journal: %w", err)
	}
	if pos.Bytes != bytes {
		return fmt.Errorf("cannot truncate the journal: entry %d ends at byte %d instead of %d, so the journal belongs to another state",
			sequence, pos.Bytes, bytes)
	}
	return j.change("cannot truncate the journal", func() error {
		if !j.reaches(sequence) {
			return fmt.Errorf("%w: the segment that has entry %d was found damaged", ErrMissing, sequence)
		}
		return j.cut(pos)
	})
}

// Place makes the journal continue at a position that a snapshot names, and cuts everything after
// it. If the journal ends earlier, or differs there, it gets a hole before the position; that costs
// one header and no reading or syncing. If a crash undoes the change, the same restore repeats it.
func (j *Journal) Place(at Position) error {
	if at.Sequence == math.MaxUint64 {
		return errors.New("cannot set the journal's end position: no entry can follow the highest possible sequence number")
	}
	err := j.final("cannot set the journal's end position", func() error { return j.decide(at) })
	if err != nil {
		return err
	}
	held, err := j.Contains(at)
	damaged := errors.Is(err, ErrCorrupt)
	if err != nil && !damaged {
		return fmt.Errorf("cannot set the journal's end position: %w", err)
	}
	err = j.place(at, held, damaged)
	if err != nil {
		return err
	}
	err = j.tidy()
	if err != nil {
		j.logger.Warn("cannot clean up journal files that are no longer needed; they stay on disk for now", "error", err)
	}
	return nil
}

// place implements Place. held and damaged say whether the journal held the position a moment ago,
// or could not be read there.
func (j *Journal) place(at Position, held, damaged bool) error {
	return j.change("cannot set the journal's end position", func() error {
		if held && j.reaches(at.Sequence) { // the scrub may have split that segment meanwhile
			err := j.cut(at)
			if !errors.Is(err, ErrCorrupt) {
				return err
			}
			damaged = true
		}
		return j.skip(at, damaged)
	})
}

// reaches reports whether a segment has an entry, or begins right after it. The caller holds mu.
func (j *Journal) reaches(sequence uint64) bool {
	i := sort.Search(len(j.segments), func(i int) bool { return j.segments[i].first > sequence })
	begins := i < len(j.segments) && j.segments[i].first == sequence+1
	return sequence == 0 || begins || i > 0 && j.segments[i-1].until().Sequence >= sequence
}

// change runs do as final does, and tells the listener where the journal continues.
func (j *Journal) change(what string, do func() error) error {
	return j.final(what, func() error {
		err := do()
		if err == nil {
			j.listener.Placed(j.end.Sequence)
		}
		return err
	})
}

// final runs do while holding all locks. A failure is final.
func (j *Journal) final(what string, do func() error) error {
	j.mending.Lock()
	defer j.mending.Unlock()
	return j.exclusively(func() error {
		if err := do(); err != nil {
			j.failed = fmt.Errorf("%s: %w", what, err)
		}
		return j.failed
	})
}

// exclusively runs do while holding all locks, unless the journal has failed. The caller holds
// mending.
func (j *Journal) exclusively(do func() error) error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.syncing.Lock()
	defer j.syncing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failed != nil {
		return j.failed
	}
	return do()
}

// cut ends the journal at a position that it has.
func (j *Journal) cut(pos Position) error {
	if pos == j.end && !j.undecided {
		return nil
	}
	if err := j.decide(pos); err != nil {
		return err
	}
	keep := sort.Search(len(j.segments), func(i int) bool { return j.segments[i].first > pos.Sequence })
	if pos.Sequence > 0 && (keep == 0 || j.segments[keep-1].until().Sequence < pos.Sequence) {
		keep++ // a hole ends here: the segment after it marks the place
	}
	if err := j.removeFrom(keep); err != nil {
		return err
	}
	j.end = pos
	if keep == 0 {
		return nil
	}
	return j.cutSegment(j.segments[keep-1], pos)
}

// removeFrom removes segment i and all later ones, newest first, so that a crash leaves an unbroken
// beginning.
func (j *Journal) removeFrom(i int) error {
	j.cuts++
	j.dirty = true
	for n := len(j.segments) - 1; n >= i; n-- {
		s := j.segments[n]
		if s.file != nil {
			if err := s.file.Close(); err != nil {
				return err
			}
			s.file = nil
		}
		if err := j.fs.Remove(j.path(s.first)); err != nil {
			return err
		}
		j.dropPoints(s.first)
		j.segments = j.segments[:n:n]
	}
	return nil
}

// cutSegment cuts the segment that becomes the last one, and opens it for writing again.
func (j *Journal) cutSegment(s *segment, pos Position) error {
	if s.compressed() {
		if pos == s.until() {
			return nil // the next entry begins a segment
		}
		err := j.decompress(s, pos)
		if err != nil {
			return err
		}
	}
	if s.file == nil {
		f, err := j.fs.OpenFile(j.path(s.first), os.O_RDWR, 0)
		if err != nil {
			return err
		}
		s.file = f
	}
	if s.points == nil && s.count > 0 {
		found, err := j.withPoints(s, s.file)
		if err == nil && found.until().Sequence < pos.Sequence {
			err = found.fault
		}
		if err != nil {
			return err
		}
		s.points = found.points
	}
	s.count = pos.Sequence - s.first + 1
	s.size = pos.Bytes - s.start
	s.after, s.fault = pos.Hash, nil
	s.synced, s.written = min(s.synced, s.size), min(s.written, headerLen+s.size)
	s.points = s.points[:(s.count+indexInterval-1)/indexInterval]
	j.savePoints(s)
	return s.file.Truncate(int64(headerLen + s.size))
}

// skip makes the journal continue at a position that it does not have.
func (j *Journal) skip(at Position, damaged bool) error {
	n := sort.Search(len(j.segments), func(i int) bool { return j.segments[i].until().Sequence >= at.Sequence })
	switch {
	case n < len(j.segments) && j.segments[n].first <= at.Sequence:
		if err := j.contradict(n, at, damaged); err != nil {
			return err
		}
	default:
		if n > 0 && n == len(j.segments) && j.segments[n-1].count == 0 {
			n-- // the journal was placed there, but nothing was appended
		}
		if err := j.removeFrom(n); err != nil {
			return err
		}
	}
	j.logger.Info("the journal goes on behind a hole", "sequence", at.Sequence+1, "ended_at", j.lastHeld())
	_, err := j.beginSegment(at)
	j.announce()
	return err
}

// contradict drops segment n, in which an entry does not end at the given position. If the segment
// is only damaged, it is split. Otherwise it belongs to another history, and everything before it
// is dropped too.
func (j *Journal) contradict(n int, at Position, damaged bool) error {
	if err := j.removeFrom(n + 1); err != nil {
		return err
	}
	if damaged {
		return j.splitBefore(j.segments[n].first, at, fmt.Errorf("entry %d cannot be read", at.Sequence))
	}
	return j.dropForeign(at.Sequence, fmt.Errorf("entry %d does not end at byte %d with the hash %016x, "+
		"so the entry belongs to another history",
		at.Sequence, at.Bytes, at.Hash))
}

// lastHeld returns the last entry that is here.
func (j *Journal) lastHeld() uint64 {
	if len(j.segments) == 0 {
		return 0
	}
	return j.segments[len(j.segments)-1].until().Sequence
}
