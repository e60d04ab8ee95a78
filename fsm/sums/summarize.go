package sums

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// lookEvery is how often Run looks for work, and retryAfter how long it waits after a failure.
	lookEvery  = time.Second
	retryAfter = time.Minute
	// restEvery is how many entries are read between two looks at the clock.
	restEvery = 256
)

var errNoRoom = errors.New("free disk space is less than twice the disk_low setting: free some space")

// span is the range of summaries that a state can have, by their numbers from 0.
type span struct{ from, until uint64 }

func (s *Store) span() (have span) {
	size := s.cfg.SummaryEntries
	s.machine.Read(func(state *ledger.State) {
		have = span{(state.Beginning().Sequence + size - 1) / size, state.Sequence() / size}
	})
	return have
}

// Run writes missing summaries and removes expired ones, until ctx ends. It removes all of them
// before the disk is low, because writes would stop then. Only one goroutine may run it.
func (s *Store) Run(ctx context.Context) {
	var done span
	var holes []journal.Hole // in the journal, when done was summarised
	var failed time.Time
	for wait.For(ctx, lookEvery) == nil {
		lacks := s.machine.JournalHoles()
		switch disk, have := s.cfg.Disk(), s.span(); {
		case disk.Free < disk.Clear():
			_ = os.RemoveAll(s.dir) // what stays is tried again at the next look
			s.incomplete.Store(true)
		case time.Since(failed) < retryAfter:
		case s.incomplete.Swap(false) || have != done || !slices.Equal(lacks, holes):
			if err := s.Summarize(ctx); err != nil && ctx.Err() == nil {
				s.cfg.Logger.Warn("a summary of the journal was not written, so usage reports for busy accounts take longer", "error", err)
				s.incomplete.Store(true)
				failed = time.Now()
			}
			done = have
			holes = lacks
		}
	}
}

// Summarize makes the summaries match the present state, the newest first. It passes over entries
// that are missing on this member.
func (s *Store) Summarize(ctx context.Context) error {
	have, missing := s.span(), map[string]bool{}
	firstOf := func(number uint64) uint64 { return number*s.cfg.SummaryEntries + 1 }
	for n := have.from; n < have.until; n++ {
		missing[s.pathOf(firstOf(n))] = true
	}
	files, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, file := range files {
		// A member that replays its log after a start will need the later summaries again.
		path := filepath.Join(s.dir, file.Name())
		if filepath.Ext(path) != summarySuffix || path < s.pathOf(firstOf(have.from)) {
			_ = os.Remove(path) // if it stays, it is never read
		}
		delete(missing, path)
	}
	for n := have.until; n > have.from && ctx.Err() == nil; n-- {
		if missing[s.pathOf(firstOf(n-1))] {
			err := s.write(firstOf(n - 1))
			if err != nil && !errors.Is(err, fsm.ErrMissing) && !errors.Is(err, fsm.ErrExpired) && !errors.Is(err, fsm.ErrChanged) {
				return err
			}
		}
	}
	return ctx.Err()
}

// write writes the summary that begins with an entry. It is not synced, because readers check it.
func (s *Store) write(first uint64) error {
	if disk := s.cfg.Disk(); disk.Free < 2*disk.Low {
		return errNoRoom
	}
	v := s.openView(s.machine.OpenReader, summaryHolds)
	s.machine.ReadIndexed(func(state *ledger.State, index uint64) { v.see(state, index, "") })
	file, err := v.summarize(first, first+s.cfg.SummaryEntries-1)
	if err = errors.Join(err, v.close()); err != nil {
		return err
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	temporary := s.pathOf(first) + ".tmp"
	if err := writeInPieces(temporary, file); err != nil {
		_ = os.Remove(temporary) // the disk may be full
		return err
	}
	return os.Rename(temporary, s.pathOf(first))
}

// writeInPieces sends each piece of a file to the device at once. Otherwise the kernel would write
// half a minute of summaries in one go, and the raft log's fsyncs would have to wait for that.
func writeInPieces(path string, data []byte) error {
	const pieceBytes = 128 << 10
	f, err := vfs.OS{}.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	for at := 0; at < len(data) && err == nil; at += pieceBytes {
		piece := data[at:min(at+pieceBytes, len(data))]
		if _, err = f.Write(piece); err == nil {
			err = f.WriteBack(int64(at), int64(len(piece)))
		}
	}
	return errors.Join(err, f.Close())
}

// slotCounts counts entries by the low bits of their accounts' slots, which costs much less than a
// map. Accounts that share a counter can only seem busier than they are.
type slotCounts [1 << 17]uint32

func (c *slotCounts) of(slot uint32) *uint32 { return &c[slot%uint32(len(c))] }

// summarize returns the summary of the entries from first to last.
func (v *view) summarize(first, last uint64) ([]byte, error) {
	counts := new(slotCounts)
	least := v.store.cfg.MinRun
	busy := false
	link, err := v.eachOfCustomers(first, last, func(_ *format.Entry, slot uint32) error {
		*counts.of(slot)++
		busy = busy || int(*counts.of(slot)) >= least
		return nil
	})
	runs, entries := map[uint32]*run{}, map[uint32]int{}
	if err == nil && busy {
		_, err = v.eachOfCustomers(first, last, func(e *format.Entry, slot uint32) error {
			if int(*counts.of(slot)) < least {
				return nil
			}
			r := runs[slot]
			if r == nil {
				r = &run{firstTime: e.Time}
				r.previous, _ = e.Previous(slot)
				runs[slot] = r
			}
			entries[slot]++
			v.codes.note(e)
			code, err := v.codes.of(e)
			r.last, r.postings = e.Sequence, appendRestricted(v.roles.appendPostings(r.postings, e, slot, code), e, slot)
			return err
		})
	}
	maps.DeleteFunc(runs, func(slot uint32, _ *run) bool { return entries[slot] < least })
	return encodeSummary(runs, link), err
}

// eachOfCustomers passes entries to do, once for each customer's account in whose statement they
// are, and returns the last one's link. It leaves out the entry that opens an account, so that a
// walk reads that one itself.
func (v *view) eachOfCustomers(first, last uint64, do func(e *format.Entry, slot uint32) error) (link uint64, err error) {
	var e format.Entry
	var slots []uint32
	work := pace.Slices{Job: pace.Summaries}
	for sequence := first; sequence <= last; sequence++ {
		if sequence%restEvery == 0 {
			work.Rest()
		}
		if err := v.reader.Read(sequence, &e); err != nil {
			return 0, err
		}
		slots = appendSlots(slots[:0], &e)
		for _, slot := range slots {
			if v.roles[slot] != customer || opens(&e) && slot == e.CreditSlot {
				continue
			}
			if err := do(&e, slot); err != nil {
				return 0, err
			}
		}
	}
	return e.Link, nil
}
