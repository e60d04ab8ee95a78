package ledger

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm/format"
)

// evaluateCharge books a cost in full, or as much of it as a stated debt limit allows. It captures
// an open hold, and overruns for the rest. job.go keeps a job from being charged twice.
func (u *unit) evaluateCharge(r *request) {
	spender := u.openNamed(r, format.SideDebit)
	if spender == nil {
		return
	}
	r.sides[format.SideNone] = spender
	h, code := u.holdToCharge(r, spender)
	mv := movement{from: u.levelsOf(spender), to: u.debitsAccount(spender.ledger), side: format.SideDebit, grants: true, charge: r.code}
	switch {
	case code != format.CodeNone:
		r.refuse(code, format.SideNone)
	case u.state.hasExpiredHold(mv.from.payer().slot):
		// Their money is about to come back, and can pay. The leader proposes the charge again.
		r.refuse(format.CodeNotSearched, format.SideNone)
	case h == nil, r.op.Amount > 0 && r.op.GetFacts().Uncharged == r.op.Amount:
		u.chargeAccount(r, mv)
	case r.op.Amount == 0:
		u.evaluateVoid(r)
		r.res.Amount = 0
	default:
		u.chargeHold(r, h, mv)
	}
}

// holdToCharge returns a charge's hold if that is open, or the code with which the hold refuses. A
// charge without a code gets that of its hold, even if the hold has ended.
func (u *unit) holdToCharge(r *request, spender *accountDraft) (*holdDraft, format.Code) {
	op := r.op
	if len(op.Hold) == 0 {
		return nil, format.CodeNone
	}
	h := u.openHold(op.Hold)
	switch end := op.HoldEnd; {
	case h != nil:
	case end != nil && end.Kind != 0:
		facts := op.GetFacts()
		h = &holdDraft{account: end.Maker, state: endStates[end.Kind], parts: facts.HoldInParts, code: facts.HoldCode}
	case end == nil && u.state.mayHaveFreed(op.Hold):
		return nil, format.CodeNotSearched
	default:
		return nil, format.CodeNone
	}
	r.code = cmp.Or(r.code, h.code)
	r.chargesHold = true
	switch {
	case h.maker() != spender.slot:
		return nil, format.CodeHoldMismatch
	case h.parts:
		return nil, format.CodeHoldInParts
	case h.state == HoldCaptured:
		return nil, format.CodeHoldCaptured
	case u.state.endOf(&h.hold) != format.CodeNone:
		return nil, format.CodeNone
	case h.reserved && (op.ByCharger() || !u.follows(chargesTakeReservedHolds)):
		return nil, format.CodeHoldReserved
	}
	return h, format.CodeNone
}

func (u *unit) chargeHold(r *request, h *holdDraft, mv movement) {
	held := min(h.remaining, r.op.Amount-r.op.GetFacts().Uncharged)
	e := u.capture(r, h, mv, held)
	if e == nil {
		return
	}
	if excess := u.coveredPart(r.op, e.Amount, mv); excess > 0 {
		u.postExcess(r, e, mv, excess)
	}
	e.noteUncharged(r)
}

// chargeAccount books a charge that has no open hold. If nothing is covered, its entry has an
// amount of 0.
func (u *unit) chargeAccount(r *request, mv movement) {
	if !u.checkConditions(r, mv.subject(), mv.side) || r.op.Amount > 0 && !u.checkOpen(r, mv) {
		return
	}
	if len(r.op.Hold) > 0 {
		r.op = new(*r.op)
		r.op.Code = r.code
		if len(r.op.Reference) == 0 && !u.follows(holdsAreNoReference) {
			r.op.Reference = r.op.Hold
		}
	}
	var e *entryDraft
	if amount := u.coveredPart(r.op, 0, mv); amount == 0 {
		e = u.post(r, format.EntryDebit, mv, 0)
		e.linkLevels(mv.from)
		e.extend().Overrun = true
	} else {
		e = u.move(r, format.EntryDebit, mv, amount)
	}
	if e == nil {
		return
	}
	e.extend().ForHold = len(r.op.Hold) > 0
	if u.follows(holdsAreNoReference) {
		e.Extension.ChargedHold = string(r.op.Hold)
	}
	r.tellAmount(e.Amount)
	e.noteUncharged(r)
}

// coveredPart returns how much a charge overruns after it has captured an amount.
func (u *unit) coveredPart(op *format.Operation, captured int64, mv movement) int64 {
	rest := op.Amount - captured
	if facts := op.GetFacts(); facts.HasUncharged || rest == 0 {
		return rest - facts.Uncharged
	}
	return max(0, min(rest, u.overrunFunds(op, mv)))
}

func (e *entryDraft) noteUncharged(r *request) {
	if uncharged := r.op.Amount - r.res.Amount; uncharged > 0 {
		e.extend().Uncharged = uncharged
	}
}

// chargesNothing reports whether the unit is a charge of 0 that has no hold to void. It needs no
// entry. In a group it keeps its entry, because history answers for a group only as a whole.
func (u *unit) chargesNothing(ops []format.Operation) bool {
	return len(ops) == 1 && ops[0].Kind == format.KindCharge && ops[0].Amount == 0 && u.entries[0].Kind == format.EntryDebit
}

// tellUncharged completes the answers to charges. A stored answer has only what was booked.
func tellUncharged(ops []format.Operation, results []format.Result) {
	for i := range ops {
		if ops[i].Kind == format.KindCharge && results[i].Code == format.CodeApplied {
			results[i].Uncharged = ops[i].Amount - results[i].Amount
		}
	}
}
