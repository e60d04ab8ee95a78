package sums

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/pace"
)

// ErrTooManyRows: the page lies deeper in one day than Config.DayRows allows.
var ErrTooManyRows = errors.New("one day has too many different references")

// HistoryPlace is where a page of a history begins. The zero value is the first page.
//
// A row stands where its newest entry does. So a page reads its first day from the top, to learn
// which references the earlier pages have shown. It never reads above the first page's top, so
// later charges move no row.
type HistoryPlace struct {
	// Top is the newest entry of the page's first day, and First the newest entry of its first row.
	Top, First uint64
}

// HistoryQuery selects a page of a history.
type HistoryQuery struct {
	Account string
	// Zone is where days begin. It must be the same for all pages.
	Zone  *time.Location
	Place HistoryPlace
	// Limit is the most rows on the page, at least 1.
	Limit int
}

// History is a page of a customer's history.
type History struct {
	Head
	// Rows are in order of their newest entries, newest first.
	Rows []HistoryRow
	// Next is the zero value on the last page.
	Next HistoryPlace
	// Truncated is set on the last page if older entries of the account have expired.
	Truncated bool
}

// History returns a page of an account's history as its customer should see it. It fails with
// fsm.ErrUnknownAccount, ErrSystemAccount, ErrPage, ErrOverflow, ErrTooManyRows, or like a read of
// the journal.
func (s *Store) History(ctx context.Context, q HistoryQuery) (_ History, err error) {
	v := s.openView(s.machine.OpenReader, 0)
	defer func() { err = errors.Join(err, v.close()) }()
	a, err := v.seeHistory(ctx, &q)
	if err != nil {
		return History{}, err
	}
	v.goOn = pace.Checkpoint(ctx)
	h := &historyPage{
		view: v, account: &a, query: q, calendar: calendar{zone: q.Zone}, groups: map[groupKey]int{},
		references: ReferencesIn(v.codes.reader, v.Beginning.Sequence, func() error { return v.step(journalCost) }),
	}
	h.references.hidesJobs = true
	if err := h.fill(); err != nil {
		return History{}, err
	}
	for i := range h.page.Rows {
		if row := &h.page.Rows[i]; row.spender != 0 {
			row.Spender = s.nameOf(row.spender)
		}
	}
	h.page.Head = v.Head
	return h.page, nil
}

// seeHistory begins a view, and returns the account with the entries at which a page begins. An
// unwritten entry has no number that a place could name. So the first page shows them all, or waits
// until they are written.
func (v *view) seeHistory(ctx context.Context, q *HistoryQuery) (account, error) {
	for {
		a, err := v.seeCustomer(ctx, q.Account)
		if err != nil {
			return a, err
		}
		if q.Place != (HistoryPlace{}) {
			a.unwritten = nil
			err = v.goBack(&a, q.Place.Top)
			return a, err
		}
		if len(a.unwritten) <= q.Limit {
			return a, nil
		}
		if err := v.store.machine.AwaitWritten(ctx, v.LogTime); err != nil {
			return a, err
		}
	}
}

// historyPage collects the rows of a page while it follows an account's entries back.
type historyPage struct {
	*view
	account    *account
	query      HistoryQuery
	calendar   calendar
	references *References
	page       History

	// day is the first instant of the day that is being read, and top its newest entry.
	day int64
	top uint64
	// groups has the day's grouped rows: their indexes in the page, or shownBefore.
	// hasOpenRows says whether one of them is on this page, so that older entries may add to it.
	groups      map[groupKey]int
	hasOpenRows bool
}

const shownBefore = -1

// groupKey has the hash of a reference, so that long references take no more memory.
type groupKey struct {
	kind      HistoryKind
	origin    Origin
	currency  string
	reference [sha256.Size]byte
}

func (h *historyPage) fill() error {
	for i := len(h.account.unwritten) - 1; i >= 0; i-- {
		if err := h.add(&h.account.unwritten[i]); err != nil {
			return err
		}
	}
	var e format.Entry
	next := h.account.newest
	for next > h.Beginning.Sequence {
		previous, err := h.readOwn(h.account, next, &e)
		if err != nil {
			return err
		}
		h.enterDayOf(&e)
		if h.isFull() && !h.hasOpenRows {
			return nil
		}
		if err := h.add(&e); err != nil {
			return err
		}
		if err := h.step(journalCost); err != nil {
			return err
		}
		next = previous
	}
	h.page.Truncated = next != 0 && !h.isFull()
	return nil
}

// isFull reports whether a row was found that belongs to the next page.
func (h *historyPage) isFull() bool { return h.page.Next != HistoryPlace{} }

// enterDayOf goes by log time, from which the entries of all grouped rows count.
func (h *historyPage) enterDayOf(e *format.Entry) {
	day := h.calendar.dayOf(e.Time).first
	if h.top != 0 && day == h.day {
		return
	}
	h.day, h.top = day, e.Sequence
	h.hasOpenRows = false
	clear(h.groups)
}

// add counts an entry in its row, if that row is on this page.
func (h *historyPage) add(e *format.Entry) error {
	row, ok, err := h.rowOf(e)
	if err != nil || !ok {
		return err
	}
	if !row.isGrouped {
		if !h.wasShown(e) {
			h.begin(row, e)
		}
		return nil
	}
	key := groupKey{kind: row.Kind, origin: row.Origin, reference: sha256.Sum256([]byte(row.Reference))}
	if g := e.More().Grant; g != nil {
		key.currency, row.Currency = g.Value.Currency, g.Value.Currency
	}
	if at, known := h.groups[key]; known {
		return h.extend(at, &row)
	}
	if h.wasShown(e) {
		return h.skip(key)
	}
	if added := h.begin(row, e); added {
		h.groups[key] = len(h.page.Rows) - 1
		h.hasOpenRows = true
	}
	return nil
}

// wasShown reports whether a row whose newest entry is e was on an earlier page.
func (h *historyPage) wasShown(e *format.Entry) bool {
	first := h.query.Place.First
	return first != 0 && e.Sequence > first
}

// begin adds a row whose newest entry is e, if the page has room. The first row without room begins
// the next page.
func (h *historyPage) begin(row HistoryRow, e *format.Entry) (added bool) {
	if len(h.page.Rows) < h.query.Limit {
		h.page.Rows = append(h.page.Rows, row)
		return true
	}
	if !h.isFull() {
		h.page.Next = HistoryPlace{Top: h.top, First: e.Sequence}
	}
	return false
}

// extend adds an older entry to the row at an index.
func (h *historyPage) extend(at int, older *HistoryRow) error {
	if at == shownBefore {
		return nil
	}
	row := &h.page.Rows[at]
	row.Count += older.Count
	if row.spender != older.spender {
		row.spender = 0
	}
	var sum checked
	sum.add(&row.Amount, older.Amount)
	sum.add(&row.Price, older.Price)
	return sum.err
}

// skip remembers a row of an earlier page.
func (h *historyPage) skip(key groupKey) error {
	if most := h.store.cfg.DayRows; len(h.groups) >= most {
		return fmt.Errorf("%w: a history can show %d of them", ErrTooManyRows, most)
	}
	h.groups[key] = shownBefore
	return nil
}
