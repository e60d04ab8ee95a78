package ledger

import (
	"cmp"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm/page"
)

// debt is the decoded record of an account that has ever owed for charges. debt.go explains it, and
// fsm/ledger/README.md has the table.
type debt struct {
	account uint32
	// owed is the debt from charges: end - paid, less the spans between them.
	owed int64
	// backing is the cash that holds have set aside, and that therefore pays no debt. It has a
	// meaning only while owed is above 0.
	backing int64
	// paid and end are positions on the line of debts: 0 <= paid <= end.
	paid, end int64
	// old is the end of the stretch that was owed when the cluster version was raised, less what
	// has been refunded of it.
	old int64
	// disputed is the part of owed that chargebacks made: see noteDisputed.
	disputed int64
	// unpaidSlot is the slot + 1 of the record that has its unpaid debt, or 0: see unpaid.go.
	unpaidSlot uint32
}

func (v *debt) numbers() [16]*int64 {
	return [16]*int64{2: &v.owed, 3: &v.backing, 4: &v.paid, 5: &v.end, 6: &v.old, 7: &v.disputed}
}

func (v *debt) decode(rec []byte) {
	v.account = le.Uint32(rec[8:])
	v.unpaidSlot = le.Uint32(rec[12:])
	getNumbers(rec, v.numbers())
}

func (v *debt) encode(rec []byte) {
	le.PutUint32(rec[8:], v.account)
	le.PutUint32(rec[12:], v.unpaidSlot)
	putNumbers(rec, v.numbers())
}

// span is a stretch of an account's line of debts that cash has not paid. Its record never changes:
// index 8 | account 4 | grant 4 | from 8 | to 8.
type span struct {
	from, to int64
	// grant is the slot + 1 of the grant that paid it, and draft that grant if the span is not
	// stored yet. If neither is set, the stretch was refunded while it was owed.
	grant uint32
	draft *grantDraft
}

// debtTable has the tables of debts, spans and unpaid debts with their derived indexes.
type debtTable struct {
	table, spans, unpaid *page.Table
	byAccount            map[uint32]uint32   // account's slot -> debt's slot
	spansOf              map[uint32][]uint32 // account's slot -> slots of its spans, in their order on the line
	paidBy               map[uint32][]uint32 // grant's slot + 1 -> slots of the spans that it has paid
}

func (t *debtTable) forgetDerived() {
	t.byAccount = map[uint32]uint32{}
	t.spansOf = map[uint32][]uint32{}
	t.paidBy = map[uint32][]uint32{}
}

// indexPayer adds a stored span to paidBy.
func (t *debtTable) indexPayer(slot uint32) {
	if grant := t.spanAt(slot).grant; grant != 0 {
		t.paidBy[grant] = append(t.paidBy[grant], slot)
	}
}

func (t *debtTable) spanAt(slot uint32) span {
	rec := t.spans.Get(uint64(slot))
	return span{grant: le.Uint32(rec[12:]), from: i64(rec[16:]), to: i64(rec[24:])}
}

// search returns the place in a list of spans of the first that ends after a position.
func (t *debtTable) search(list []uint32, position int64) int {
	return sort.Search(len(list), func(i int) bool { return t.spanAt(list[i]).to > position })
}

// debtDraft is the unit's working copy of a debt.
type debtDraft struct {
	debt
	before  debt
	slot    uint32 // set unless the record is created in this unit
	created bool
	owner   *accountDraft
	spans   []span // those that the unit adds, in their order on the line
	// unpaid is the part of owed that is delivered and unpaid, and toldUnpaid that part according
	// to the entries so far.
	unpaid, toldUnpaid int64
}

// openDebt returns an account's debt, and makes a record if it has none.
func (u *unit) openDebt(t *accountDraft) *debtDraft {
	if t.debt != nil {
		return t.debt
	}
	slot, exists := u.state.debts.byAccount[t.slot]
	d := reuse(&u.debts)
	*d = debtDraft{account: t.slot, slot: slot, created: !exists, owner: t, spans: d.spans[:0]}
	if exists {
		d.decode(u.state.debts.table.Get(uint64(slot)))
	}
	d.before = d.debt
	d.unpaid = u.state.debts.unpaidOf(&d.debt)
	d.toldUnpaid = d.unpaid
	t.debt = d
	t.flags |= flagDebt // until updateDebts decides
	return d
}

// hasOwed reports whether an account has a line of debts.
func (u *unit) hasOwed(t *accountDraft) bool {
	_, stored := u.state.debts.byAccount[t.slot]
	return stored || t.debt != nil
}

