package fsm

import (
	"errors"
	"fmt"
	"io"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/guard"
)

// PageSource is an opened snapshot.
type PageSource interface {
	// Meta returns the meta that Finish received.
	Meta() []byte
	// Walk yields every page in order, with its checksum verified. The data is valid until yield
	// returns.
	Walk(yield func(page.Page) error) error
}

// errNoPages: the configured snapshot store does not keep pages.
var errNoPages = errors.New("the snapshot store does not support reading pages")

// Restore implements raft.FSM. It reads a snapshot into a new state, verifies all of it, and only
// then replaces the current state. r must be a PageSource, or a wrapper of one such as raft's. A
// failure ends the process, because raft would continue and apply later entries to the old state.
// Raft closes the reader.
func (f *FSM) Restore(r io.ReadCloser) error {
	err := f.restore(r)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("cannot restore snapshot: %w", err)
	if f.Halted() == nil && guard.On(guardRestore) {
		f.die(err)
	}
	return err
}

// pageSource unwraps raft's wrappers around a reader.
func pageSource(r io.ReadCloser) (PageSource, error) {
	for {
		switch v := r.(type) {
		case PageSource:
			return v, nil
		case interface{ WrappedReadCloser() io.ReadCloser }:
			r = v.WrappedReadCloser()
		default:
			return nil, fmt.Errorf("%w: its reader has type %T", errNoPages, r)
		}
	}
}

func (f *FSM) restore(r io.ReadCloser) error {
	if err := f.Halted(); err != nil {
		return err
	}
	source, err := pageSource(r)
	if err != nil {
		return err
	}
	header, err := decodeSnapshotHeader(source.Meta())
	if err != nil {
		return err
	}
	if err := header.applicable(); err != nil {
		return err
	}
	if index, _ := f.Applied(); header.index < index {
		return fmt.Errorf("%w: the snapshot is at index %d, but the state is already at index %d", ErrOrder, header.index, index)
	}
	next, received, err := f.nextState(source, &header)
	if err != nil {
		return err
	}
	if err := f.swap(next, &header, received); err != nil {
		return err
	}
	f.logger.Info("restored a snapshot", "index", header.index, "term", header.term, "entries", header.journal.Sequence,
		"digest", header.digest)
	return nil
}

// nextState returns the snapshot's state. It may have been built while it was received, or is read
// now. received means that it came from another member.
func (f *FSM) nextState(source PageSource, header *snapshotHeader) (next *state, received bool, err error) {
	if next := f.takeReceived(header); next != nil {
		return next, f.running.Load() || f.received.Load(), nil
	}
	if next, err = f.load(source); err != nil {
		return nil, false, err
	}
	return next, false, next.complete(header, nil)
}

// complete derives what is not stored in pages, after all pages were loaded, and checks that they
// are the state that the header names.
func (s *state) complete(header *snapshotHeader, crew page.Crew) error {
	if err := s.space().Loaded(crew); errors.Is(err, page.ErrLoad) {
		return fmt.Errorf("%w: %w", ErrCorruptSnapshot, err)
	} else if err != nil {
		return err
	}
	if got := s.space().Digest(); got != header.digest { // just computed from the pages
		return corruptSnapshot("the digest of its pages is %v, but its header says %v", got, header.digest)
	}
	if err := s.rebuild(crew); err != nil {
		return err
	}
	return s.is(header)
}

// is compares a loaded state with the header.
func (s *state) is(h *snapshotHeader) error {
	switch {
	case s.position() != h.journal:
		return corruptSnapshot("its state says that the journal ends at %+v, but its header says %+v", s.position(), h.journal)
	case s.beginning() != h.beginning:
		return corruptSnapshot("its state says that the journal begins at %+v, but its header says %+v", s.beginning(), h.beginning)
	case s.version() != h.version || s.books.LogTime() != h.logTime:
		return corruptSnapshot("its state is at cluster version %d and log time %d, but its header says %d and %d",
			s.version(), s.books.LogTime(), h.version, h.logTime)
	case s.space().NewestIndex() > h.index:
		return corruptSnapshot("its state changed at index %d, which is after the index %d in its header", s.space().NewestIndex(), h.index)
	}
	return nil
}

// swap replaces the current state by the verified one, after placing its journal.
func (f *FSM) swap(next *state, header *snapshotHeader, received bool) error {
	f.mu.Lock()
	err := f.halted()
	if err == nil {
		err = next.space().SharedWith(f.state.space())
	}
	if err == nil {
		f.journal.Expire(header.beginning)
		err = f.placeJournal(header.journal, received)
	}
	if err != nil {
		f.mu.Unlock()
		return err
	}
	next.space().Unshare()
	f.state, f.index, f.term, f.started = next, header.index, header.term, true
	f.publish(next)
	next.space().Rebase()
	f.since = SnapshotStats{Mark: header.index, Configuration: f.since.Configuration}
	f.settle()
	f.mu.Unlock()
	f.snapshotKept(header)
	f.applied.publish(header.index, header.term)
	f.notifyUpkeepWatchers()
	return nil
}

// placeJournal makes the journal end at want. It takes constant time, because raft's main loop
// waits for it. What follows is cut, and the log writes it again. What is missing becomes a hole.
// It is filled from other members while this member already votes and serves balances.
func (f *FSM) placeJournal(want journal.Position, received bool) error {
	if err := f.journal.Place(want); err != nil {
		return err
	}
	holes := f.journal.Holes()
	if len(holes) == 0 {
		return nil
	}
	hole := holes[len(holes)-1]
	fields := []any{
		"from", hole.After.Sequence + 1, "to", hole.Until.Sequence, "bytes", hole.Bytes(), "holes", len(holes),
	}
	if received {
		f.logger.Info("entries of the journal are still to be fetched from other members; statements that need them say so", fields...)
	} else {
		f.logger.Error("entries of the journal that belong to the snapshot are not on this disk: damaged, lost, or not fetched yet; they are "+
			"fetched from other members, and until then account statements report these entries as missing", fields...)
	}
	return nil
}
