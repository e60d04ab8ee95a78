package ledger

import "slices"

import . "github.com/ballastdb/ballast/fsm/format"

// This file decides where the money of a debit or a hold comes from: first from the account's
// grants in their order (compareGrants), then from the plain balance, then from the overdraft.

// funds returns how much an account can pay without its restricted credit. grants says whether its
// other grants may pay.
func (u *unit) funds(t *accountDraft, grants bool) int64 {
	d := u.walletOf(t)
	if d == nil {
		return t.available()
	}
	a := *t.general()
	if !grants {
		left, _ := d.totals()
		a.posted -= left - t.restricted().left
	}
	return a.available()
}

// fundsFor returns how much the payer has for a movement.
func (u *unit) fundsFor(mv movement) int64 {
	payer := mv.from.payer()
	return payer.withRestricted(u.funds(payer, mv.grants), mv.charge)
}

// checkFunds refuses an amount above what the payer has for it.
func (u *unit) checkFunds(r *request, mv movement, amount int64) bool {
	funds := u.fundsFor(mv)
	if amount <= funds {
		return true
	}
	if r.op.Overruns() {
		if funds = u.overrunFunds(r.op, mv); amount <= funds {
			return u.checkDebtShare(r, mv, amount)
		}
	}
	r.refuseAmount(CodeInsufficientFunds, SideDebit, amount, funds)
	r.res.Level = uint8(len(mv.from) - 1)
	if mv.grants && u.follows(refusalsNameTheNextAllowance) {
		r.res.CapTerms.RoomAt = u.nextAllowance(mv.from.payer(), mv.charge)
	}
	return false
}

// draw takes an entry's amount from the payer's grants, as far as they reach and may pay. It
// returns the rest, which comes from the plain balance.
func (u *unit) draw(e *entryDraft, mv movement) (fromPlain int64) {
	amount, d := e.Amount, u.walletOf(mv.from.payer())
	if d == nil || !mv.grants {
		return amount
	}
	for _, g := range d.grants {
		if n := min(amount, g.left); n > 0 && g.paysFor(mv.charge) {
			g.left -= n
			g.spent += n
			amount -= n
			e.addPart(g, n, false)
		}
	}
	return amount
}

// addPart records a grant's share in the entry.
func (e *entryDraft) addPart(g *grantDraft, amount int64, released bool) {
	g.last = e.sequence
	x := e.extend()
	x.Parts = append(x.Parts, Part{
		Grant: g.id, First: g.first, Free: g.free, Restricted: g.restricted, Released: released,
		Amount: amount, Left: g.left, Held: g.held, Waiting: g.waiting,
	})
	if g.priced {
		e.lastPart().Value = g.revalue()
	}
	e.noteRestricted(g.wallet.owner)
}

// lastPart returns the part that addPart has added last.
func (e *entryDraft) lastPart() *Part { return &e.Extension.Parts[len(e.Extension.Parts)-1] }

// maxParts returns how many grants an entry may name.
func (u *unit) maxParts() int {
	if !u.follows(entriesHaveRoomForAllowances) {
		return MaxActiveGrants + 8
	}
	return MaxParts
}

// isFullOfParts reports whether the entry cannot name another grant.
func (e *entryDraft) isFullOfParts() bool { return len(e.extend().Parts) == MaxParts }

// pin is a part of a grant that a hold has set aside. It stays the hold's, even if the grant ends.
// What a hold has beyond its pins comes from the plain balance.
type pin struct {
	grant  *grantDraft
	amount int64
}

// pinGrants sets grants aside for the hold that an entry makes.
func (u *unit) pinGrants(e *entryDraft, h *holdDraft, payer *accountDraft) {
	d := u.walletOf(payer)
	if d == nil {
		return
	}
	amount, from := h.amount, len(u.pins)
	for _, g := range d.grants {
		if n := min(amount, g.left); n > 0 && g.paysFor(h.code) {
			g.left -= n
			g.held += n
			amount -= n
			u.pins = append(u.pins, pin{g, n})
			e.addPart(g, n, false)
		}
	}
	h.pins = u.pins[from:]
	h.pinsOpen = true
}

