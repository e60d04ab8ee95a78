package logstore

import (
	"fmt"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// emptiable is the part of the log that Reconcile needs.
type emptiable interface {
	FirstIndex() (uint64, error)
	LastIndex() (uint64, error)
	// Contains reports whether the log has the entry with this index and term (held), or one of
	// another term (conflict).
	Contains(index, term uint64) (held, conflict bool, err error)
	// DeleteRange deletes the entries from first to last.
	DeleteRange(first, last uint64) error
	// Wipe deletes all entries.
	Wipe() error
}

// Reconcile makes sure, before raft runs, that the log continues where the latest snapshot ends.
//
// A crash right after a snapshot was installed leaves a log that ends before it. Such a log may
// have entries that were never committed, so it is deleted. If the log begins after the snapshot,
// entries are lost, and the member must not start: loadSnapshot would have fetched a newer snapshot
// if any member had one. If the log conflicts with a snapshot that came from another member, its
// entries from there on were never committed, so they are deleted.
func Reconcile(log emptiable, snapshots raft.SnapshotStore, logger hclog.Logger) error {
	list, err := snapshots.List()
	if err != nil {
		return fmt.Errorf("list the snapshots: %w", err)
	}
	covered := uint64(0)
	if len(list) > 0 {
		covered = list[0].Index
	}
	first, err := log.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	last, err := log.LastIndex()
	if err != nil {
		return fmt.Errorf("read the raft log: %w", err)
	}
	switch {
	case last == 0:
		return nil
	case first > covered+1:
		return fmt.Errorf("the raft log begins at %d and the newest snapshot ends at %d: entries between them are lost "+
			"(the log must begin at %d or earlier); this member cannot be trusted any more: "+
			"put a new one in its place as docs/runbooks/disk-replaced.md says", first, covered, covered+1)
	case covered > 0 && last >= covered:
		return cutConflict(log, list[0], last, logger)
	case last < covered:
		logger.Warn("the raft log ends before the latest snapshot and is deleted", "last", last, "snapshot", covered)
		return log.Wipe()
	}
	return nil
}

// cutConflict deletes the log if its entry at the snapshot's index has another term. Entries from
// there on were never committed, and the snapshot covers those before it.
func cutConflict(log emptiable, newest *raft.SnapshotMeta, last uint64, logger hclog.Logger) error {
	_, conflict, err := log.Contains(newest.Index, newest.Term)
	if err != nil || !conflict {
		return err
	}
	logger.Warn("the raft log conflicts with the latest snapshot and is deleted", "last", last, "snapshot", newest.Index, "term", newest.Term)
	if err := log.DeleteRange(newest.Index, last); err != nil {
		return err
	}
	return log.Wipe()
}
