package journal

import (
	"errors"
	"fmt"
	"slices"
)

// Commit makes the entries durable and then adds them to the journal. They must have led to the
// hole's end. A crash on the way leaves a smaller hole and the rest of its entries. It fails with
// ErrReplaced if the hole is gone; the entries are then of no use.
func (f *Filler) Commit() error {
	if at := f.At(); at != f.hole.Until {
		return fmt.Errorf("cannot add the fetched entries to the journal yet: they end at entry %d, but the gap ends at entry %d",
			at.Sequence, f.hole.Until.Sequence)
	}
	if err := f.finishLast(); err != nil {
		return errors.Join(fmt.Errorf("cannot sync the fetched journal entries to disk: %w", err), f.Discard())
	}
	// First make durable what precedes the hole: a start reads only the ends of segments that lead
	// to the next one.
	if err := f.j.Sync(); err != nil {
		return err
	}
	for len(f.segments) > 0 {
		if err := f.j.insert(f.segments[0], f.path(f.segments[0]), f.hole.Until); err != nil {
			return err
		}
		f.segments = f.segments[1:]
	}
	return f.j.Sync()
}

// insert adds a durable file as a segment to the hole that ends at until.
func (j *Journal) insert(s *segment, path string, until Position) error {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.failed != nil {
		return j.failed
	}
	i := slices.IndexFunc(j.segments, func(s *segment) bool { return s.from() == until })
	var after Position
	if i > 0 {
		after = j.segments[i-1].until()
	}
	from := s.from()
	// The entries before it are not needed any more.
	expired := after.Sequence <= from.Sequence && from.Sequence <= j.beginning.Sequence
	if i < 0 || after.Sequence >= from.Sequence && after != from && !expired {
		return fmt.Errorf("%w: the gap from entry %d to %d no longer exists", ErrReplaced, s.first, until.Sequence)
	}
	if err := j.fs.Rename(path, j.path(s.first)); err != nil {
		return fmt.Errorf("cannot add the fetched entries to the journal: %w", err)
	}
	j.dirty = true
	j.segments = slices.Insert(slices.Clone(j.segments), i, s)
	j.listener.Changed()
	return nil
}
