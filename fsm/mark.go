package fsm

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/guard"
)

// PageSink receives a snapshot's pages, with data only for those that changed since the previous
// snapshot.
type PageSink interface {
	// Changed reports whether the page must come with its data.
	Changed(id page.ID, index uint64) bool
	// Page receives every page of the state, in order. Data is nil if the page has not changed.
	Page(p page.Page) error
	// Finish receives the pages' digest and meta.
	Finish(digest page.Digest, meta []byte) error
}

// Mark is the state pinned at a log index, which takes constant time. All members pin their state
// at the same snapshot marks, so their snapshots are equal page for page. At most one mark is
// pinned at a time, until its Release.
//
//	pinned ── Write ── Offer ── raft asks Snapshot, which publishes it ── Release
//
// PauseSnapshots, a restored snapshot or a shutdown can end it at any step: see Err. So can writes
// that wait too long for it: see LimitCopies.
type Mark struct {
	f      *FSM
	state  *state // the pinned state
	header snapshotHeader
	// configuration is raft's encoded configuration at the mark, and configured is its index.
	configuration []byte
	configured    uint64
	view          *page.View    // nil once all pages were read; guarded by mu
	pages         uint64        // number of pages of the state
	changed       uint64        // see Changed
	read          atomic.Uint64 // number of pages that Write has read
	delay         atomic.Int64  // see Delay
	// The FSM's mu guards these too.
	offered   bool
	released  bool
	abandoned error // why its copies were freed early; nil: they were not
}

// guardMark: members' snapshots are equal only if they were pinned at the same index.
const guardMark guard.Name = "snapshot-mark"

var (
	// ErrReplaced ends a mark because a restored snapshot replaced the state.
	ErrReplaced = errors.New("another snapshot was restored meanwhile")
	// ErrPinned: another mark is still pinned.
	ErrPinned = errors.New("the snapshot of an earlier mark is still being written")
)

// Marks delivers each mark at which the state was pinned. It must have only one reader, which must
// Release each of them.
func (f *FSM) Marks() <-chan *Mark { return f.marks }

// reachMark pins the state at a mark that was just applied. If the previous mark is still being
// written, or snapshots are paused, this member skips the mark, because waiting would delay all
// callers. The caller holds mu.
func (f *FSM) reachMark() {
	f.changed += f.state.space().ChangedPages()
	f.state.space().Rebase()
	f.since = SnapshotStats{Mark: f.index, Configuration: f.since.Configuration}
	m, err := f.pin()
	f.settle()
	if err != nil {
		f.skipped++
		f.logger.Info("no snapshot is taken at this mark", "index", f.index, "reason", err, "skipped", f.skipped)
		return
	}
	f.marks <- m // never blocks, because only one mark is pinned
}

// PinExact pins the current state without a mark. Use it if nothing after the newest mark may be
// lost, for example when recovering from a lost majority, which empties the log. Members' snapshots
// differ at such a place.
func (f *FSM) PinExact() (*Mark, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pin()
}

// pin pins the current state. The caller holds mu.
func (f *FSM) pin() (*Mark, error) {
	switch {
	case f.halted() != nil:
		return nil, f.halted()
	case f.pauses > 0:
		return nil, ErrPaused
	case f.pinned != nil:
		return nil, fmt.Errorf("%w (at index %d)", ErrPinned, f.pinned.header.index)
	}
	s := f.state
	m := &Mark{f: f, state: s, configuration: f.configuration, configured: f.since.Configuration, header: s.header(f.index, f.term)}
	if end := f.journal.End(); end != m.header.journal && f.started {
		return nil, fmt.Errorf("no snapshot was taken: the journal ends at %+v, but the state expects %+v", end, m.header.journal)
	}
	m.view, m.pages = s.space().View(f.mu.RLocker()), uint64(s.space().Bytes()/page.Size)
	m.changed, f.pinned = f.changed, m
	return m, nil
}

// position returns where the state's journal ends.
func (s *state) position() journal.Position {
	return journal.Position{Sequence: s.books.Sequence(), Bytes: s.books.JournalBytes(), Hash: journal.Hash(s.books.JournalHash())}
}

