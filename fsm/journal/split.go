package journal

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A damaged segment is split: each run of intact entries becomes a segment of its own, and what
// lies between the runs becomes a hole. The damaged file is set aside, and stays until no hole is
// left.

// copyIntact copies the runs of intact entries in a segment's file into durable drafts, and returns
// their segments. from is where the segment should begin, and counts if it fits the file's name.
// The runs end at limit or before it.
func (j *Journal) copyIntact(path string, first uint64, from, limit Position) (runs []*segment, err error) {
	r, err := j.openRemains(path, first)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer r.close()
	r.assume(from)
	if !r.intact { // if the file is compressed and ends at limit, its blocks begin here
		r.offsets[0] = rowOffset((limit.Sequence-first)/indexInterval + 2)
	}
	points, err := r.points()
	if err != nil || r.first != first {
		return nil, err
	}
	for _, point := range points {
		if point.Sequence >= limit.Sequence || len(runs) > 0 && point.Sequence <= runs[len(runs)-1].until().Sequence {
			continue
		}
		s := newSegment(point)
		err := j.copyRun(r, s, limit)
		if s.count > 0 {
			runs = append(runs, s)
		}
		foreign := s.until().Sequence >= limit.Sequence && s.until() != limit
		if err != nil || foreign {
			return nil, errors.Join(err, j.removeRuns(runs))
		}
	}
	return runs, nil
}

// copyRun adds the intact entries that follow an empty segment's beginning to the segment, and
// writes its draft. If there are none, it writes nothing.
func (j *Journal) copyRun(r *remains, s *segment, limit Position) error {
	entries, _, err := r.following(s.from(), limit.Bytes-s.start)
	if err != nil || len(entries) == 0 {
		return err
	}
	return j.writeDraft(j.pathOf(s.first, cutDraft), func(to vfs.File) error {
		_, err := to.WriteAt(encodeHeader(s.from()), 0)
		for len(entries) > 0 && err == nil {
			_, err = to.WriteAt(entries, int64(headerLen+s.size))
			// The entries were checked. The walk fails only because the block names no end.
			_ = j.walk(block{from: s.until(), data: entries}, func(pos Position, entry []byte) { s.add(len(entry), pos.Hash) })
			at := s.until()
			if err != nil || at.Sequence >= limit.Sequence {
				break
			}
			entries, _, err = r.following(at, limit.Bytes-at.Bytes)
		}
		s.synced = s.size
		return err
	})
}

// removeRuns removes the drafts of copyIntact.
func (j *Journal) removeRuns(runs []*segment) (err error) {
	for _, s := range runs {
		err = errors.Join(err, removeIfThere(j.fs, j.pathOf(s.first, cutDraft)))
	}
	return err
}

// swap replaces the damaged file that begins with entry first by the runs that were copied from it.
// The first run may need the file's name, so it comes last, when the file's new name is durable.
// After a crash on the way, a start either finds the damaged segment again, or has a hole that the
// file helps to fill. The caller holds all locks.
func (j *Journal) swap(first uint64, runs []*segment, reason error) error {
	rename := func(s *segment) error { return j.fs.Rename(j.pathOf(s.first, cutDraft), j.path(s.first)) }
	i := j.indexFrom(first)
	end := j.indexFrom(first + 1)
	var err error
	if i < end {
		err = j.segments[i].rest()
	}
	for _, s := range runs {
		if err == nil && s.first != first {
			err = rename(s)
		}
	}
	if err == nil {
		err = j.fs.SyncDir(j.dir)
	}
	if err == nil {
		err = j.setAside(first, reason)
	}
	if err == nil {
		err = j.fs.SyncDir(j.dir)
	}
	if err == nil && len(runs) > 0 && runs[0].first == first {
		err = rename(runs[0])
	}
	if err != nil {
		return fmt.Errorf("cannot split a damaged segment of the journal: %w", err)
	}
	for _, s := range runs {
		j.savePoints(s)
		s.points = nil
	}
	j.segments = slices.Concat(j.segments[:i], runs, j.segments[end:])
	j.listener.Changed()
	j.announce()
	return nil
}

