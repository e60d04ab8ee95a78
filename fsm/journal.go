package fsm

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/journal"
)

// errNotStarted: the journal is left over from another run until a snapshot is restored or the log
// begins.
var errNotStarted = errors.New("the state machine has not started")

func (f *FSM) hasStarted() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if !f.started {
		return errNotStarted
	}
	return nil
}

// JournalEnd returns the position after the newest entry.
func (f *FSM) JournalEnd() journal.Position { return f.journal.End() }

// JournalHoles returns the missing parts of the journal, oldest first. It returns none before the
// state machine has started.
func (f *FSM) JournalHoles() []journal.Hole {
	if f.hasStarted() != nil {
		return nil
	}
	return f.journal.Holes()
}

// JournalMissing receives a value when there may be a new hole. One goroutine may listen.
func (f *FSM) JournalMissing() <-chan struct{} { return f.journal.Missing() }

// WriteBackJournal writes the journal to the device piece by piece as it grows, until ctx ends or a
// write fails. Only one goroutine may run it.
func (f *FSM) WriteBackJournal(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.journal.Grown():
			if f.orDie(f.journal.WriteBack()) != nil {
				return
			}
		}
	}
}

// FillJournal starts or resumes filling a hole: see journal.Journal.Fill.
func (f *FSM) FillJournal(h journal.Hole) (*journal.Filler, error) {
	if err := f.hasStarted(); err != nil {
		return nil, err
	}
	return f.journal.Fill(h)
}

// DistrustJournal makes everything before a hole part of the hole: see journal.Journal.Distrust.
func (f *FSM) DistrustJournal(h journal.Hole) error { return f.journal.Distrust(h) }

// ReadJournal reads whole, checked entries from after+1 on, for another member. It returns at most
// maxBytes and journal.MaxRead, but at least one entry. At the end of the journal it returns none.
// It fails with ErrMissing if the next entry is missing here too, and with ErrUnknownEntry if after
// is beyond the end of the journal.
func (f *FSM) ReadJournal(after uint64, maxBytes int) ([]byte, error) {
	if err := f.hasStarted(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMissing, err)
	}
	entries, err := f.journal.ReadEntries(after, maxBytes)
	if errors.Is(err, journal.ErrNotFound) {
		err = fmt.Errorf("%w: %w", ErrUnknownEntry, err)
	}
	return entries, err
}

// SendJournal passes a part of the journal on for another member: see journal.Journal.Send. It
// fails like ReadJournal.
func (f *FSM) SendJournal(r journal.Request, send func(journal.Piece) error) error {
	err := f.hasStarted()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrMissing, err)
	}
	err = f.journal.Send(r, send)
	if errors.Is(err, journal.ErrNotFound) {
		err = fmt.Errorf("%w: %w", ErrUnknownEntry, err)
	}
	return err
}
