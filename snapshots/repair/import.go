package repair

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/ballastdb/ballast/fsm/journal"
)

// ErrImporting means that an Import is at work.
var ErrImporting = errors.New("an operator is filling the history already")

// Import fills holes with entries from outside the cluster. next returns pieces of whole entries,
// oldest first, each with the bytes of the journal before it, and then io.EOF. Import skips what
// is not missing. It fails with journal.ErrForeign if the entries are of another history.
//
// Only the end of a hole proves its entries. So if the pieces end within one, they are kept only
// if a member has the next entry.
func (b *Backfill) Import(ctx context.Context, next func() (start uint64, entries []byte, err error)) error {
	if !b.importing.CompareAndSwap(false, true) {
		return ErrImporting
	}
	defer b.importing.Store(false)
	b.working.Lock()
	defer b.working.Unlock()
	defer b.report(nil)
	var used *journal.Filler
	for {
		start, entries, err := next()
		if errors.Is(err, io.EOF) {
			break
		}
		for _, hole := range b.cfg.Journal.JournalHoles() {
			if err == nil && hole.After.Bytes < start+uint64(len(entries)) && start < hole.Until.Bytes {
				used, err = b.take(ctx, hole, start, entries)
			}
		}
		if err != nil {
			return err
		}
	}
	if used == nil || used != b.filler || b.available(ctx, used.At().Sequence) || ctx.Err() != nil {
		return nil
	}
	return b.startOver(used)
}

// take writes the part of a piece that continues a hole, and returns the filler if there was one.
func (b *Backfill) take(ctx context.Context, hole journal.Hole, start uint64, entries []byte) (*journal.Filler, error) {
	f, err := b.open(hole)
	if err == nil {
		err = b.cfg.Room()
	}
	if err != nil {
		return nil, err
	}
	from, to := f.At().Bytes, min(hole.Until.Bytes, start+uint64(len(entries)))
	if from < start || from >= to {
		return nil, nil
	}
	b.from("an operator")
	err = f.Write(entries[from-start : to-start])
	b.count(f.At(), int(to-from))
	switch {
	case errors.Is(err, journal.ErrCorrupt), errors.Is(err, journal.ErrForeign):
		return nil, errors.Join(fmt.Errorf("%w: %w", journal.ErrForeign, err), b.startOver(f))
	case err != nil:
		return nil, err
	case to < hole.Until.Bytes:
		return f, b.pace(ctx)
	case f.At() != hole.Until:
		return nil, errors.Join(journal.ErrForeign, b.startOver(f))
	}
	return f, errors.Join(f.Commit(), b.close())
}

// startOver drops what a filler has.
func (b *Backfill) startOver(f *journal.Filler) error {
	defer b.begin(f)
	return f.Discard()
}
