package fsm

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
)

// guardNothingNew: raft must not assume a snapshot that was not taken.
const guardNothingNew guard.Name = "nothing-new"

// MarkSink is a raft.SnapshotSink that publishes a snapshot that is already on disk.
type MarkSink interface {
	raft.SnapshotSink
	// Publish makes the snapshot written at a mark the newest one. Its index is not above the one
	// that raft asked for.
	Publish(index, term uint64) error
}

// errNoMarks: the configured snapshot store cannot publish marks.
var errNoMarks = errors.New("the snapshot store cannot publish snapshots taken at a mark")

// Snapshot implements raft.FSM. It returns the mark that was written and offered. If there is none,
// it must fail here and not later. After a success, raft would conclude that a snapshot covers
// everything it has applied, and would keep offering it to other members.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.halted(); err != nil {
		return nil, err
	}
	if f.pauses > 0 {
		return nil, ErrPaused
	}
	m := f.pinned
	if m == nil && !guard.On(guardNothingNew) {
		m = f.last
	}
	if m == nil || !m.offered {
		return nil, raft.ErrNothingNewToSnapshot
	}
	m.offered = !guard.On(guardNothingNew)
	return offer{m}, nil
}

// offer is a mark in raft's hands. Whoever took the mark releases it after raft has answered,
// because only then has raft noted the snapshot.
type offer struct{ *Mark }

// Persist implements raft.FSMSnapshot. It publishes the mark through the sink, which must be a
// MarkSink.
func (o offer) Persist(sink raft.SnapshotSink) error {
	marks, ok := sink.(MarkSink)
	if !ok {
		return fmt.Errorf("%w: its sink has type %T", errNoMarks, sink)
	}
	if err := o.Err(); err != nil {
		return fmt.Errorf("cannot publish the snapshot of index %d: %w", o.header.index, err)
	}
	err := marks.Publish(o.header.index, o.header.term)
	if err == nil {
		o.f.snapshotKept(&o.header)
	}
	return err
}

// Release implements raft.FSMSnapshot. It does nothing, because the mark is released later: see
// offer.
func (o offer) Release() {}
