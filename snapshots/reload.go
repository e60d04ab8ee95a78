package snapshots

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// This file receives a snapshot in two steps, for a member that has no memory for two states.
// Stage puts the pages on disk. LoadStaged builds the state from them, after the member has
// stopped and has freed its old state. Between the steps, the disk has only a staging area, as
// after any interrupted transfer.

// stageOnDisk makes sure that every page of a snapshot is durable, either in the staging area or in
// the newest snapshot. If that succeeds, it returns a *pull.ReloadError.
func (s *RaftStore) stageOnDisk(ctx context.Context, theirs *Manifest, from pull.Puller, report func(pull.Progress)) error {
	manifest := theirs.encode() // before the staging changes the places of its pages
	g, err := s.newStaging(ctx, theirs, from, report)
	if err != nil {
		return err
	}
	g.receiver, g.onDisk = discardingReceiver{g.receiver}, true
	if err := errors.Join(g.collect(), g.release()); err != nil {
		return err
	}
	g.logStaged()
	return &pull.ReloadError{Manifest: manifest}
}

// discardingReceiver reads the pages of the current state, and builds no second state.
type discardingReceiver struct{ Receiver }

// Reserve implements Receiver.
func (discardingReceiver) Reserve(uint8, int, uint64, uint64) error { return nil }

// Page implements Receiver.
func (discardingReceiver) Page(page.Page) error { return nil }

// Share implements Receiver.
func (r discardingReceiver) Share(id page.ID, index, checksum uint64, buf []byte) (shared, damaged bool, err error) {
	if held := r.Held(id, buf); held == 0 || held != index {
		return false, false, nil
	}
	intact := page.Checksum(id, buf) == checksum
	return intact, !intact, nil
}

// LoadStaged passes the snapshot of a *pull.ReloadError to the state machine, and makes it the
// newest one after the state machine has verified it. Raft must not be running, and its log must
// end before the snapshot. Raft restores the snapshot next and finds it ready. After an error, the
// previous snapshot is still the newest one, unless Fatal was called.
func (s *RaftStore) LoadStaged(ctx context.Context, manifest []byte, progress func(pull.Progress)) error {
	err := s.Repair(ctx, manifest, s.NewestIndex()+1, noSources{}, progress)
	if missing, ok := errors.AsType[*MissingError](err); ok {
		return fmt.Errorf("snapshots: %d pages of the staged snapshot of index %d are damaged on this disk", len(missing.Pages), missing.Index)
	}
	return err
}

// noSources is the Puller for a snapshot whose pages are all on this disk.
type noSources struct{ pull.Puller }

// Sources implements pull.Puller.
func (noSources) Sources() []pull.Source { return nil }
