package ledger

import (
	"bytes"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// budgetTable has the records of budgets. An account gets one with its first calendar cap, and one
// for each set of codes. It keeps them forever, but uses an empty one again for other codes.
type budgetTable struct {
	table *page.Table
	lists *page.Table // their second records
	// byAccount has the slot of an account's budget for all charges, and forCodes its others.
	byAccount map[uint32]uint32
	forCodes  map[uint32][]capList
	// held has calendarCap.held of each record's caps. It follows from the open holds.
	held [][MaxAllCaps]int64
}

func (t *budgetTable) forgetDerived() {
	t.byAccount = map[uint32]uint32{}
	t.forCodes = map[uint32][]capList{}
}

// Layout of a budget's second record: index 8 | codes 32 | extra room of each calendar cap 8 | two
// rolling caps.
const (
	offListExtra   = 8 + CodeSetBytes
	offListRolling = offListExtra + 8*MaxAllCaps
)

func (v *budget) decodeList(rec []byte) {
	v.only = CodeSetAt(rec[8:])
	for n := range v.set() {
		v.caps[n].extra = i64(rec[offListExtra+8*n:])
	}
	for b := rec[offListRolling:]; len(b) > 0 && i64(b)<<8 != 0; b = b[capBytes:] {
		v.rolling = append(v.rolling, capState{})
		v.rolling[len(v.rolling)-1].decode(b)
	}
}

// encodeList fills a record of zeros.
func (v *budget) encodeList(rec []byte) {
	v.only.Put(rec[8:])
	for n := range v.caps {
		putI64(rec[offListExtra+8*n:], v.caps[n].extra)
	}
	for n := range v.rolling {
		v.rolling[n].encode(rec[offListRolling+n*capBytes:])
	}
}

func (v *budget) needsList() bool {
	for n := range v.set() {
		if v.caps[n].extra != 0 {
			return true
		}
	}
	return v.list != 0 || !v.only.IsAll()
}

func (t *budgetTable) load(slot uint32, v *budget) {
	if v.decode(t.table.Get(uint64(slot))); v.list != 0 {
		v.decodeList(t.lists.Get(uint64(v.list - 1)))
	}
}

// spentOfTotal returns what counts against the total cap of the budget at slot, without its holds.
func (t *budgetTable) spentOfTotal(slot uint32) int64 {
	var v budget
	v.decode(t.table.Get(uint64(slot)))
	for n, c := range v.set() {
		if c.calendar.period == PeriodTotal {
			return c.used - t.held[slot][n]
		}
	}
	return 0
}

// index makes the budget at slot known under its account and its codes.
func (t *budgetTable) index(slot uint32, v *budget) {
	if v.only.IsAll() {
		t.byAccount[v.account] = slot
		return
	}
	others := slices.DeleteFunc(t.forCodes[v.account], func(l capList) bool { return l.slot == slot })
	lists := append(others, capList{only: v.only, slot: slot})
	// Their order decides that of alerts, so it must be the same after a restart.
	slices.SortFunc(lists, func(a, b capList) int { return int(a.slot) - int(b.slot) })
	t.forCodes[v.account] = lists
}

func (s *State) commitBudgets(u *unit) {
	t := &s.budgets
	for _, d := range u.budgets {
		recoded := d.changed && d.needsList() && t.commitList(&d.budget, s.index)
		switch {
		case d.created:
			slot, rec := t.table.Append(s.index)
			d.encode(rec)
			t.table.End(slot, s.index)
			d.slot, t.held = uint32(slot), append(t.held[:slot], [MaxAllCaps]int64{})
		case d.changed:
			d.encode(t.table.Begin(uint64(d.slot)))
			t.table.End(uint64(d.slot), s.index)
		}
		if d.created || recoded {
			t.index(d.slot, &d.budget)
		}
		for n := range d.caps {
			t.held[d.slot][n] = d.caps[n].held
		}
	}
}

// commitList writes a budget's second record if it differs. It reports whether the codes do.
func (t *budgetTable) commitList(v *budget, index uint64) (recoded bool) {
	if v.list == 0 {
		slot, _ := t.lists.Append(index)
		t.lists.End(slot, index)
		v.list = uint32(slot) + 1
	}
	var rec [capListBytes]byte
	v.encodeList(rec[:])
	slot := uint64(v.list - 1)
	if stored := t.lists.Get(slot); !bytes.Equal(stored[8:], rec[8:]) {
		recoded = CodeSetAt(stored[8:]) != v.only
		copy(t.lists.Begin(slot)[8:], rec[8:])
		t.lists.End(slot, index)
	}
	return recoded
}

func (s *State) rebuildBudgets(pause *yielder) error {
	t := &s.budgets
	var v budget
	for slot := range t.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		if v.decode(t.table.Get(slot)); uint64(v.list) > t.lists.Len() {
			return stateError("budget %d continues in record %d, but there are only %d records", slot, v.list-1, t.lists.Len())
		}
		t.load(uint32(slot), &v)
		_, twice := t.byAccount[v.account]
		if !v.only.IsAll() {
			twice = slices.ContainsFunc(t.forCodes[v.account], func(l capList) bool { return l.only == v.only })
		}
		if twice || uint64(v.account) >= s.accounts.Len() {
			return stateError("budget %d belongs to account %d, which is not among the %d accounts or already has a budget for these codes",
				slot, v.account, s.accounts.Len())
		}
		for _, c := range v.set() {
			hasWindows := c.calendar == totalCalendar || s.zones.holds(&c.calendar)
			if !hasWindows || c.limit < 0 || c.used < 0 || c.extra < 0 {
				return stateError("budget %d has the cap %+v", slot, c)
			}
		}
		if err := checkCaps(new(v.rollingArray())); err != nil {
			return stateError("budget %d: %v", slot, err)
		}
		t.index(uint32(slot), &v)
	}
	return s.rebuildHeld(pause)
}

// rebuildHeld adds up what the open holds have in each calendar cap.
func (s *State) rebuildHeld(pause *yielder) error {
	t := &s.budgets
	t.held = make([][MaxAllCaps]int64, t.table.Len())
	if len(t.held) == 0 {
		return nil
	}
	for _, open := range s.holds.due.items {
		if err := pause.next(); err != nil {
			return err
		}
		h := decodeHold(s.holds.table.Get(uint64(open.slot)))
		for level, ok := h.maker(), true; ok; level, ok = s.families.parents[level] {
			if slot, has := t.byAccount[level]; has {
				t.addHeld(slot, &h)
			}
			for _, l := range t.forCodes[level] {
				if l.only.Covers(h.code) {
					t.addHeld(l.slot, &h)
				}
			}
		}
	}
	return nil
}

func (t *budgetTable) addHeld(slot uint32, h *hold) {
	var v budget
	v.decode(t.table.Get(uint64(slot)))
	for n, c := range v.set() {
		if c.counts(h.created, h.first) {
			t.held[slot][n] += h.remaining
		}
	}
}
