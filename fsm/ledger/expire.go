package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// expiresPerCall limits how many holds one call expires; the next call continues. Every operation
// treats a hold as expired from its expiry time on, but its amount becomes available only when its
// turn comes.
const expiresPerCall = 1000

// expire ends holds whose time has come, earliest first, before the call's operations.
func (s *State) expire(out *Output) {
	for range expiresPerCall {
		k, ok := s.holds.due.first()
		if !ok || k.key > s.meta.logTime {
			return
		}
		payer := decodeHold(s.holds.table.Get(uint64(k.slot))).account
		s.task.due = payer + 1
		if s.catchUpIfDue(payer, out) {
			continue // that may have expired the hold
		}
		u := s.newUnit()
		others := u.expiringWith(k, payer)
		u.endExpiredHold(k.slot)
		for _, other := range others {
			u.endExpiredHold(other.slot)
		}
		u.settle()
		s.commit(u, out)
	}
}

// expiringWith returns the other holds that must end in one unit with the first of the heap. If
// their payer owes for charges, all that one instant frees pays together. Otherwise the order of
// the holds would decide which money pays.
func (u *unit) expiringWith(first heapItem, payer uint32) []heapItem {
	if !u.state.holds.due.firstIsTied() || u.state.storedAccount(payer).flags&flagDebt == 0 {
		return nil
	}
	return u.state.expiredHolds(u.open(payer), saturatingAdd(first.key, 1))[1:]
}

// endExpiredHold ends the hold at slot. No operation asked for that, so the entry carries the id of
// the operation that created the hold.
func (u *unit) endExpiredHold(slot uint32) {
	h := u.loadHold(slot)
	from := u.levelsOf(u.open(h.maker()))
	released := u.endHold(h, HoldExpired, from)
	u.acceptHold(u.automatic(h.id), EntryHoldExpired, from, h, released)
}

// NextDue returns the next log time, in Unix nanoseconds, at which something is due without an
// operation: a hold expires, a grant ends, an allowance renews, or an account may get a top-up. It
// returns false if nothing is. Whatever is already due happens in the next call of Apply.
func (s *State) NextDue() (at int64, ok bool) {
	for _, h := range []*slotHeap{&s.holds.due, &s.policies.looks.slotHeap, &s.wallets.due.slotHeap} {
		if k, has := h.first(); has && (!ok || k.key < at) {
			at, ok = k.key, true
		}
	}
	return at, ok
}
