package logstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// The bytes of a deleted entry stay in the files. raft-wal keeps a segment until all of its entries
// are deleted, so a wal can be purged up to the end of a segment. bbolt only marks pages as free,
// so purging its file takes a copy.

// Rotate returns the index at which the log ends, and makes sure that it can later be purged up to
// exactly there: a wal begins a new segment. Attach must come first.
func (s *Store) Rotate() (through uint64, err error) {
	s.trimming.weighing.Wait()
	s.appends.Lock()
	defer s.appends.Unlock()
	files, ok := s.backend.(diskWAL)
	if !ok {
		return s.end(), nil
	}
	bases, err := files.segmentBases()
	if err == nil && len(bases) > 0 { // the new segment takes over the unused space of the old one
		err = s.fits(s.weightFrom(bases[len(bases)-1]))
	}
	if err != nil {
		return 0, err
	}
	return s.end(), s.write("begin a segment", files.rotate)
}

// end returns the last index of the log or of the snapshot, whichever is higher.
func (s *Store) end() uint64 {
	snapshot, _ := s.hooks.Load().Snapshot()
	return max(s.last.Load(), snapshot)
}

// CanPurge reports whether a result of Rotate still holds. A leader may have replaced the entries
// before that index, and a repair joins segments.
func (s *Store) CanPurge(through uint64) bool {
	s.appends.Lock()
	defer s.appends.Unlock()
	first, last := s.bounds()
	files, ok := s.backend.(diskWAL)
	if !ok || last == 0 {
		return through <= s.end()
	}
	bases, err := files.segmentBases() // Purge reports the error
	return err != nil || slices.ContainsFunc(bases, func(base uint64) bool { return through < base && base <= max(first, through+1) })
}

// Purge makes sure that no file has a byte of the entries up to an index that Rotate has returned.
// The newest snapshot must be later than that index. Purge fails while a pin keeps such entries.
func (s *Store) Purge(ctx context.Context, through uint64) error {
	if snapshot, _ := s.hooks.Load().Snapshot(); snapshot <= through {
		return fmt.Errorf("cannot purge the log up to entry %d, because the newest snapshot is at %d", through, snapshot)
	}
	s.rewriting.Lock() // a repair has a second copy of the entries
	defer s.rewriting.Unlock()
	s.keeping.Lock()
	pinned := slices.ContainsFunc(s.retainer.pins, func(p *Pin) bool { return p.index <= through })
	s.keeping.Unlock()
	if pinned {
		return errors.New("a member that is catching up still needs the old entries of the log")
	}
	if files, ok := s.backend.(diskWAL); ok {
		return s.deleteSegments(files, through)
	}
	return s.rewrite(ctx, through+1)
}

// deleteSegments trims the log up to an index, and checks that the segments up to there are gone.
func (s *Store) deleteSegments(files diskWAL, through uint64) error {
	s.appends.Lock()
	err := s.deleteUpwards(through + 1)
	bases, unlisted := files.segmentBases()
	empty := s.last.Load() == 0 && len(bases) == 1 // the segment of an empty log may have any name
	s.appends.Unlock()
	if err := errors.Join(err, unlisted, finishReplacing(s.path)); err != nil {
		return err
	}
	if len(bases) > 0 && bases[0] <= through && !empty {
		return fmt.Errorf("the segment that begins with entry %d is not deleted yet", bases[0])
	}
	return files.dir.sync()
}

// segmentBases returns the first index of each segment that has a file, in ascending order.
func (b diskWAL) segmentBases() ([]uint64, error) {
	bases, err := b.filer.List()
	return slices.Sorted(maps.Values(bases)), err
}
