package fsm

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// The end of a forgotten hold is searched in this many pages of its account's statement.
const (
	holdSearchPages = 100
	holdSearchPage  = 100
)

// entriesOfHold returns the entries that follow the one that made a hold, with the overruns of its
// captures, in no order. They include the first limit of those above the sequence number after.
// whole is false if some could not be found.
func (f *FSM) entriesOfHold(
	ctx context.Context, made *format.Entry, after uint64, limit int,
) (entries []StatementEntry, whole bool, err error) {
	c := f.journal.Cursor()
	defer func() { err = errors.Join(err, c.Close()) }()
	sequence, whole, err := f.newestOfHold(ctx, made)
	// The entry at after is read too, because its overrun lies above it.
	for err == nil && sequence > made.Sequence && sequence >= after {
		var e format.Entry
		if e, err = readEntry(c, sequence); err != nil {
			break
		}
		if e.More().Excess > 0 {
			var overrun format.Entry
			if overrun, err = readEntry(c, sequence+1); err != nil {
				break
			}
			entries = append(entries, StatementEntry{Entry: overrun})
		}
		if sequence > after {
			entries = append(entries, StatementEntry{Entry: e})
		}
		entries = entries[max(0, len(entries)-limit):]
		sequence, err = e.PrevHold, ctx.Err()
	}
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrExpired) {
		return entries, false, nil
	}
	return entries, whole, err
}

// newestOfHold returns the sequence number of the newest entry of the hold that an entry has made.
// If the hold's end is too far away, it returns the newest that it has seen, and isNewest is false.
func (f *FSM) newestOfHold(ctx context.Context, made *format.Entry) (sequence uint64, isNewest bool, _ error) {
	var hold ledger.Hold
	var account string
	f.Read(func(s *ledger.State) {
		hold, _ = s.Hold(made.OperationID)
		account, _, _, _ = s.AccountNames(made.CreditSlot)
	})
	if hold.FirstSequence == made.Sequence {
		return hold.LastSequence, true, nil
	}
	sequence = made.Sequence
	query := StatementQuery{Account: []byte(account), After: made.Sequence, Forward: true, Limit: holdSearchPage}
	for pages := 0; pages < holdSearchPages && query.After != 0; pages++ {
		page, err := f.Statement(ctx, query)
		if err != nil {
			return 0, false, err
		}
		for i := range page.Entries {
			if e := &page.Entries[i]; e.PrevHold == sequence {
				sequence = e.Sequence
				if e.Ended {
					return sequence, true, nil
				}
			}
		}
		query.After = page.Next
	}
	return sequence, false, nil
}
