package logstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/pace"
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
	return s.rewrite(ctx, func() uint64 { return max(s.first.Load(), through+1) })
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

// A rewrite copies in rounds while appends go on, until at most fewEntries are left, or for at most
// copyRounds.
const (
	fewEntries = 64
	copyRounds = 8
)

// rewrite replaces the files by new ones, with the term and the vote from memory and the entries
// from the index on that firstKept returns. Writes wait only while the newest entries are copied
// and the files are exchanged.
func (s *Store) rewrite(ctx context.Context, firstKept func() uint64) (err error) {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	s.appends.Lock()
	cuts := s.cuts
	s.appends.Unlock()
	from := firstKept()
	defer s.Pin(from, time.Now().Add(time.Hour)).Release()
	if err := finishReplacing(s.path); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, removeTemp(s.path)) }()
	target, err := openBackend(s.kind, s.path+tempSuffix, s.logger)
	if err != nil {
		return err
	}
	next := from
	copyRest := func(rest func()) error {
		return storeEntries(target, func(yield func(*raft.Log, error) bool) {
			for log, err := range s.entries(next, s.last.Load()) {
				next++
				rest()
				if !yield(log, errors.Join(err, ctx.Err())) {
					return
				}
			}
		}, s.logger)
	}
	work := pace.Slices{Job: pace.LogRewrite}
	for round := 0; round == 0 || round < copyRounds && s.last.Load() > next+fewEntries; round++ {
		if err := errors.Join(copyRest(work.Rest), syncAndEvict(s.path+tempSuffix)); err != nil {
			return errors.Join(err, target.Close())
		}
	}
	s.appends.Lock()
	defer s.appends.Unlock()
	if s.cuts != cuts || s.first.Load() > from {
		return errors.Join(errors.New("entries were deleted while they were copied"), target.Close())
	}
	if err := copyRest(func() {}); err != nil {
		return errors.Join(err, target.Close())
	}
	return s.exchange(target, from)
}

// exchange completes target, which has all entries from an index on, and continues with its files.
// The caller holds appends.
func (s *Store) exchange(target backend, from uint64) error {
	var abandoned error // before the commit, the old files stay in use
	closeTarget := target.Close
	err := s.write("exchange the files", func() error {
		hardState := s.cachedMetadata()
		maps.DeleteFunc(hardState, func(key string, _ []byte) bool { return key != TermKey && key != voteKey && key != cutKey })
		abandoned, closeTarget = errors.Join(storeMetadata(target, hardState), target.Close()), func() error { return nil }
		if abandoned != nil {
			return nil
		}
		abandoned = commitReplacement(s.path)
		if abandoned != nil && !exists(s.path+newSuffix) {
			return nil
		}
		s.files.Lock()
		defer s.files.Unlock()
		s.metadata = hardState
		if err := errors.Join(abandoned, s.reopen(from)); err != nil {
			return errors.New(err.Error()) // it must not be tried again, even if the disk was full
		}
		return nil
	})
	if err = errors.Join(err, abandoned, closeTarget()); err != nil {
		return err
	}
	s.keeping.Lock()
	s.retainer.weights.dropBelow(from)
	s.keeping.Unlock()
	s.damage.Store(nil)
	return nil
}

// reopen closes the old files and opens their replacement. The caller holds all locks but keeping.
func (s *Store) reopen(from uint64) error {
	if err := errors.Join(s.backend.Close(), finishReplacing(s.path)); err != nil {
		return err
	}
	files, err := openBackend(s.kind, s.path, s.logger)
	if err != nil {
		return err
	}
	s.backend = files
	s.wiped = 0
	s.noted = 0
	s.closed = 0
	if from > s.last.Load() {
		s.setBounds(0, 0)
	} else {
		s.first.Store(from)
	}
	return nil
}
