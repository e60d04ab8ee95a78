package fsm

import (
	"bytes"
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// A hold's entries are linked only backward, and a page needs the oldest ones above a position. So
// the search takes a step from each end. The way back along the links is short if the hold has few
// entries. The way forward through its account's entries is short if the hold has many.

// holdSearch finds a page of the entries that follow the one that made a hold.
type holdSearch struct {
	cursor *journal.Cursor
	made   *format.Entry
	after  uint64
	limit  int
	// back is the next entry on the way back, and found has the oldest entries of that way so far.
	back  uint64
	found []StatementEntry
}

// entriesOfHold returns the entries that follow the one that made a hold, with the overruns of its
// captures, in no order. They include the first limit of those above the sequence number after.
// whole is false if some could not be found.
func (f *FSM) entriesOfHold(
	ctx context.Context, made *format.Entry, after uint64, limit int,
) (entries []StatementEntry, whole bool, err error) {
	h := &holdSearch{cursor: f.journal.Cursor(), made: made, after: after, limit: limit}
	defer func() { err = errors.Join(err, h.cursor.Close()) }()
	last, err := f.LastOfHold(ctx, made)
	h.back = last.Sequence
	for steps := 0; err == nil && !h.isBack(); steps++ {
		if steps == limit { // the hold has more entries than a page
			if page := f.searchForward(ctx, h); page != nil {
				return page, true, nil
			}
			continue
		}
		if err = h.stepBack(); err == nil {
			err = ctx.Err()
		}
	}
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrExpired) {
		return h.found, false, nil
	}
	return h.found, true, err
}

// isBack reports whether the way back is complete. That includes the entry at after, because its
// overrun lies above it.
func (h *holdSearch) isBack() bool { return h.back <= h.made.Sequence || h.back < h.after }

func (h *holdSearch) stepBack() error {
	e, err := readEntry(h.cursor, h.back)
	if err != nil {
		return err
	}
	found, err := h.add(h.found, &e)
	if err == nil {
		h.back, h.found = e.PrevHold, found[max(0, len(found)-h.limit):]
	}
	return err
}

// add appends the overrun of one of the hold's entries, and then that entry, if they are wanted.
func (h *holdSearch) add(list []StatementEntry, e *format.Entry) ([]StatementEntry, error) {
	if e.More().Excess > 0 {
		overrun, err := readEntry(h.cursor, e.Sequence+1)
		if err != nil {
			return list, err
		}
		list = append(list, StatementEntry{Entry: overrun})
	}
	if e.Sequence > h.after {
		list = append(list, StatementEntry{Entry: *e})
	}
	return list, nil
}

// searchForward returns a full page. It returns nil if the way back is complete first, or if
// anything fails. The way back then has the answer or the error.
func (f *FSM) searchForward(ctx context.Context, h *holdSearch) (page []StatementEntry) {
	w := f.openWalk(ctx, &ledger.Account{Slot: format.HoldEndOf(h.made).Maker, LastSequence: h.back})
	defer func() { _ = w.close() }() // it has only read
	kinds := KindOf(format.EntryHoldCaptured) | KindOf(format.EntryHoldExtended)
	_ = w.forward(max(h.after, h.made.Sequence+1)-1, h.back, kinds, func(skimmed *format.Entry) error {
		if len(page) >= h.limit || h.isBack() {
			return errStopWalk
		}
		if !skimmed.Kind.NamesHold() {
			return h.stepBack()
		}
		e, err := readEntry(h.cursor, skimmed.Sequence)
		if err != nil {
			return err
		}
		if !bytes.Equal(e.Hold, h.made.OperationID) {
			return h.stepBack()
		}
		page, err = h.add(page, &e)
		return err
	})
	if len(page) < h.limit {
		return nil
	}
	return page
}
