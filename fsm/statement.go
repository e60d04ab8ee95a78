package fsm

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// Errors of reads of the journal.
var (
	// ErrUnknownAccount: the account does not exist, or did not exist at that time.
	ErrUnknownAccount = errors.New("no such account")
	// ErrUnknownEntry: there is no entry with that sequence number.
	ErrUnknownEntry = errors.New("no such entry")
	// ErrChanged: a snapshot replaced the journal while it was being read. Try again.
	ErrChanged = errors.New("the journal was replaced while being read")
	// ErrMissing: the entry has not arrived here yet and is fetched from another member. The error
	// wraps a *journal.MissingError.
	ErrMissing = journal.ErrMissing
)

// StatementEntry is an entry with the ids of its accounts, and their ledger's name and scale. An id
// is empty if the entry has no such account.
type StatementEntry struct {
	format.Entry
	DebitAccount, CreditAccount string
	LedgerName                  string
	LedgerScale                 uint8
	// CodeName is the name that its code has now, if any. OnlyNames has those of the codes in its
	// sets.
	CodeName  string
	OnlyNames map[uint32]string
	// SourceAccount is set if the entry sets a top-up policy.
	SourceAccount string
	// Spenders and PayerAccount are the ids behind the Levels and the Payer of its extension.
	Spenders     []string
	PayerAccount string
}

// StatementQuery selects entries of an account.
type StatementQuery struct {
	Account []byte
	// Only entries with a sequence number above After and below Before. 0: no limit.
	After, Before uint64
	// Only entries that count from an instant from From to before Until, in Unix nanoseconds. 0: no
	// limit.
	From, Until int64
	// Forward lists the oldest entries first, otherwise the newest come first.
	Forward bool
	// Limit is the largest number of entries on a page, at least 1.
	Limit int
}

// continueAt turns the query into that for the page after one with this Next.
func (q *StatementQuery) continueAt(next uint64) {
	if q.Forward {
		q.After = next
	} else {
		q.Before = next
	}
}

// Statement is a page of an account's entries.
type Statement struct {
	// Account as it was at Index.
	Account ledger.Account
	// Entries in the requested order.
	Entries []StatementEntry
	// Next is the value of Before for the next page, or of After if Forward is set. 0: this is the
	// last page.
	Next uint64
	// Index and LogTime of the state that was read.
	Index   uint64
	LogTime int64

	// mayBeLate says whether the account can have entries that count from before their log time.
	mayBeLate bool
}

// Entry returns an entry by its sequence number, counted from 1. It fails with ErrUnknownEntry if
// there is none, with ErrExpired if it has expired, and with ErrMissing if it has not arrived here
// yet.
func (f *FSM) Entry(sequence uint64) (format.Entry, error) {
	newest := uint64(0)
	f.Read(func(s *ledger.State) { newest = s.Sequence() })
	if sequence == 0 || sequence > newest {
		return format.Entry{}, fmt.Errorf("%w: sequence %d is outside the range 1 to %d", ErrUnknownEntry, sequence, newest)
	}
	c := f.journal.Cursor()
	e, err := readEntry(c, sequence)
	return e, errors.Join(err, c.Close())
}

// NamedEntry returns the same as Entry, with the ids of its accounts.
func (f *FSM) NamedEntry(sequence uint64) (StatementEntry, error) {
	e, err := f.Entry(sequence)
	if err != nil {
		return StatementEntry{}, err
	}
	named := []StatementEntry{{Entry: e}}
	f.name(named)
	return named[0], nil
}

// Statement returns a page of an account's entries. Backward, it follows the links from each entry
// to the account's previous one. Forward, and to find the starting point, it searches (see search).
// The page ends early before an entry that has expired or has not arrived here yet. If the page
// would then be empty, it fails with ErrExpired or ErrMissing. It fails with ErrUnknownAccount if
// the account does not exist.
func (f *FSM) Statement(ctx context.Context, q StatementQuery) (Statement, error) {
	st, newest, err := f.statementHead(q.Account, math.MaxInt64)
	// A range that has ended must be complete. A customer's newest entries never wait.
	if err == nil && st.mayBeLate && q.Until != 0 && (st.Account.System || q.Until <= st.LogTime) {
		if err = f.AwaitWritten(ctx, q.Until-1); err == nil {
			st, newest, err = f.statementHead(q.Account, math.MaxInt64)
		}
	}
	if err != nil {
		return Statement{}, err
	}
	c := f.journal.Cursor()
	err = f.fillStatement(ctx, c, &st, q, newest)
	if err = errors.Join(err, c.Close()); err != nil {
		return Statement{}, fmt.Errorf("statement of account %q: %w", q.Account, err)
	}
	f.name(st.Entries)
	return st, nil
}

