package journal

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/ballastdb/ballast/internal/vfs"
)

// damageIf makes an error match ErrCorrupt, unless the host is at fault and not the file.
func damageIf(err error) error {
	if vfs.IsDamage(err) {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return err
}

// misplacedFile is a file with a segment's name whose contents do not fit its place.
type misplacedFile struct {
	first  uint64
	reason error
}

// decideAt does the same as decide for a caller that holds only writing.
func (j *Journal) decideAt(at Position) error {
	j.mu.RLock()
	undecided := j.undecided
	j.mu.RUnlock()
	if !undecided {
		return nil
	}
	j.syncing.Lock()
	defer j.syncing.Unlock()
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.decide(at)
}

// decide settles what the scan found damaged, once the owner has said where it continues. Damage
// after that position is a tail torn by a crash: nothing relied on it, and it is removed. Damage
// before it hit durable data, and the file is split. The caller holds all locks.
func (j *Journal) decide(at Position) error {
	if !j.undecided {
		return nil
	}
	damaged := slices.Clone(j.suspects)
	for i, s := range j.segments {
		switch {
		case s.fault == nil:
		case s.until().Sequence < at.Sequence:
			damaged = append(damaged, misplacedFile{s.first, s.fault})
		case i == len(j.segments)-1:
			if err := s.file.Truncate(int64(headerLen + s.size)); err != nil {
				return err
			}
			s.fault = nil
		}
	}
	// The oldest comes first, because its end may replace the next file's damaged header.
	slices.SortFunc(damaged, func(a, b misplacedFile) int { return cmp.Compare(a.first, b.first) })
	for _, d := range damaged {
		var err error
		switch i := j.indexFrom(d.first); {
		case i < len(j.segments) && j.segments[i].first == d.first && j.segments[i].fault == nil:
			// A split has just written this file again.
		case d.first > at.Sequence:
			j.dirty = true
			err = removeIfThere(j.fs, j.path(d.first))
			j.dropPoints(d.first)
		default:
			err = j.splitBefore(d.first, at, d.reason)
		}
		if err != nil {
			return err
		}
	}
	j.suspects, j.undecided = nil, false
	j.end = Position{}
	if n := len(j.segments); n > 0 {
		j.end = j.segments[n-1].until()
	}
	return nil
}

// setAside renames a segment's file, so that it is no part of the journal. If an earlier file has
// the new name, the next free number is used. The index points stay for shortenHoles.
func (j *Journal) setAside(first uint64, reason error) error {
	names, err := j.fs.ReadDir(j.dir)
	number := first
	for slices.Contains(names, segmentName(number, damagedSuffix)) {
		number++
	}
	if err == nil {
		err = j.fs.Rename(j.path(first), j.pathOf(number, damagedSuffix))
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cannot set aside a damaged segment of the journal: %w", err)
	}
	j.dirty = true
	j.logger.Error("a segment of the journal is damaged: it was set aside, and the damaged entries will be fetched from other members",
		"segment", segmentName(first, suffix), "now", j.pathOf(number, damagedSuffix), "reason", reason)
	return nil
}

// tidy removes the files that were set aside or partly filled, once no hole is left. Call it only
// after the owner has said where it continues: before that, a hole at the end cannot be seen.
func (j *Journal) tidy() error {
	j.mending.Lock()
	defer j.mending.Unlock()
	j.mu.Lock()
	idle := !j.filling && !j.undecided && j.failed == nil && len(j.holes()) == 0
	j.filling = j.filling || idle
	j.mu.Unlock()
	if !idle {
		return nil
	}
	names, err := j.fs.ReadDir(j.dir)
	var extra []string
	for _, ending := range []string{fillSuffix, damagedSuffix} {
		for _, number := range numbered(names, ending) {
			extra = append(extra, j.pathOf(number, ending))
		}
	}
	if len(extra) > 0 {
		err = j.fs.SyncDir(j.dir) // the names of the segments that replace them
	}
	for _, path := range extra {
		if err == nil {
			j.logger.Info("no entry of the journal is missing: a file that was kept for the repair is removed", "file", path)
			err = removeIfThere(j.fs, path)
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.filling = false
	return err
}

// Distrust sets aside everything before a hole. No member has entries that continue from there, so
// it belongs to another history.
func (j *Journal) Distrust(h Hole) error {
	j.mending.Lock()
	defer j.mending.Unlock()
	return j.exclusively(func() error {
		if h.After.Sequence <= j.beginning.Sequence || !slices.Contains(j.holes(), h) {
			return fmt.Errorf("%w: the entries before entry %d were not discarded", ErrReplaced, h.After.Sequence+1)
		}
		return j.dropForeign(h.After.Sequence, fmt.Errorf("other members' entries after entry %d do not continue this member's journal",
			h.After.Sequence))
	})
}

// dropForeign sets aside all segments that begin at or before an entry. It starts with the oldest,
// so that a crash on the way leaves the segment that was found to be foreign. The caller holds all
// locks.
func (j *Journal) dropForeign(until uint64, reason error) error {
	for len(j.segments) > 0 && j.segments[0].first <= until {
		s := j.segments[0]
		if err := errors.Join(s.rest(), j.setAside(s.first, reason)); err != nil {
			return err
		}
		j.dropPoints(s.first)
		j.segments = slices.Clone(j.segments[1:])
		j.listener.Changed()
		j.announce()
	}
	return nil
}