// indexFrom returns the index of the oldest segment that begins with an entry or after it. The
// caller holds mu.
func (j *Journal) indexFrom(first uint64) int {
	return sort.Search(len(j.segments), func(i int) bool { return j.segments[i].first >= first })
}

// splitBefore splits a damaged file while the journal is placed, and keeps no entry after at. If
// the disk has no room for the intact entries, they are in the hole too, and come back from the
// file that was set aside. The caller holds all locks.
func (j *Journal) splitBefore(first uint64, at Position, reason error) error {
	from, limit := j.beginning.Position, at
	var before Position
	if i := j.indexFrom(first); i > 0 {
		before = j.segments[i-1].until()
	}
	if before.Sequence+1 == first {
		from = before
	}
	if i := j.indexFrom(first + 1); i < len(j.segments) && j.segments[i].first <= at.Sequence {
		limit = j.segments[i].from()
	}
	if before.Sequence >= first { // it overlaps the previous segment
		return j.swap(first, nil, reason)
	}
	runs, err := j.copyIntact(j.path(first), first, from, limit)
	if vfs.NoSpace(err) {
		j.shortened.Store(false)
		j.logger.Warn("the intact entries of a damaged segment of the journal could not be copied; they are restored later", "error", err)
	} else if err != nil {
		return fmt.Errorf("cannot copy the intact entries of a damaged segment: %w", err)
	}
	return j.swap(first, runs, reason)
}

// shortenHoles restores the ends of holes from files that were set aside whole, by a release before
// 0.6.0 or for lack of room. A Filler cannot reach these entries if no member has an earlier one.
func (j *Journal) shortenHoles() error {
	j.mending.Lock()
	defer j.mending.Unlock()
	names, err := j.fs.ReadDir(j.dir)
	for _, first := range slices.Backward(numbered(names, damagedSuffix)) {
		for _, h := range j.Holes() {
			if err == nil && h.has(first) {
				err = j.shorten(h, first)
			}
		}
	}
	j.shortened.Store(err == nil)
	return err
}

// shorten adds the last run of a file that was set aside to the journal, if the hole's end proves
// that run.
func (j *Journal) shorten(h Hole, first uint64) error {
	runs, err := j.copyIntact(j.pathOf(first, damagedSuffix), first, h.After, h.Until)
	if n := len(runs); n > 0 && runs[n-1].until() == h.Until && runs[n-1].from() != h.After {
		s := runs[n-1]
		j.savePoints(s)
		s.points = nil
		err = j.insert(s, j.pathOf(s.first, cutDraft), h.Until)
	}
	if errors.Is(err, ErrReplaced) { // a Filler was faster
		err = nil
	}
	return errors.Join(err, j.removeRuns(runs))
}

// split splits a damaged segment while the journal is in use. The segment is served until its
// intact entries are copied, and stays as it is if that fails. The caller holds mending.
func (j *Journal) split(s *segment, reason error) error {
	from, until, err := j.seal(s)
	if err != nil {
		return err
	}
	runs, err := j.copyIntact(j.path(s.first), s.first, from, until)
	if err != nil {
		return fmt.Errorf("cannot copy the intact entries of a damaged segment: %w", err)
	}
	return j.exclusively(func() error {
		if !slices.Contains(j.segments, s) { // it has expired meanwhile
			return j.removeRuns(runs)
		}
		j.failed = j.swap(s.first, runs, reason)
		return j.failed
	})
}

// seal makes sure that nothing more is appended to a segment, and returns its two ends.
func (j *Journal) seal(s *segment) (from, until Position, err error) {
	err = j.exclusively(func() error {
		from, until = s.from(), s.until()
		if s != j.segments[len(j.segments)-1] {
			return nil
		}
		j.savePoints(s)
		_, err := j.createSegment(j.end) // waiting for room would block all reads
		return err
	})
	return from, until, err
}