// openPins returns a hold's pins, in the order in which they were drawn.
func (u *unit) openPins(h *holdDraft, payer *accountDraft) []pin {
	if h.pinsOpen || h.firstPin == 0 {
		return h.pins
	}
	d, from := u.openWallet(payer), len(u.pins)
	u.state.eachPin(h.firstPin, func(_, grant uint32, amount int64) {
		u.pins = append(u.pins, pin{u.openGrantAt(d, grant), amount})
	})
	h.pins = u.pins[from:]
	h.pinsOpen = true
	return h.pins
}

// capturePins pays an entry's amount from the hold's pins, first ones first. It returns the rest,
// which comes from the plain balance.
func (u *unit) capturePins(e *entryDraft, h *holdDraft, payer *accountDraft) (fromPlain int64) {
	amount := e.Amount
	for pins := u.openPins(h, payer); len(pins) > 0 && amount > 0; pins = h.pins {
		p := &pins[0]
		n := min(amount, p.amount)
		p.grant.held -= n
		p.grant.spent += n
		p.amount -= n
		amount -= n
		e.addPart(p.grant, n, false)
		if p.grant.returns.end != 0 && u.hasGoneBack(p.grant) { // its period may now have an excess
			u.returnedTo = p.grant.wallet
		}
		if p.amount == 0 {
			h.pins = pins[1:]
		}
	}
	return amount
}

// releasePins gives the pins of a hold that an entry ends back to their grants. If a grant has
// ended, settle takes them from there.
func (u *unit) releasePins(e *entryDraft, h *holdDraft, payer *accountDraft) {
	for _, p := range u.openPins(h, payer) {
		p.grant.held -= p.amount
		p.grant.left += p.amount
		e.addPart(p.grant, p.amount, true)
		u.returnedTo = p.grant.wallet
	}
	h.pins = nil
}

// The pins of a hold are a chain of records: index 8 | amount 8, 0: the record is free | slot of
// the grant 4 | slot + 1 of the next pin 4.
const (
	offPinAmount = 8
	offPinGrant  = 16
	offPinNext   = 20
)

// eachPin passes the pins of a chain to do. first is the slot + 1 of the first.
func (s *State) eachPin(first uint32, do func(slot, grant uint32, amount int64)) {
	for next := first; next != 0; {
		slot, rec := next-1, s.pins.table.Get(uint64(next-1))
		next = le.Uint32(rec[offPinNext:])
		do(slot, le.Uint32(rec[offPinGrant:]), i64(rec[offPinAmount:]))
	}
}

// commitPins replaces a hold's chain of pins. The grants must have their slots.
func (s *State) commitPins(h *holdDraft) {
	s.eachPin(h.firstPin, func(slot, _ uint32, _ int64) { s.pins.release(slot, s.index) })
	h.firstPin = 0
	for _, v := range slices.Backward(h.pins) {
		slot, rec := s.pins.next(s.index)
		putI64(rec[offPinAmount:], v.amount)
		le.PutUint32(rec[offPinGrant:], v.grant.slot)
		le.PutUint32(rec[offPinNext:], h.firstPin)
		s.pins.table.End(uint64(slot), s.index)
		h.firstPin = slot + 1
	}
}

func (s *State) rebuildPins(pause *yielder) error {
	n := s.pins.table.Len()
	for slot := range n {
		if err := pause.next(); err != nil {
			return err
		}
		switch rec := s.pins.table.Get(slot); {
		case i64(rec[offPinAmount:]) == 0:
			s.pins.free.push(heapItem{key: int64(slot), slot: uint32(slot)})
		case uint64(le.Uint32(rec[offPinGrant:])) >= s.grants.table.Len() || uint64(le.Uint32(rec[offPinNext:])) > n:
			return stateError("pin %d names a grant or a next pin that does not exist", slot)
		}
	}
	return nil
}