// statementHead returns what a read of the journal starts with: the account, and the newest entry
// of the whole journal. The account's Unwritten is only what counts from an instant up to until.
func (f *FSM) statementHead(account []byte, until int64) (st Statement, newest uint64, err error) {
	f.ReadIndexed(func(s *ledger.State, index uint64) {
		found, ok := s.Account(account)
		if !ok {
			err = fmt.Errorf("%w: %q", ErrUnknownAccount, account)
			return
		}
		unwritten, restricted := s.UnwrittenBy(found.Slot, until)
		found.Restricted, found.UnwrittenRestricted = found.Restricted-found.UnwrittenRestricted+restricted, restricted
		found.Posted, found.Unwritten = found.Posted-found.Unwritten+unwritten, unwritten
		st, newest = Statement{Account: found, Index: index, LogTime: s.LogTime(), mayBeLate: s.MayBeLate(&found)}, s.Sequence()
	})
	return st, newest, err
}

func (f *FSM) fillStatement(ctx context.Context, c *journal.Cursor, st *Statement, q StatementQuery, newest uint64) error {
	if q.Before == 0 || q.Before > newest {
		q.Before = newest + 1
	}
	// If the oldest remaining entry is already in the time range, expired ones may have been too.
	beginning := f.journal.Beginning().Sequence
	for _, bound := range []struct {
		time int64
		// late says whether to move the bound past the late entries that count from before it.
		late bool
		set  func(first uint64)
	}{
		{q.From, !st.Account.System, func(first uint64) {
			if first > beginning+1 {
				q.After = max(q.After, first-1)
			}
		}},
		{q.Until, true, func(first uint64) { q.Before = min(q.Before, first) }},
	} {
		if bound.time == 0 {
			continue
		}
		first, err := sequenceAt(ctx, c, bound.time, beginning, newest)
		if err == nil && bound.late {
			var last uint64
			last, err = f.lastLate(ctx, st, first-1, bound.time-1)
			first = last + 1
		}
		if err != nil {
			return err
		}
		bound.set(first)
	}
	return f.statementPage(ctx, c, st, q)
}

// statementPage collects the entries between q.After and q.Before. A system account's late entries
// lie between others, so near both ends of a time range some entries do not belong to it.
func (f *FSM) statementPage(ctx context.Context, c *journal.Cursor, st *Statement, q StatementQuery) (err error) {
	for {
		if q.Forward {
			err = f.statementForward(ctx, st, q)
		} else {
			err = f.statementBackward(ctx, c, st, q)
		}
		if err != nil || !st.Account.System {
			return err
		}
		st.Entries = slices.DeleteFunc(st.Entries, func(e StatementEntry) bool {
			return e.EffectiveTime() < q.From || q.Until != 0 && e.EffectiveTime() >= q.Until
		})
		if len(st.Entries) > 0 || st.Next == 0 {
			return nil
		}
		q.continueAt(st.Next)
		st.Next = 0
	}
}

func (f *FSM) statementForward(ctx context.Context, st *Statement, q StatementQuery) error {
	if q.After+1 >= q.Before {
		return nil
	}
	s := search{slot: st.Account.Slot, after: q.After, last: st.Account.LastSequence, limit: q.Limit}
	found, more, err := s.run(ctx, f.journal)
	for _, e := range found {
		if e.Sequence >= q.Before {
			return err
		}
		st.Entries = append(st.Entries, StatementEntry{Entry: e})
	}
	if more {
		st.Next = found[len(found)-1].Sequence
	}
	return err
}

// statementBackward collects entries, newest first.
func (f *FSM) statementBackward(ctx context.Context, c *journal.Cursor, st *Statement, q StatementQuery) error {
	sequence, err := f.newestBelow(ctx, c, &st.Account, q.Before)
	if err != nil {
		return err
	}
	for sequence > q.After && len(st.Entries) < q.Limit {
		if err := ctx.Err(); err != nil {
			return err
		}
		e, err := readEntry(c, sequence)
		if (errors.Is(err, ErrMissing) || errors.Is(err, ErrExpired)) && len(st.Entries) > 0 {
			break // return what is here; the next page reports the error
		}
		if err != nil {
			return err
		}
		st.Entries = append(st.Entries, StatementEntry{Entry: e})
		if sequence, err = leadsOn(&e, st.Account.Slot); err != nil {
			return err
		}
	}
	if n := len(st.Entries); n > 0 && sequence > q.After {
		st.Next = st.Entries[n-1].Sequence
	}
	return nil
}

// newestBelow returns the account's newest entry with a sequence number below before, or 0 if it
// has none.
func (f *FSM) newestBelow(ctx context.Context, c *journal.Cursor, a *ledger.Account, before uint64) (uint64, error) {
	if before > a.LastSequence {
		return a.LastSequence, nil
	}
	e, err := readEntry(c, before)
	// The usual case: before is where the previous page ended.
	if err == nil && concerns(&e, a.Slot) {
		return leadsOn(&e, a.Slot)
	}
	s := search{slot: a.Slot, after: before - 1, last: a.LastSequence, limit: 1}
	found, _, err := s.run(ctx, f.journal)
	if err != nil {
		return 0, err
	}
	return leadsOn(&found[0], a.Slot)
}

// leadsOn returns the previous entry of the account at slot, or 0 if there is none.
func leadsOn(e *format.Entry, slot uint32) (uint64, error) {
	previous, ok := e.Previous(slot)
	if !ok || previous >= e.Sequence {
		return 0, fmt.Errorf("%w: entry %d has no valid link to the previous entry of account slot %d", journal.ErrCorrupt, e.Sequence, slot)
	}
	return previous, nil
}