// beginning returns where the state's journal begins.
func (s *state) beginning() journal.Beginning {
	f := s.books.Beginning()
	return journal.Beginning{Sequence: f.Sequence, Bytes: f.Bytes, Hash: journal.Hash(f.Hash), Time: f.Time}
}

// Index returns the index of the newest log entry in the pinned state.
func (m *Mark) Index() uint64 { return m.header.index }

// Term returns the term of the entry at Index.
func (m *Mark) Term() uint64 { return m.header.term }

// ClusterVersion returns the cluster version of the pinned state.
func (m *Mark) ClusterVersion() uint32 { return m.header.version }

// Configuration returns raft's configuration at the mark, and its index. The index is 0 if none was
// applied since the process started. In that case the previous snapshot's configuration still
// applies.
func (m *Mark) Configuration() (c raft.Configuration, index uint64) {
	if m.configured > 0 {
		c = raft.DecodeConfiguration(m.configuration)
	}
	return c, m.configured
}

// Pages returns the number of pages of the pinned state.
func (m *Mark) Pages() uint64 { return m.pages }

// Changed returns the sum of the pages that changed from mark to mark, since the process started.
func (m *Mark) Changed() uint64 { return m.changed }

// Write sends the changed pages to the sink, and syncs the part of the journal that the snapshot
// names. Call it once. It holds the state's lock only while it copies one page. Afterwards the mark
// costs no more memory.
func (m *Mark) Write(sink PageSink) error {
	if !guard.On(guardMark) {
		m.move()
	}
	err := m.view.Changed(sink.Changed, func(p page.Page) error {
		if err := m.Err(); err != nil {
			return err
		}
		m.read.Add(1)
		return sink.Page(p)
	})
	m.unview()
	if err == nil {
		err = sink.Finish(m.header.digest, m.header.encode())
	}
	if err == nil {
		err = m.f.syncJournal()
	}
	if err == nil {
		err = m.Err()
	}
	if err != nil {
		return fmt.Errorf("cannot write the snapshot of index %d: %w", m.header.index, err)
	}
	return nil
}

// Err returns nil if the mark may still be published. After a shutdown has begun, no snapshot is
// kept. And while another member's snapshot is being installed, or after it was, publishing this
// older one would move raft's last index back, although this member may have acknowledged more.
func (m *Mark) Err() error {
	m.f.mu.RLock()
	defer m.f.mu.RUnlock()
	return m.err()
}

func (m *Mark) err() error {
	switch f := m.f; {
	case f.halted() != nil:
		return f.halted()
	case f.state != m.state:
		return ErrReplaced
	case f.pauses > 0:
		return ErrPaused
	}
	return m.abandoned
}

// syncJournal makes the journal durable. If that fails, it ends the process.
func (f *FSM) syncJournal() error { return f.orDie(f.journal.Sync()) }

// orDie ends the process if the journal could not be written. The contents of the disk are then
// unknown, and a later fsync can falsely succeed.
func (f *FSM) orDie(err error) error {
	if err != nil && f.Halted() == nil {
		f.die(err)
	}
	return err
}

// Offer makes Snapshot return the mark, once. Everything that belongs to the snapshot must be
// durable, except for the step that publishes it.
func (m *Mark) Offer() {
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	m.offered = true
}

// move pins the current state instead, as a snapshot without marks would.
func (m *Mark) move() {
	m.Release()
	if now, err := m.f.PinExact(); err == nil {
		m.header, m.view, m.released = now.header, now.view, false
		m.f.mu.Lock()
		m.f.pinned = m
		m.f.mu.Unlock()
	}
}

// unview ends the mark's cost for applying batches.
func (m *Mark) unview() {
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	if m.view != nil {
		m.view.Close()
		m.view = nil
	}
}

// Release ends the mark, whether it was published or not. Calling it again is harmless.
func (m *Mark) Release() {
	m.unview()
	m.f.mu.Lock()
	defer m.f.mu.Unlock()
	if m.released {
		return
	}
	m.released = true
	m.f.unpin()
	if !guard.On(guardNothingNew) {
		m.f.last = m // keeps the whole state in memory
	}
}
