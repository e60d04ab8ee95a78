package logstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
)

// Purge makes sure that no file has a byte of the entries up to an index, which the newest snapshot
// must cover. Deleting is not enough: bbolt only marks pages as free, and raft-wal keeps a segment
// until all of its entries are deleted. Purge fails while a pin keeps such entries.
func (s *Store) Purge(ctx context.Context, through uint64) error {
	if snapshot, _ := s.hooks.Load().Snapshot(); snapshot < through {
		return fmt.Errorf("cannot purge the log up to entry %d, because the newest snapshot is at %d", through, snapshot)
	}
	s.keeping.Lock()
	pinned := slices.ContainsFunc(s.retainer.pins, func(p *Pin) bool { return p.index <= through })
	s.keeping.Unlock()
	switch {
	case pinned:
		return errors.New("another member or the archiver still needs the old entries of the log")
	case s.kind == WAL && s.segmentsBeginAfter(through):
		return nil
	}
	return s.rewrite(ctx, through+1)
}

// segmentsBeginAfter reports whether trimming has removed all files of a wal that began at an index
// or before it. That is usual in a busy cluster.
func (s *Store) segmentsBeginAfter(index uint64) bool {
	files, err := os.ReadDir(s.path)
	return err == nil && !slices.ContainsFunc(files, func(file os.DirEntry) bool {
		info, isSegment := segmentNamed(file.Name())
		return isSegment && info.BaseIndex <= index
	})
}
