package sums

import (
	"cmp"
	"errors"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// pass adds up some of a report's accounts in one sweep.
type pass struct {
	*Report
	rows       []passRow
	parents    map[uint32]string // by the child's slot
	restricted map[uint32]int64  // Row.Restricted by the account's slot
	// places has the place in rows plus 1 for each slot from that of the first row on. 0: none.
	places []uint32
}

// passRow is a Row without what most accounts lack, because a pass has a million of them.
type passRow struct {
	all      Columns
	free     *Columns // nil: none so far
	inGrants inGrants
	slot     uint32
	inTotals bool
	leftOut  bool
	existence
}

// scanAll emits the rows of the pinned accounts.
func (r *Report) scanAll(emit func(*Row) error) error {
	q, size := &r.query, min(r.pinned.Count(), uint64(r.store.cfg.PassAccounts))
	p := pass{Report: r, rows: make([]passRow, 0, size), parents: map[uint32]string{}, restricted: map[uint32]int64{}}
	s := selector{Query: q}
	r.pinned.Prepare(&q.Filter)
	err := r.pinned.Each(func(a *ledger.Account) error {
		hasRow, leftOut := s.selects(a, q.Filter.Selects(a))
		if !hasRow && !leftOut {
			return nil
		}
		if len(p.rows) == cap(p.rows) {
			if err := p.run(emit); err != nil {
				return err
			}
		}
		p.add(a, leftOut)
		return nil
	})
	r.LeftOut.Children = s.leftOut
	if err != nil {
		return err
	}
	r.Abandon(nil) // the last pass needs no pin
	return p.run(emit)
}

func (p *pass) add(a *ledger.Account, leftOut bool) {
	row := passRow{all: Columns{Closing: a.Posted}, slot: a.Slot, inTotals: p.query.Totals && !a.System && a.Parent == "", leftOut: leftOut}
	row.inGrants = inGrants{a.InGrants, a.InGrants}
	if free := p.free[a.Slot]; free != 0 {
		row.free = &Columns{Closing: free}
	}
	if a.Restricted != 0 {
		p.restricted[a.Slot] = a.Restricted
	}
	if a.Parent != "" {
		p.parents[a.Slot] = a.Parent
	}
	p.rows = append(p.rows, row)
	p.places = append(p.places, make([]uint32, int(a.Slot-p.rows[0].slot)+1-len(p.places))...)
	p.places[len(p.places)-1] = uint32(len(p.rows))
}

func (p *pass) rowOf(slot uint32) *passRow {
	if at := int(slot) - int(p.rows[0].slot); at >= 0 && at < len(p.places) && p.places[at] != 0 {
		return &p.rows[p.places[at]-1]
	}
	return nil
}

// run adds up the rows, emits them, and leaves the pass empty.
func (p *pass) run(emit func(*Row) error) error {
	if len(p.rows) == 0 {
		return nil
	}
	if err := p.scan(); err != nil {
		return err
	}
	var rows []Row
	for some := range slices.Chunk(p.rows, 256) {
		rows = p.appendRows(rows[:0], some)
		for i := range rows {
			if err := emit(&rows[i]); err != nil {
				return err
			}
		}
	}
	p.rows, p.places = p.rows[:0], p.places[:0]
	clear(p.parents)
	clear(p.restricted)
	return nil
}

// scan counts all entries that may belong to the period or to a later time.
func (p *pass) scan() error {
	first, err := p.firstEntry(&p.query.Period)
	if err != nil {
		return err
	}
	all := sweep{view: p.view, period: &p.query.Period, take: p.count, wants: func(slot uint32) (bool, bool) {
		row := p.rowOf(slot)
		return row != nil, row != nil && row.inTotals
	}}
	err = all.run(first - 1)
	return cmp.Or(err, p.tally.err)
}

// firstEntry returns the oldest entry that the period does not exclude by its log time. checkHoles
// has checked that no hole lies after it.
func (v *view) firstEntry(p *Period) (first uint64, err error) {
	var e format.Entry
	oldest := v.Beginning.Sequence + 1
	skipped := sort.Search(int(v.Sequence+1-oldest), func(i int) bool {
		failed := v.reader.Read(oldest+uint64(i), &e)
		if !errors.Is(failed, fsm.ErrMissing) {
			err = errors.Join(err, failed)
		}
		return failed == nil && !p.excludesUpTo(e.Time)
	})
	// The search takes a missing entry for an old one, and a hole may have appeared since.
	if first = oldest + uint64(skipped); skipped > 0 && err == nil {
		if err = v.reader.Read(first-1, &e); err == nil && !p.excludesUpTo(e.Time) {
			err = fsm.ErrChanged
		}
	}
	return first, err
}

func (p *pass) count(slot uint32, r *record) {
	t, row := p.tally, p.rowOf(slot)
	if isLater := row.note(&t.period, r); isLater && r.restricted != 0 {
		p.restricted[slot] -= r.restricted
	}
	t.undo(&row.inGrants, r)
	if r.free != 0 && row.free == nil {
		row.free = &Columns{}
	}
	if r.column != noColumn && t.post(&row.all, row.free, &r.posting) && row.inTotals {
		t.breakDown(r)
	}
}

// appendRows completes the rows of the accounts that existed in the period.
func (p *pass) appendRows(rows []Row, from []passRow) []Row {
	p.store.machine.Read(func(state *ledger.State) {
		for i := range from {
			r := &from[i]
			row := Row{Parent: p.parents[r.slot], System: p.roles[r.slot] != customer, All: r.all, leftOut: r.leftOut}
			if !r.existed() && !row.System {
				continue
			}
			row.Account, row.Ledger, row.Scale, _ = state.AccountNames(r.slot)
			row.Restricted = p.restricted[r.slot]
			if r.free != nil {
				row.Free = *r.free
			}
			p.tally.open(&row, r.inGrants)
			rows = append(rows, row)
		}
	})
	return rows
}
