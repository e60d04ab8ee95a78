package logstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/pace"
)

const (
	// A rewrite copies in rounds, each with the entries that were appended during the round before.
	// Only the first pacedRounds give way to callers, so that the copy catches up.
	pacedRounds = 4
	maxRounds   = 16
	// rewritePin is how long a rewrite may keep the log from being trimmed.
	rewritePin = 24 * time.Hour
)

var errCopyBehind = errors.New("the log grows faster than it can be copied")

// rewrite replaces the files by new ones, with the hard state from memory and the entries from an
// index on. The new files stay open, because opening a log reads it. So writes wait only for the
// last batch of entries and for one rename, however large the log is. The caller holds rewriting.
func (s *Store) rewrite(ctx context.Context, from uint64) error {
	s.trimming.weighing.Wait()
	s.appends.Lock()
	from = max(from, s.first.Load())
	c := &logCopy{store: s, from: from, next: from, cuts: s.cuts, hardState: map[string][]byte{}}
	defer s.Pin(from, time.Now().Add(rewritePin)).Release()
	s.appends.Unlock()
	err := finishReplacing(s.path)
	if err == nil {
		err = c.checkRoom()
	}
	if err != nil {
		return err
	}
	if c.files, err = openBackend(s.kind, s.path+tempSuffix, s.logger); err == nil {
		err = c.run(ctx)
		err = errors.Join(err, c.files.Close())
	}
	if err != nil {
		return errors.Join(err, removeLog(s.path+tempSuffix))
	}
	return finishReplacing(s.path)
}

// logCopy is a rewrite in progress.
type logCopy struct {
	store *Store
	// files are the new files. After the exchange they are the old ones.
	files backend
	// The new files have this hard state, and the entries from the index from up to next.
	hardState  map[string][]byte
	from, next uint64
	// cuts is Store.cuts when the rewrite began.
	cuts uint64
}

// run copies until the store continues with the new files.
func (c *logCopy) run(ctx context.Context) error {
	work := pace.Slices{Job: pace.LogRewrite}
	for round := range maxRounds {
		if err := c.copyHardState(); err != nil {
			return err
		}
		err := c.copyEntries(func() error {
			if round < pacedRounds {
				work.Rest()
			}
			return errors.Join(ctx.Err(), c.store.fits(0)) // other files grow meanwhile
		})
		if err == nil {
			err = c.finish()
		}
		if !errors.Is(err, errCopyBehind) {
			return err
		}
	}
	return errCopyBehind
}

// backlog returns the weight and the number of the entries that are not copied yet.
func (c *logCopy) backlog() (weight, count uint64) {
	return c.store.weightFrom(c.next), max(c.store.last.Load()+1, c.next) - c.next
}

// checkRoom fails unless the copy fits on the disk.
func (c *logCopy) checkRoom() error {
	s := c.store
	size := s.kind.sizeOnDisk(c.backlog())
	if s.kind == WAL {
		size += uint64(SegmentBytes) // the newest segment's space is reserved
	} else if file, err := os.Stat(s.path); err == nil {
		size = min(size, uint64(file.Size()))
	}
	if err := s.fits(size); err != nil {
		return fmt.Errorf("a copy of the raft log does not fit: %w", err)
	}
	return nil
}

// copyEntries copies up to the log's present end. It calls check before each entry.
func (c *logCopy) copyEntries(check func() error) error {
	return storeEntries(c.files, func(yield func(*raft.Log, error) bool) {
		for log, err := range c.store.entries(c.next, c.store.last.Load()) {
			c.next++
			if !yield(log, errors.Join(err, check())) {
				return
			}
		}
	}, c.store.logger)
}

// copyHardState copies the term, the vote and a requested cut, if they have changed.
func (c *logCopy) copyHardState() error {
	current, changed := c.store.cachedMetadata(), map[string][]byte{}
	for _, key := range []string{TermKey, voteKey, cutKey} {
		if !bytes.Equal(c.hardState[key], current[key]) {
			c.hardState[key], changed[key] = current[key], current[key]
		}
	}
	return storeMetadata(c.files, changed)
}

// finish stops appends, copies the rest and exchanges the files. It fails with errCopyBehind if the
// rest is more than one batch.
func (c *logCopy) finish() error {
	s := c.store
	s.appends.Lock()
	defer s.appends.Unlock()
	if s.cuts != c.cuts || s.first.Load() > c.from {
		return errors.New("entries were deleted while they were copied")
	}
	if weight, count := c.backlog(); weight > batchBytes || count > batchEntries {
		return errCopyBehind
	}
	// Both steps count as writes, so that a hung disk is noticed. But until the rename, a failure
	// concerns only the copy, and the store goes on.
	var abandoned error
	err := s.write("copy the newest entries", func() error {
		abandoned = c.copyEntries(func() error { return nil })
		return nil
	})
	if err != nil || abandoned != nil {
		return errors.Join(err, abandoned)
	}
	err = s.write("exchange the files", func() error {
		abandoned = c.copyHardState()
		if abandoned == nil {
			abandoned = durable.Rename(s.path+tempSuffix, s.path+newSuffix)
		}
		if abandoned == nil {
			c.exchange()
		} else if exists(s.path + newSuffix) {
			return errors.New("it is unknown whether a power cut would leave the old files or the new ones: " + abandoned.Error())
		}
		return nil
	})
	return errors.Join(err, abandoned)
}

// exchange makes the store continue with the new files. The caller holds appends and is within a
// write.
func (c *logCopy) exchange() {
	s := c.store
	s.files.Lock()
	defer s.files.Unlock()
	s.backend, c.files = c.files, s.backend
	s.metadata = c.hardState
	s.wiped = 0
	s.noted = 0
	s.closed = 0
	if c.from > s.last.Load() {
		s.setBounds(0, 0)
	} else {
		s.first.Store(c.from)
	}
	s.damage.Store(nil)
	s.keeping.Lock()
	defer s.keeping.Unlock()
	s.retainer.weights.dropBelow(c.from)
}
