package fsm

import (
	"bytes"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
)

// Reader reads entries in any order. It keeps the neighbours of the last one, so it is fast in both
// directions. One goroutine may use it at a time. The caller must close it.
type Reader struct {
	machine *FSM
	cursor  *journal.Cursor
	near    [][]byte
	first   uint64 // sequence number of near[0]
}

// OpenReader opens a reader. It reads no file yet.
func (f *FSM) OpenReader() *Reader { return &Reader{machine: f, cursor: f.journal.Cursor()} }

// OpenKeepingReader opens a reader that keeps the present entries, as OpenKeepingFeed does.
func (f *FSM) OpenKeepingReader() *Reader {
	return &Reader{machine: f, cursor: f.journal.KeepingCursor()}
}

// Close closes the reader's file.
func (r *Reader) Close() error { return r.cursor.Close() }

// Read decodes an entry that the state has into e, as format.Entry.Skim does. Its texts are valid
// until the next call. It fails like Feed.Read.
func (r *Reader) Read(sequence uint64, e *format.Entry) (err error) {
	if sequence < r.first || sequence-r.first >= uint64(len(r.near)) {
		if err := r.machine.hasStarted(); err != nil {
			return fmt.Errorf("%w: %w", ErrMissing, err)
		}
		if r.near, r.first, err = r.cursor.Around(sequence, r.near[:0]); err != nil {
			r.near = nil
			return readError(sequence, err)
		}
	}
	if err := e.Skim(r.near[sequence-r.first]); err != nil {
		return fmt.Errorf("entry %d: %w", sequence, err)
	}
	return nil
}

// ReadWhole is like Read, but decodes the entry completely, and into its own memory.
func (r *Reader) ReadWhole(sequence uint64) (format.Entry, error) {
	var skimmed format.Entry
	if err := r.Read(sequence, &skimmed); err != nil {
		return format.Entry{}, err
	}
	e, _, err := r.whole(sequence)
	return e.Entry, err
}

// whole decodes the entry that Read has just returned, completely and into its own memory.
func (r *Reader) whole(sequence uint64) (e StatementEntry, size int, err error) {
	e.Entry, size, err = format.DecodeEntry(bytes.Clone(r.near[sequence-r.first]))
	return e, size, err
}
