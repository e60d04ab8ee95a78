package fsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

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
	// Only entries of these kinds. 0: all.
	Kinds Kinds
	// Only entries that Match accepts. It gets them as Reader.Read decodes them. nil: all.
	Match func(*format.Entry) (bool, error)
	// Exhausted is called for each entry that was read. If it returns true, the page ends there,
	// even if it is empty. nil: no limit.
	Exhausted func() bool
}

// selects reports whether an entry between the query's ends belongs on the page. A system account's
// late entries lie between others, so near both ends of a time range some entries do not.
func (q *StatementQuery) selects(e *format.Entry, a *ledger.Account) (bool, error) {
	ofKind := q.Kinds.Selects(KindOf(e.Kind) | Direction(e, a.Slot))
	if at := e.EffectiveTime(); !ofKind || a.System && (at < q.From || q.Until != 0 && at >= q.Until) {
		return false, nil
	}
	if q.Match == nil {
		return true, nil
	}
	return q.Match(e)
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
	defer c.Close()
	return readEntry(c, sequence)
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

// Statement returns a page of an account's entries. The page ends early before an entry that has
// expired or has not arrived here yet. If the page would then be empty, it fails with ErrExpired or
// ErrMissing. It fails with ErrUnknownAccount if the account does not exist.
func (f *FSM) Statement(ctx context.Context, q StatementQuery) (Statement, error) {
	st, newest, err := f.statementHead(ctx, q.Account, math.MaxInt64)
	// A range that has ended must be complete. A customer's newest entries never wait.
	if err == nil && st.mayBeLate && q.Until != 0 && (st.Account.System || q.Until <= st.LogTime) {
		if err = f.AwaitWritten(ctx, q.Until-1); err == nil {
			st, newest, err = f.statementHead(ctx, q.Account, math.MaxInt64)
		}
	}
	if err != nil {
		return Statement{}, err
	}
	c, w := f.journal.Cursor(), f.openWalk(ctx, &st.Account)
	defer c.Close()
	defer func() { _ = w.close() }() // it only read
	if err = q.narrow(c, w, &st, newest); err == nil {
		err = st.fill(w, q)
	}
	if err != nil {
		return Statement{}, fmt.Errorf("statement of account %q: %w", q.Account, err)
	}
	f.name(st.Entries)
	return st, nil
}

// statementHead returns what a read of the journal starts with: the account, and the newest entry
// of the whole journal. The account's Unwritten is only what counts from an instant up to until.
func (f *FSM) statementHead(ctx context.Context, account []byte, until int64) (st Statement, newest uint64, err error) {
	late := f.ReadMoney(ctx, func(s *ledger.State, index uint64) {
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
	return st, newest, cmp.Or(late, err)
}

// narrow moves After and Before to the ends of the time range.
func (q *StatementQuery) narrow(c *journal.Cursor, w *walk, st *Statement, newest uint64) error {
	if q.Before == 0 || q.Before > newest {
		q.Before = newest + 1
	}
	// If the oldest remaining entry is already in the time range, expired ones may have been too.
	beginning := w.beginning.Sequence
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
		first, err := sequenceAt(w.ctx, c, bound.time, beginning, newest)
		if err == nil && bound.late && st.mayBeLate {
			err = w.eachLate(st.Account.System, first-1, bound.time-1, func(e *format.Entry) { first = e.Sequence + 1 })
		}
		if err != nil {
			return err
		}
		bound.set(first)
	}
	return nil
}

// fill collects the entries between q.After and q.Before.
func (st *Statement) fill(w *walk, q StatementQuery) error {
	q.Kinds = cmp.Or(q.Kinds, AllKinds)
	each := w.backward
	if q.Forward {
		each = w.forward
	}
	err := each(q.After, q.Before-1, q.Kinds, func(e *format.Entry) error {
		selected, err := q.selects(e, &st.Account)
		if err == nil && selected {
			var whole StatementEntry
			whole, _, err = w.reader.whole(e.Sequence)
			st.Entries = append(st.Entries, whole)
		}
		if err != nil || len(st.Entries) < q.Limit && (q.Exhausted == nil || !q.Exhausted()) {
			return err
		}
		previous, _ := e.Previous(w.slot)
		if q.Forward && e.Sequence < min(w.newest, q.Before-1) || !q.Forward && previous > q.After {
			st.Next = e.Sequence
		}
		return errStopWalk
	})
	if n := len(st.Entries); n > 0 && (errors.Is(err, ErrMissing) || errors.Is(err, ErrExpired)) {
		st.Next = st.Entries[n-1].Sequence // the next page reports the error
		return nil
	}
	return err
}
