package fsm

import (
	"errors"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Books returns the books of a verified copy. Only read them.
func (c *Copy) Books() *ledger.State { return c.state.books }

// Named returns an entry of the copy's history with the names behind its slots.
func (c *Copy) Named(e *format.Entry) *StatementEntry {
	named := &StatementEntry{Entry: *e}
	named.name(c.state.books)
	return named
}

// ReadJournal passes the copy's entries to yield, from the journal of a stopped member.
func (c *Copy) ReadJournal(fsys vfs.FS, dir string, yield func(entries []byte) error) (err error) {
	j, err := journal.Open(journal.Config{Dir: dir, FS: fsys, Format: entryFormat{}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.Close()) }()
	at, end := c.Begin(), c.Journal()
	for at.Bytes < end.Bytes {
		entries, err := j.ReadEntries(at.Sequence, int(min(end.Bytes-at.Bytes, journal.MaxRead)))
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			break
		}
		if at, err = journal.Follow(entryFormat{}, at, entries); err != nil {
			return err
		}
		if err := yield(entries); err != nil {
			return err
		}
	}
	if at != end {
		return errors.New("the journal does not end at the position that the snapshot records")
	}
	return nil
}
