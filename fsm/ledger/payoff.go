package ledger

import "slices"

// If a grant has paid debt and its money goes back, that debt is owed again. The credit that paid
// it returns to the grant first, so the revocation takes it like any credit that is left.
//
// Spans never change, so debt from charges comes back at the end of the account's line. A dispute
// without a payment records that place, and a refund of the original charge is passed on to it.

// payoffs is what a grant's spans do not say of the debt that it has paid: undone is the part of
// the spans that it has got back, and other what it has paid of other debt.
type payoffs struct{ undone, other int64 }

func (v *payoffs) code(c *fieldCoder) { c.ints(&v.undone, &v.other) }

// spansPaidBy returns the stretches of its account's line that a grant has paid.
func (u *unit) spansPaidBy(g *grantDraft, d *debtDraft) (spans []span) {
	if !g.created {
		for _, slot := range u.state.debts.paidBy[g.slot+1] {
			spans = append(spans, u.state.debts.spanAt(slot))
		}
	}
	for _, v := range d.spans {
		if v.draft == g {
			spans = append(spans, v)
		}
	}
	return spans
}

// paidOfLine returns how much a grant still pays of its account's line, and how much of that is
// debt from chargebacks. What an earlier refund has brought back is not paid any more.
func (u *unit) paidOfLine(g *grantDraft, d *debtDraft) (paid, disputed int64) {
	for _, v := range u.spansPaidBy(g, d) {
		paid += v.to - v.from
		disputed += u.disputedBeyond(d, v.from) - u.disputedBeyond(d, v.to)
	}
	for _, v := range u.disputesNaming(g) {
		if v.sequence != 0 && v.payment == 0 && v.names(g) {
			disputed -= v.debt
		}
	}
	return paid - g.payoffs.undone, disputed
}

// paidDebt is the credit of a grant that has paid debt, and whose payment stands. disputed is the
// most of it that has paid debt from chargebacks.
type paidDebt struct {
	grant            *grantDraft
	credit, disputed int64
}

func (u *unit) debtPaidBy(g *grantDraft) paidDebt {
	p, charges := paidDebt{grant: g}, int64(0)
	if t := g.wallet.owner; u.hasOwed(t) {
		charges, p.disputed = u.paidOfLine(g, u.openDebt(t))
	}
	p.credit = max(0, min(charges+g.payoffs.other, g.spent)-g.unpaid())
	return p
}

// debtPaidByHeirs returns the debt that rollovers have paid with a payment's credit. That is only
// the credit which the refund does not find left, held or expired.
func (u *unit) debtPaidByHeirs(g *grantDraft) (list []paidDebt) {
	heirs, _ := u.rolloversOf(g)
	spent := u.creditInPool(g)
	for _, v := range heirs {
		spent -= max(v.left, v.paidCredit()-v.spent) + u.expiredCredit(v)
	}
	for _, v := range heirs {
		p := u.debtPaidBy(v)
		if p.credit = min(p.credit, spent, v.paidCredit()-v.left); p.credit > 0 {
			spent -= p.credit
			list = append(list, p)
		}
	}
	return list
}

// bringDebtBack precedes a refund of a grant. The money that stays keeps paying for the debt, as
// far as it reaches. It returns the debt that is owed again, or false if it has refused.
func (u *unit) bringDebtBack(r *request, g *grantDraft, refund int64) (back int64, ok bool) {
	t, paid := g.wallet.owner, []paidDebt{u.debtPaidBy(g)}
	if u.follows(rolloversBringDebtBack) {
		paid = append(paid, u.debtPaidByHeirs(g)...)
	}
	for _, p := range paid {
		back += p.credit
	}
	if stays, worth := u.returnable(g)-refund, g.worthOf(back); stays > 0 || refund == 0 {
		back = shareOf(back, max(0, min(refund, worth-stays)), worth)
	}
	plain, held := u.plainBalance(t)
	mv := movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger)}
	if back > 0 && !r.checkRange(mv, min(saturatingSub(t.posted, t.held), saturatingSub(plain, held)), back) {
		return 0, false
	}
	rest := back
	for _, p := range paid {
		p.credit = min(p.credit, rest)
		rest -= p.credit
		if !u.undoPayoff(r, p) {
			return 0, false
		}
	}
	return back, true
}

// undoPayoff brings a paid debt back, other debt first. It returns false if it has refused.
func (u *unit) undoPayoff(r *request, p paidDebt) bool {
	g := p.grant
	other := min(p.credit, g.payoffs.other)
	if other > 0 {
		v, e := u.undoPayment(g, other)
		v.left, e.Extension.OtherDebt = other, -other
		g.payoffs.other -= other
	}
	disputed := min(p.credit-other, p.disputed)
	return u.oweAgain(r, g, disputed, true) && u.oweAgain(r, g, p.credit-other-disputed, false)
}

// undoPayment moves credit that has paid debt from the plain balance back to its grant.
func (u *unit) undoPayment(g *grantDraft, amount int64) (*disputeDraft, *entryDraft) {
	u.priceAtFace(g)
	had := g.left + g.held
	g.spent, g.left = g.spent-amount, g.left+amount
	g.kept = true // the dispute names it
	v, e := u.addDispute(g.wallet.owner, 0, g), u.addDebtEntry(g.wallet.owner)
	v.sequence = 0
	e.addPart(g, -amount, false)
	if u.follows(creditReturnsAtItsValue) {
		e.revaluePart(g, g.price.worth(&g.grant, had+amount)-g.price.worth(&g.grant, had))
	}
	return v, e
}

// oweAgain puts debt that a grant has paid back on the line. It returns false if it has refused.
func (u *unit) oweAgain(r *request, g *grantDraft, amount int64, isDisputed bool) bool {
	if amount == 0 {
		return true
	}
	t := g.wallet.owner
	_, backing := u.cashBefore(t, 0)
	v, e := u.undoPayment(g, amount)
	ok := u.addDebt(r, e, t, amount, backing)
	v.from = t.debt.end - amount
	v.debt = amount
	v.sequence = e.sequence * uint64(bit(isDisputed))
	g.payoffs.undone += amount
	u.noteDisputed(e, t.debt)
	if ok && !isDisputed {
		u.leaveUnpaidBeyondOverdraft(t, amount)
	}
	return ok
}

// refundOwedAgain refunds up to an amount of the debt that a grant's refund has brought back, and
// returns how much that was.
func (u *unit) refundOwedAgain(f *refund, g *grantDraft, amount int64, isDisputed bool) (refunded int64) {
	for _, v := range slices.Backward(u.disputesNaming(g)) {
		if n := min(amount-refunded, v.debt); n > 0 && v.payment == 0 && v.names(g) && (v.sequence != 0) == isDisputed {
			v.debt -= n
			refunded += n
			u.refundDebt(f, u.openDebt(g.wallet.owner), v.from+v.debt, v.from+v.debt+n, isDisputed)
		}
	}
	return refunded
}
