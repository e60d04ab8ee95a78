package fsm

import (
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
)

// CheckJournal reads the whole journal in dir, which belongs to a stopped member, and changes
// nothing. meta comes from the member's newest snapshot and is empty if there is none. contains
// reports whether the journal reaches the position that the snapshot needs, with the hash that the
// snapshot names.
func CheckJournal(fsys vfs.FS, dir string, meta []byte) (r journal.Report, needs journal.Position, contains bool, err error) {
	var beginning journal.Beginning
	if len(meta) > 0 {
		header, err := decodeSnapshotHeader(meta)
		if err != nil {
			return r, needs, false, err
		}
		needs, beginning = header.journal, header.beginning
	}
	r, contains, err = journal.Check(journal.Config{Dir: dir, FS: fsys, Format: entryFormat{}, Logger: hclog.NewNullLogger()},
		needs, beginning)
	return r, needs, contains, err
}

// SalvageJournal passes on all intact entries in a data directory, and changes nothing: see
// journal.Salvage.
func SalvageJournal(fsys vfs.FS, dir string, starts []journal.Position, yield func(from journal.Position, entries []byte) error) error {
	return journal.Salvage([]journal.Config{journalIn(fsys, dir)}, starts, yield)
}

// SalvageSegments is SalvageJournal for entries that must be of the member's own history: see
// journal.SalvageSegments.
func SalvageSegments(fsys vfs.FS, dir string, starts []journal.Position, yield func(from journal.Position, entries []byte) error) error {
	return journal.SalvageSegments(journalIn(fsys, dir), starts, yield)
}

func journalIn(fsys vfs.FS, dir string) journal.Config {
	return journal.Config{Dir: filepath.Join(dir, "journal"), Marks: filepath.Join(dir, "derived", "marks"), FS: fsys, Format: entryFormat{}}
}
