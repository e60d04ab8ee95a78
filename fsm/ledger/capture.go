package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// evaluateCapture moves the held amount, or a part of it, out of the account.
func (u *unit) evaluateCapture(r *request) {
	h, from := u.openToSettle(r)
	if h == nil {
		return
	}
	op, payer := r.op, from.payer()
	r.code = cmp.Or(op.Code, h.code)
	mv := movement{from: from, side: SideDebit, grants: len(op.Credit) == 0 || op.GetTerms().SpendGrants}
	if len(op.Credit) == 0 {
		mv.charge = r.code
		mv.to = u.debitsAccount(payer.ledger)
		r.sides[SideCredit] = mv.to
	} else if mv.to = u.openNamed(r, SideCredit); mv.to == nil {
		return
	}
	amount, excess := cmp.Or(op.Amount, h.remaining), int64(0)
	if op.GetTerms().Overrun && amount > h.remaining {
		excess = amount - h.remaining
		amount = h.remaining
	}
	if e := u.capture(r, h, mv, amount); e != nil && excess > 0 {
		u.postExcess(r, e, mv, excess)
	}
}

// capture moves an amount of a hold and returns its entry, or refuses and returns nil.
func (u *unit) capture(r *request, h *holdDraft, mv movement, amount int64) *entryDraft {
	op, from := r.op, mv.from
	payer := from.payer()
	if !r.checkPayee(mv) || !u.checkMovement(r, mv) || !u.checkCapture(r, mv, h, amount) || !u.recount(r, from, &h.hold, amount) {
		return nil
	}

	h.remaining -= amount
	h.captured += amount
	payer.held -= amount
	released := int64(0)
	if !h.parts || op.Last || h.remaining == 0 {
		released = u.endHold(h, HoldCaptured, from)
	}
	e := u.post(r, EntryHoldCaptured, mv, amount)
	e.describeHold(h, released)
	e.linkLevels(from)
	u.noteCode(e, r, from)
	u.noteCounted(e, from, &h.hold)
	fromPlain := u.capturePins(e, h, payer)
	if h.state != HoldOpen {
		u.releasePins(e, h, payer)
	}
	if !u.owe(r, e, mv, fromPlain) {
		return nil
	}
	r.tellAmount(amount)
	return e
}

// checkCapture checks an amount against the hold. The money is held, so the payer's floor and caps
// do not matter.
func (u *unit) checkCapture(r *request, mv movement, h *holdDraft, amount int64) bool {
	payer := mv.from.payer()
	switch {
	case amount > h.remaining:
		r.refuseAmount(CodeExceedsHold, SideNone, amount, h.remaining)
	case mv.charge != h.code && slices.ContainsFunc(u.openPins(h, payer), func(p pin) bool { return p.grant.restricted }):
		r.refuse(CodeRestrictedCredit, SideNone)
	case !mv.grants && len(u.openPins(h, payer)) > 0:
		r.refuse(CodeSpendsGrants, SideNone)
	default:
		return r.checkCeiling(mv.to, amount) && r.checkRange(mv, payer.posted, amount)
	}
	return false
}
