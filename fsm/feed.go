package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Head describes the newest entry and the log time of the state, all at one index.
type Head struct {
	// Index is the log index that the state shows. LogTime is the log time there, in Unix
	// nanoseconds.
	Index   uint64
	LogTime int64
	// Sequence is the newest entry's number, or 0 if there is none.
	Sequence uint64
	// Link is the newest entry's link (see format.Entry), or 0 if there is none.
	Link uint64
}

// Head returns the current head of the state.
func (f *FSM) Head() (h Head) {
	f.ReadIndexed(func(s *ledger.State, index uint64) {
		h = Head{Index: index, LogTime: s.LogTime(), Sequence: s.Sequence(), Link: s.JournalHash()[0]}
	})
	return h
}

// LinkAt returns an entry's link, or 0 for entry 0. It fails with ErrMissing if the entry has not
// arrived here yet, with ErrExpired if it has expired, and with ErrChanged if a snapshot replaced
// the journal meanwhile.
func (f *FSM) LinkAt(sequence uint64) (uint64, error) {
	if sequence == 0 {
		return 0, nil
	}
	if err := f.hasStarted(); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrMissing, err)
	}
	at, err := f.journal.At(sequence)
	return at.Hash[0], readError(sequence, err)
}

// Feed reads entries forward. One reader may use it at a time. It holds only an open file, so a
// slow reader slows down nothing else. The caller must close it.
type Feed struct {
	machine *FSM
	cursor  *journal.Cursor
}

// OpenFeed opens a feed. It reads no file yet.
func (f *FSM) OpenFeed() *Feed { return &Feed{machine: f, cursor: f.journal.Cursor()} }

// OpenKeepingFeed opens a feed that can read every entry that is here now, even if it expires
// meanwhile. It keeps files on disk, so use it only for short reads.
func (f *FSM) OpenKeepingFeed() *Feed { return &Feed{machine: f, cursor: f.journal.KeepingCursor()} }

// Close closes the feed's file.
func (d *Feed) Close() error { return d.cursor.Close() }

// Read returns the entries from after+1 to until, in order. The state must have all of them. It
// returns at most maxBytes in stored size, but at least one entry if there is any. The caller may
// keep the entries. It fails with ErrMissing if the next entry has not arrived here yet, with
// ErrExpired if it has expired, and with ErrChanged if a snapshot replaced the journal meanwhile.
func (d *Feed) Read(after, until uint64, maxBytes int) ([]StatementEntry, error) {
	if after >= until {
		return nil, nil
	}
	if err := d.machine.hasStarted(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMissing, err)
	}
	b, err := d.cursor.Following(after, maxBytes)
	if err != nil {
		return nil, readError(after+1, err)
	}
	var entries []StatementEntry
	for len(b) > 0 {
		e, n, err := format.DecodeEntry(b)
		if err != nil {
			return nil, fmt.Errorf("the entry after entry %d: %w", after, err)
		}
		if e.Sequence > until {
			break
		}
		if entries == nil { // entries are large in memory, and mostly of a similar stored size
			entries = make([]StatementEntry, 0, min(until-after, uint64(len(b)/n*5/4)))
		}
		entries = append(entries, StatementEntry{Entry: e})
		after, b = e.Sequence, b[n:]
	}
	if len(entries) == 0 {
		// The state has more entries than the journal.
		return nil, readError(after+1, journal.ErrReplaced)
	}
	d.machine.name(entries)
	return entries, nil
}

// ReadFor is like Read, but may leave out entries that concern none of some accounts or are of
// other kinds. The last entry that it returns is where it has stopped. No accounts: all.
func (d *Feed) ReadFor(accounts []string, kinds Kinds, after, until uint64, maxBytes int) ([]StatementEntry, error) {
	reader := d.machine.OpenReader()
	defer reader.Close()
	var entries []StatementEntry
	var skimmed format.Entry
	left := maxBytes
	for _, sequence := range d.indexed(accounts, kinds, after, until) {
		if left <= 0 || reader.Read(sequence, &skimmed) != nil {
			break // Read reports the error when the feed gets there
		}
		e, size, err := reader.whole(sequence)
		if err != nil {
			return nil, err
		}
		entries, left = append(entries, e), left-size
	}
	if len(entries) == 0 {
		return d.Read(after, until, maxBytes)
	}
	d.machine.name(entries)
	return entries, nil
}

// indexed returns the next entries of some accounts, and then the last entry that the index has
// searched. It returns nothing if the index cannot help.
func (d *Feed) indexed(accounts []string, kinds Kinds, after, until uint64) (list []uint64) {
	if len(accounts) == 0 || after < d.machine.journal.Beginning().Sequence {
		return nil
	}
	index := d.machine.openAccountIndex()
	defer index.Close()
	for _, id := range accounts {
		var account ledger.Account
		var exists bool
		d.machine.Read(func(s *ledger.State) { account, exists = s.AsWritten().Account([]byte(id)) })
		if !exists {
			continue
		}
		found, through := index.Forward(account.Slot, kinds, after)
		if through == after {
			return nil
		}
		list, until = append(list, found...), min(until, through)
	}
	list = slices.DeleteFunc(list, func(sequence uint64) bool { return sequence >= until })
	slices.Sort(list)
	return append(slices.Compact(list), until)
}

// readEntry reads an entry into its own memory.
func readEntry(c *journal.Cursor, sequence uint64) (format.Entry, error) {
	b, err := c.Entry(sequence)
	if err != nil {
		return format.Entry{}, readError(sequence, err)
	}
	e, _, err := format.DecodeEntry(bytes.Clone(b))
	if err != nil {
		return format.Entry{}, fmt.Errorf("entry %d: %w", sequence, err)
	}
	return e, nil
}

// readError converts a journal error, for an entry that the state has, into this package's errors.
func readError(sequence uint64, err error) error {
	if errors.Is(err, journal.ErrReplaced) || errors.Is(err, journal.ErrNotFound) {
		return fmt.Errorf("%w: entry %d: %w", ErrChanged, sequence, err)
	}
	return err
}
