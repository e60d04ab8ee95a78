package logstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
)

const (
	// readWeight is the least that an entry counts, because each one costs a read of its own.
	readWeight = 4 << 10
	// scrubPiece is how much a step of the scrub reads.
	scrubPiece = 256 << 10
	// coveredPerPass is how many of the entries before the snapshot a pass reads. The next pass
	// goes on from there, so a long log does not keep the scrub from the entries that a start
	// needs.
	coveredPerPass = 4096
	// keptByRewrite is how much of the entries before the snapshot a rewritten log keeps at most.
	keptByRewrite = 64 << 20
)

// Scrub reads the log of a running member again and again, and writes it anew if it is damaged. It
// implements repair.Part.
type Scrub struct {
	store *Store
	// needed and covered are what is left of this pass, after and before the snapshot.
	needed, covered Gap
	passing         bool
}

// Scrub returns a scrub of the log. Only one may run, and Attach must come first.
func (s *Store) Scrub() *Scrub { return &Scrub{store: s} }

// Name implements repair.Part.
func (*Scrub) Name() string { return "log" }

// Next implements repair.Part. Damage ends the pass, and every pass reports it until it is
// repaired.
func (sc *Scrub) Next(ctx context.Context) (bytes int, more bool, err error) {
	s := sc.store
	if s.damage.Load() == nil {
		bytes, more, err = sc.read()
		if !s.NoteDamage(err) {
			return bytes, more, err
		}
	}
	sc.passing = false
	damage := s.damage.Load()
	if failed := s.repair(ctx); failed != nil {
		return bytes, false, fmt.Errorf("%w; the log is not repaired yet: %s", damage, failed.Error())
	}
	s.logger.Warn("the raft log was damaged, and has been written anew", "damage", damage, "first", s.first.Load())
	return bytes, false, err
}

func (sc *Scrub) read() (bytes int, more bool, err error) {
	s := sc.store
	snapshot, _ := s.hooks.Load().Snapshot()
	first, last := s.bounds()
	if !sc.passing {
		sc.dropCache(last)
		if sc.covered.First < max(first, 1) || sc.covered.First >= snapshot {
			sc.covered.First = max(first, 1)
		}
		sc.needed = Gap{first, last}
		sc.covered.Last = min(sc.covered.First+coveredPerPass, max(snapshot, 1)) - 1
		sc.passing = true
		return readWeight, true, s.VerifyMetadata()
	}
	sc.needed.First = max(sc.needed.First, snapshot, 1)
	for _, left := range []*Gap{&sc.needed, &sc.covered} {
		for ; left.First <= left.Last; left.First++ {
			if bytes >= scrubPiece {
				return bytes, true, nil
			}
			var log raft.Log
			if err := s.verifyEntry(left.First, &log); err != nil {
				return bytes, true, err
			}
			bytes += max(len(log.Data), readWeight)
		}
	}
	sc.passing = false
	return bytes, false, nil
}

// NoteDamage makes the scrub repair the log if err is a *DamagedError, and reports whether it is.
func (s *Store) NoteDamage(err error) bool {
	damaged, ok := errors.AsType[*DamagedError](err)
	if ok {
		s.damage.CompareAndSwap(nil, damaged)
	}
	return ok
}

// VerifyMetadata checks that the files have the term and the vote that were last written, and that
// the next Open would find its way to the entries. The log may be in use.
func (s *Store) VerifyMetadata() error {
	if s.compareMetadata() == nil {
		return nil
	}
	// A write, a rotation or a rewrite may have been under way.
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	s.appends.Lock()
	defer s.appends.Unlock()
	s.disk.writing.Lock()
	defer s.disk.writing.Unlock()
	if s.disk.failed != nil {
		return nil
	}
	if files, ok := s.backend.(diskWAL); ok {
		if err := files.awaitRotation(); err != nil {
			return err
		}
	}
	return s.compareMetadata()
}

func (s *Store) compareMetadata() error {
	meta, err := checkFiles(s.kind, s.path, false)
	if err != nil {
		return err
	}
	for key, value := range s.cachedMetadata() {
		if !bytes.Equal(meta.values[key], value) {
			return &DamagedError{Reason: fmt.Errorf("expected [%x] under the key %s, found [%x]", value, key, meta.values[key])}
		}
	}
	return nil
}

// repair rewrites the log from the entry after the last damaged one. If the snapshot does not cover
// that one, it asks for a newer snapshot and fails.
func (s *Store) repair(ctx context.Context) error {
	h := s.hooks.Load()
	snapshot, _ := h.Snapshot()
	if err := s.Verify(snapshot + 1); err != nil {
		if h.Damaged != nil {
			h.Damaged()
		}
		return fmt.Errorf("it needs a newer snapshot first, because %w", err)
	}
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	return s.rewrite(ctx, s.intactBefore(snapshot))
}

// intactBefore returns the lowest index from which all entries up to a snapshot's can be read,
// within keptByRewrite.
func (s *Store) intactBefore(snapshot uint64) uint64 {
	first, last := s.bounds()
	from := max(min(snapshot, last)+1, first)
	for kept := 0; from > max(first, 1) && kept < keptByRewrite; from-- {
		var log raft.Log
		if s.read(from-1, &log) != nil {
			break
		}
		kept += len(log.Data) + entryFrame
	}
	return from
}

// entryFrame is about what a store adds to an entry's data.
const entryFrame = 256

// dropCache makes the scrub read a wal from the disk, and not from the kernel's cache, if the
// log is idle. In a busy log, appends drop the cache themselves, and would have to wait for the
// pages that they write to. The kernel keeps the pages of bbolt, which are mapped.
func (sc *Scrub) dropCache(last uint64) {
	if sc.store.kind != WAL || last != sc.needed.Last {
		return
	}
	paths, _ := filepath.Glob(filepath.Join(sc.store.path, "*.wal"))
	for _, path := range paths {
		if file, err := os.Open(path); err == nil {
			_, _ = vfs.Evict(file), file.Close() // only a hint
		}
	}
}
