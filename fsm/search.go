package fsm

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm/journal"
)

// sequenceAt returns the first entry after beginning with a log time of at least t, or newest+1 if
// there is none. Log time never goes back from one entry to the next, and several entries may have
// the same. It fails with ErrMissing if the entry lies where entries are missing here.
func sequenceAt(ctx context.Context, c *journal.Cursor, t int64, beginning, newest uint64) (uint64, error) {
	low, high := beginning+1, newest+1 // the result is in this range
	for low < high {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		middle := low + (high-low)/2
		e, err := readEntry(c, middle)
		var missing *journal.MissingError
		switch {
		case errors.As(err, &missing):
			if low, high, err = pastHole(c, missing, t, low, high); err != nil {
				return 0, err
			}
		case err != nil:
			return 0, err
		case e.Time < t:
			low = middle + 1
		default:
			high = middle
		}
	}
	return low, nil
}

// pastHole reads the entries on both sides of a hole to decide on which side to continue the
// search.
func pastHole(c *journal.Cursor, missing *journal.MissingError, t int64, low, high uint64) (newLow, newHigh uint64, err error) {
	before, behind := missing.Hole.After.Sequence, missing.Hole.Until.Sequence+1
	if behind < high {
		e, err := readEntry(c, behind)
		if err != nil {
			return low, high, err
		}
		if e.Time < t {
			return behind + 1, high, nil
		}
	}
	if before >= low {
		e, err := readEntry(c, before)
		if err != nil {
			return low, high, err
		}
		if e.Time >= t {
			return low, before, nil
		}
	}
	return low, high, missing
}
