package content

import (
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// Journal receives the entries of a backup.
type Journal interface {
	Begin(of *fsm.Copy) error
	Import(entries []byte, count int, after journal.Hash) error
}

// ReadJournal passes a backup's entries on, and returns its state. The entries are verified only
// once it has returned nil.
func ReadJournal(r *backup.Reader, to Journal) (*fsm.Copy, error) {
	_, s, err := read(r, onlyJournal{to: to}, nil)
	if err != nil {
		return nil, err
	}
	return s.State, nil
}

// onlyJournal is a target that drops the pages.
type onlyJournal struct {
	nothing
	to Journal
}

func (j onlyJournal) begin(_ *snapshots.Import, of *fsm.Copy) error { return j.to.Begin(of) }

func (j onlyJournal) entries(entries []byte, count int, after journal.Hash) error {
	return j.to.Import(entries, count, after)
}
