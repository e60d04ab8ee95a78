package ledger

import (
	"bytes"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// holdTable is the table of holds with its derived indexes. These are built so that a reloaded
// state expires holds in the same order as one that kept running.
type holdTable struct {
	namedTable

	due    slotHeap // open holds by expiry
	places []holdPlace
	// lists and ownHeaps have the open holds of each account, by its slot: see holdexpiry.go.
	lists    map[uint32]holdList
	ownHeaps map[uint32]*slotHeap
	levels   levelHolds
	byAge    bool // the state follows holdsExpireByAge
}

// holdList has the slot + 1 of an account's newest open hold, and the number of its open holds.
type holdList struct{ newest, count uint32 }

// holdPlace is an open hold's place in the heap of all holds, in its account's heap and in its
// account's list. Places count from 1; 0: none.
type holdPlace struct {
	due, own     uint32
	older, newer uint32
}

func (b *holdTable) forgetDerived(families *familyTable) {
	b.levels.forgetDerived(families)
	b.namedTable.forgetDerived()
	b.byAge = false
	b.lasts = isLongHold
	b.lists, b.ownHeaps = map[uint32]holdList{}, map[uint32]*slotHeap{}
	b.due, b.places = slotHeap{}, nil
	b.due.moved = func(slot uint32, at int) { b.places[slot].due = uint32(at + 1) }
}

// opened adds an open hold, the newest of its account, to the derived indexes.
func (b *holdTable) opened(slot uint32, h *hold) {
	for uint64(len(b.places)) < b.table.Len() {
		b.places = append(b.places, holdPlace{})
	}
	list := b.lists[h.account]
	b.places[slot] = holdPlace{older: list.newest}
	if list.newest != 0 {
		b.places[list.newest-1].newer = slot + 1
	}
	b.lists[h.account] = holdList{newest: slot + 1, count: list.count + 1}
	b.due.push(b.dueItem(slot, h))
	b.addToOwnHeap(h.account, slot)
	if h.spender != 0 {
		b.levels.opened(slot+1, h.maker())
	}
}

// dueItem returns an open hold's item in the heap. The low half of its first sequence number fits
// into the item's padding. Where that half wraps around, a younger hold comes first.
func (b *holdTable) dueItem(slot uint32, h *hold) heapItem {
	item := heapItem{key: h.expires, slot: slot}
	if b.byAge {
		item.rank = uint32(h.first)
	}
	return item
}

// rankByAge reorders the open holds when holdsExpireByAge comes into force.
func (b *holdTable) rankByAge() {
	b.byAge = true
	for _, k := range slices.Clone(b.due.items) {
		b.moved(k.slot, new(decodeHold(b.table.Get(uint64(k.slot)))))
	}
}

// moved updates the heaps after an open hold's expiry has changed.
func (b *holdTable) moved(slot uint32, h *hold) {
	b.due.fix(int(b.places[slot].due-1), b.dueItem(slot, h))
	if at := b.places[slot].own; at != 0 {
		b.ownHeaps[h.account].fix(int(at-1), b.dueItem(slot, h))
	}
}

// closed removes an ended hold from the indexes of open holds.
func (b *holdTable) closed(slot uint32, h *hold) {
	if h.spender != 0 {
		b.levels.closed(slot+1, h.maker())
	}
	p, list := b.places[slot], b.lists[h.account]
	b.due.remove(int(p.due - 1))
	if p.own != 0 {
		b.ownHeaps[h.account].remove(int(p.own - 1))
	}
	if p.older != 0 {
		b.places[p.older-1].newer = p.newer
	}
	if p.newer != 0 {
		b.places[p.newer-1].older = p.older
	} else {
		list.newest = p.older
	}
	if list.count--; list.count > 0 {
		b.lists[h.account] = list
	} else {
		delete(b.lists, h.account)
		delete(b.ownHeaps, h.account)
	}
	b.places[slot] = holdPlace{}
	b.noteEnded(slot)
}

// rebuild derives the indexes from the records.
func (b *holdTable) rebuild(accounts, pins uint64, pause *yielder) error {
	used := map[uint32]bool{}
	open, err := b.recordTable.rebuild(pause, func(slot uint32, rec []byte) error {
		h := decodeHold(rec)
		if err := b.checkID(slot, rec, used); err != nil {
			return err
		}
		if uint64(h.account) >= accounts || uint64(h.spender) > accounts || uint64(h.firstPin) > pins {
			return stateError("hold %d has a reference that is out of range: account %d of %d, spender %d, pin %d of %d",
				slot, h.account, accounts, h.spender, h.firstPin, pins)
		}
		if problem := h.problem(); problem != "" {
			return stateError("hold %q: %s", b.idOf(rec), problem)
		}
		return nil
	})
	for _, slot := range open {
		h := decodeHold(b.table.Get(uint64(slot)))
		b.opened(slot, &h)
	}
	if err != nil {
		return err
	}
	return b.rebuildRests(used)
}

// commitHolds writes back the holds that the unit changed and updates the derived indexes.
func (s *State) commitHolds(u *unit) {
	b, firstEnded := &s.holds, s.holds.countEnded()
	for _, d := range u.holds {
		if d.pinsOpen {
			s.commitPins(d)
		}
		if d.created {
			s.commitNewHold(d)
			continue
		}
		if d.hold == d.before {
			continue
		}
		d.encode(b.table.Begin(uint64(d.slot)))
		b.table.End(uint64(d.slot), s.index)
		switch {
		case d.state != HoldOpen:
			b.closed(d.slot, &d.hold)
		case d.expires != d.before.expires:
			b.moved(d.slot, &d.hold)
		}
	}
	b.sortEnded(firstEnded)
}

func (s *State) commitNewHold(d *holdDraft) {
	b := &s.holds
	slot, rec := b.next(s.index)
	d.encode(rec)
	b.putID(rec, d.id, s.index)
	b.made(slot, rec, s.index)
	b.opened(slot, &d.hold)
	if d.state != HoldOpen { // ended by the unit that created it
		b.closed(slot, &d.hold)
	}
}

// findHold finds a hold by its exact id. If there is none and history lookup is enabled, it also
// accepts a UUID in any letter case.
func (s *State) findHold(id []byte) (slot uint32, ok bool) {
	if slot, ok = s.holds.find(id, s.holdHorizon); ok || !s.HistoryLookupEnabled() {
		return slot, ok
	}
	return s.holds.findAs(id, s.holdHorizon, SameOperationID)
}

// sameHold compares hold ids by the rules of findHold.
func (s *State) sameHold(a, b []byte) bool {
	return bytes.Equal(a, b) || s.HistoryLookupEnabled() && SameOperationID(a, b)
}
