package repair

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/ballastdb/ballast/fsm/journal"
)

var (
	// ErrImporting means that an Import is at work.
	ErrImporting = errors.New("an operator is already importing the missing history entries")
	// ErrStartedOver means that an Import contradicts the entries that an earlier source left.
	ErrStartedOver = errors.New("entries fetched earlier from another source conflict with this import, " +
		"so the earlier entries were dropped: repeat the command")
)

// Import fills holes with entries from outside the cluster. next returns pieces of whole entries,
// oldest first, each with the position before it, and then io.EOF. There may be gaps between the
// pieces. Import skips what is not missing. It fails with journal.ErrForeign if the entries are of
// another history.
//
// Only the end of a hole proves its entries. Entries that lead there join the journal, even if the
// hole begins earlier; for that, a piece's position must have more than Bytes. Entries that
// continue a hole's beginning wait until another source completes them.
func (b *Backfill) Import(ctx context.Context, next func() (from journal.Position, entries []byte, err error)) error {
	if !b.importing.CompareAndSwap(false, true) {
		return ErrImporting
	}
	defer b.importing.Store(false)
	b.working.Lock()
	defer b.working.Unlock()
	defer b.report(nil)
	var used *journal.Filler
	for {
		from, entries, err := next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		for _, hole := range b.cfg.Journal.JournalHoles() {
			if err == nil && hole.After.Bytes < from.Bytes+uint64(len(entries)) && from.Bytes < hole.Until.Bytes {
				used, err = b.take(ctx, used, hole, from, entries)
			}
		}
		if err != nil {
			return err
		}
	}
}

// take writes the part of a piece that lies in a hole. used is the filler that took the previous
// piece, or nil. take returns the same for this piece.
func (b *Backfill) take(
	ctx context.Context, used *journal.Filler, hole journal.Hole, piece journal.Position, entries []byte,
) (f *journal.Filler, err error) {
	f = used
	if f == nil || f.Hole().Until != hole.Until {
		f, err = b.open(hole)
	}
	start := piece.Bytes
	if err == nil && f.At().Bytes < start && piece.Sequence > 0 {
		f, err = b.open(journal.Hole{After: piece, Until: hole.Until})
	}
	if err == nil {
		err = b.cfg.Room()
	}
	if err != nil {
		return nil, err
	}
	at, to := f.At(), min(hole.Until.Bytes, start+uint64(len(entries)))
	if at.Bytes < start || at.Bytes >= to {
		return nil, nil
	}
	b.from("an operator")
	err = f.Write(entries[at.Bytes-start : to-start])
	b.count(f.At(), int(to-at.Bytes))
	switch {
	case errors.Is(err, journal.ErrCorrupt) && f != used && at != f.Hole().After:
		return nil, errors.Join(ErrStartedOver, b.startOver(f))
	case errors.Is(err, journal.ErrCorrupt), errors.Is(err, journal.ErrForeign):
		return nil, errors.Join(fmt.Errorf("%w: %w", journal.ErrForeign, err), b.startOver(f))
	case err != nil:
		return nil, err
	case to < hole.Until.Bytes:
		return f, b.pace(ctx)
	case f.At() != hole.Until:
		return nil, errors.Join(journal.ErrForeign, b.startOver(f))
	}
	return nil, errors.Join(f.Commit(), b.close())
}

// startOver drops what a filler has.
func (b *Backfill) startOver(f *journal.Filler) error {
	defer b.begin(f)
	return f.Discard()
}
