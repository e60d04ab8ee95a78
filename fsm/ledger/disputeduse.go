package ledger

import "slices"

// While a payment is charged back, what was spent of it is debt, and its period's bill does not
// count it as used. If the dispute is won, that credit is used again, and a downgrade meanwhile may
// have made it an excess. Its rate then depends on the totals under which it was spent. So the
// period keeps a second bill, which follows the changes of plan as if there were no dispute.

// disputedUse returns the spent credit that the period does not count, because it became debt.
func (p *period) disputedUse() (credit int64) {
	for _, g := range p.grants {
		if !slices.Contains(p.standing, g) {
			credit += g.unpaid()
		}
	}
	return credit
}

// paidForDisputes returns the credit that counts as used only because it has paid the debt of a
// chargeback.
func (p *period) paidForDisputes() (credit int64) {
	for _, g := range p.standing {
		paid := p.u.debtPaidBy(g)
		credit += max(0, min(paid.credit, paid.disputed))
	}
	return credit
}

// keepUndisputedBill precedes each change of the bill's uses.
func (p *period) keepUndisputedBill() {
	hasLostTotals := func(g *grantDraft) bool { return g.unpaidDays != unpaidDays{} } // before the version was raised
	switch disputed := p.disputedUse(); {
	case !p.u.follows(wonUseKeepsItsRate):
	case disputed == 0:
		p.undisputed = nil
	case p.undisputed == nil && !slices.ContainsFunc(p.grants, hasLostTotals):
		p.undisputed = new(*p.bill)
		p.undisputed.uses = slices.Clone(p.uses)
		p.undisputed.setUse(p.used() + disputed - p.paidForDisputes())
	}
}

// noteWonUse follows the reversal of a chargeback of the standing grant at an index. What was spent
// of that payment counts as used again, under the totals that the period had paid for, and not
// under those of a later downgrade.
func (p *period) noteWonUse(at int) {
	won := p.standing[at]
	if won.wasRevoked && won.left > 0 { // that credit would count as used
		p.u.revokeLate(won)
	}
	if p.undisputed != nil {
		p.uses = slices.Clone(p.undisputed.uses)
	}
	used, credit, bought := p.used(), p.had(), p.standing
	if used <= p.lastUse() || credit <= p.credit.whole {
		return
	}
	if p.u.follows(wonUseKeepsItsRate) { // later grants may be those of the downgrade
		for len(bought) > at+1 && credit-bought[len(bought)-1].granted() >= used {
			credit -= bought[len(bought)-1].granted()
			bought = bought[:len(bought)-1]
		}
	}
	p.addUse(use{used, credit, money{paidFor(bought, won.currency()), won.currency()}})
}

// granted returns the grant's credit, less what changes of plan have taken back.
func (g *grantDraft) granted() int64 { return g.amount - g.returns.taken }
