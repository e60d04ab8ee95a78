package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// expiresPerCall limits how many holds one call expires; the next call continues. Every operation
// treats a hold as expired from its expiry time on. Before cluster version 11, the hold's amount
// becomes available only when its turn comes.
const expiresPerCall = 1000

// expire ends holds whose time has come, earliest first, before the call's operations.
func (s *State) expire(out *Output) {
	for n := 0; n < expiresPerCall && s.hasExpiredHolds() && s.room(workWithHolds) > 0; n++ {
		k, _ := s.holds.due.first()
		payer := decodeHold(s.holds.table.Get(uint64(k.slot))).account
		if s.isDue(payer) {
			s.catchUp(payer, s.room(workWithHolds), out) // that may expire the hold
		} else {
			s.expireHold(k, payer, s.room(workWithHolds), out)
		}
	}
}

// expireHold ends the first hold of a payer that is not due. If the payer owes for charges, all
// that one instant frees pays together. Otherwise the order of the holds would decide which money
// pays.
func (s *State) expireHold(first heapItem, payer uint32, room int, out *Output) {
	s.task.due = payer + 1
	u := s.newUnit()
	if s.storedAccount(payer).flags&flagDebt == 0 {
		u.endExpiredHold(first.slot)
	} else {
		u.expireTogether(payer, first.key, room)
	}
	u.settle()
	s.commitDue(u, out)
}

// expireTogether ends a payer's holds that expire at an instant. If they need more than room, the
// payer becomes due, and passTime ends the others before anything pays. A payer without grants has
// only one kind of money, so it may pay in parts.
func (u *unit) expireTogether(payer uint32, at int64, room int) {
	holds := u.state.holds.queueOf(payer)
	for holds.nextExpiry() == at && u.work() < room {
		u.endExpiredHold(holds.take())
	}
	if holds.nextExpiry() > at {
		return
	}
	if d := u.walletOf(u.open(payer)); d != nil {
		u.pause(d, u.now())
		d.backlog.hasWarned = true
	}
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
