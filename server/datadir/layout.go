// Package datadir makes, checks, locks and opens the directory that holds everything a member must
// not lose.
//
// Only Init makes a data directory. Open never does: if the directory is missing, empty, half made,
// foreign, damaged, incomplete or in use, Open returns a *RefusedError and changes nothing.
// server/datadir/README.md describes the format.
package datadir

import (
	"os"
	"path/filepath"
)

// Modes of what Init makes. Open also accepts a directory that the group may read but not write.
const (
	dirMode  os.FileMode = 0o700
	fileMode os.FileMode = 0o600
	// forbidden are the permission bits that a data directory must not have.
	forbidden os.FileMode = 0o027
)

// Names within a data directory.
const (
	identityName = "identity"
	bootName     = "boot"
	// markerName is the file that Init makes first and removes last.
	markerName = "init.incomplete"
	raftName   = "raft"
	// A raft log is either this file or, for the other kind, a directory that contains walMetaName.
	boltName     = "log.db"
	walMetaName  = "wal/wal-meta.db"
	snapshotName = "snapshots"
	journalName  = "journal"
	auditName    = "audit"
	// derivedName is the directory of data that can be rebuilt from the rest. The state machine
	// makes it if it is missing.
	derivedName = "derived"
)

// Layout returns the paths inside a data directory.
type Layout struct{ root string }

// Root is the data directory itself.
func (l Layout) Root() string { return l.root }

// Raft is the directory of the raft log and the votes.
func (l Layout) Raft() string { return filepath.Join(l.root, raftName) }

// WAL is the directory of the raft log, if the log is of that kind.
func (l Layout) WAL() string { return filepath.Dir(l.logs()[0]) }

// logs lists one file for each kind of raft log. One of them must exist and not be empty.
func (l Layout) logs() []string {
	return []string{filepath.Join(l.Raft(), walMetaName), filepath.Join(l.Raft(), boltName)}
}

// Snapshots is the directory of the snapshots.
func (l Layout) Snapshots() string { return filepath.Join(l.root, snapshotName) }

// Journal is the directory of the journal of entries.
func (l Layout) Journal() string { return filepath.Join(l.root, journalName) }

// Index is the directory of the journal's index by id.
func (l Layout) Index() string { return filepath.Join(l.root, derivedName, "index") }

// Audit is the directory of the audit log. The first program that writes to the log makes it.
func (l Layout) Audit() string { return filepath.Join(l.root, auditName) }

func (l Layout) identity() string { return filepath.Join(l.root, identityName) }
func (l Layout) boot() string     { return filepath.Join(l.root, bootName) }
func (l Layout) marker() string   { return filepath.Join(l.root, markerName) }

// directories are made by Init and must exist when the directory is opened.
func (l Layout) directories() []string {
	return []string{l.Raft(), l.Snapshots(), l.Journal()}
}