func (d *debtDraft) search(position int64) int {
	return sort.Search(len(d.spans), func(i int) bool { return d.spans[i].to > position })
}

func (d *debtDraft) addSpan(v span) { d.spans = slices.Insert(d.spans, d.search(v.from), v) }

// spanAfter returns the first span that ends after a position. If there is none, it returns an
// empty one at the end of all numbers.
func (t *debtTable) spanAfter(d *debtDraft, position int64) span {
	next := span{from: never, to: never}
	stored := t.spansOf[d.account]
	if i := t.search(stored, position); i < len(stored) {
		next = t.spanAt(stored[i])
	}
	if i := d.search(position); i < len(d.spans) && d.spans[i].from < next.from {
		next = d.spans[i]
	}
	return next
}

// payerOfSpan returns the grant that has paid a span, and keeps the result of openedBySlot up to
// date. The caller sorts the wallet afterwards.
func (u *unit) payerOfSpan(wallet *walletDraft, opened map[uint32]*grantDraft, v span) *grantDraft {
	if v.draft != nil {
		return v.draft
	}
	slot := v.grant - 1
	if opened[slot] == nil {
		opened[slot] = u.loadGrant(wallet, slot)
	}
	return opened[slot]
}

// updateDebts leaves flagDebt only to the accounts that still owe for charges.
func (u *unit) updateDebts() {
	for _, d := range u.debts {
		if d.owed == 0 {
			d.backing = 0
			d.owner.flags &^= flagDebt
		}
	}
}

// commitDebts writes back the unit's debts and spans. The grants must have their slots.
func (s *State) commitDebts(u *unit) {
	t := &s.debts
	for _, d := range u.debts {
		s.commitUnpaid(d)
		switch {
		case d.created:
			slot, rec := t.table.Append(s.index)
			d.encode(rec)
			t.table.End(slot, s.index)
			t.byAccount[d.account] = uint32(slot)
		case d.debt != d.before:
			d.encode(t.table.Begin(uint64(d.slot)))
			t.table.End(uint64(d.slot), s.index)
		}
		for _, v := range d.spans {
			s.commitSpan(d.account, v)
		}
	}
}

func (s *State) commitSpan(account uint32, v span) {
	t := &s.debts
	slot, rec := t.spans.Append(s.index)
	le.PutUint32(rec[8:], account)
	if v.draft != nil {
		le.PutUint32(rec[12:], v.draft.slot+1)
	}
	putI64(rec[16:], v.from)
	putI64(rec[24:], v.to)
	t.spans.End(slot, s.index)
	list := t.spansOf[account]
	t.spansOf[account] = slices.Insert(list, t.search(list, v.from), uint32(slot))
	t.indexPayer(uint32(slot))
}

func (s *State) rebuildDebts(pause *yielder) error {
	t := &s.debts
	for slot := range t.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		var v debt
		v.decode(t.table.Get(slot))
		if _, twice := t.byAccount[v.account]; twice || uint64(v.account) >= s.accounts.Len() {
			return stateError("debt %d belongs to account %d, which is not among the %d accounts or already has a debt",
				slot, v.account, s.accounts.Len())
		}
		if min(v.owed, v.backing, v.paid, v.old, v.disputed) < 0 || v.disputed > v.owed || v.owed > v.end-v.paid || v.old > v.end {
			return stateError("debt %d does not add up: %+v", slot, v)
		}
		if uint64(v.unpaidSlot) > t.unpaid.Len() || t.unpaidOf(&v) < 0 || t.unpaidOf(&v) > v.owed-v.disputed {
			return stateError("debt %d does not match its record of unpaid debt: %+v", slot, v)
		}
		t.byAccount[v.account] = uint32(slot)
	}
	for slot := range uint32(t.spans.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		v := t.spanAt(slot)
		account := le.Uint32(t.spans.Get(uint64(slot))[8:])
		if _, has := t.byAccount[account]; !has || v.from < 0 || v.to <= v.from || uint64(v.grant) > s.grants.table.Len() {
			return stateError("span %d of account %d is empty, or names a debt or a grant that does not exist", slot, account)
		}
		t.spansOf[account] = append(t.spansOf[account], slot)
		t.indexPayer(slot)
	}
	for slot := range t.table.Len() {
		list := t.spansOf[le.Uint32(t.table.Get(slot)[8:])]
		slices.SortFunc(list, func(a, b uint32) int { return cmp.Compare(t.spanAt(a).from, t.spanAt(b).from) })
	}
	return nil
}
