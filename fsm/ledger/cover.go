package ledger

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A grant that buys a period again *covers* what was spent of the payments that went back: it has
// that much less credit, and that share of its price is earned. This file keeps that true when more
// is spent of those payments, or less.

// cover returns the spent credit that a sale buys again. That of a paid plan takes over what was
// covered at no price.
func (p *period) cover(isPaid bool) int64 {
	for _, g := range p.grants {
		g.returns.isCovered = g.returns.isCovered || !slices.Contains(p.standing, g)
		if isPaid && (!g.hasPrice() || g.price.amount == 0) {
			g.returns.covered = 0
		}
	}
	return p.uncovered()
}

// coverLateUse follows a capture from a payment that has gone back. The grant that has bought the
// period again is about to lose that much credit, and pays for the captured credit instead.
func (p *period) coverLateUse() {
	if g := p.grants[len(p.grants)-1]; !g.hasPrice() || !p.plan.unpriced {
		g.returns.covered += min(p.cover(false), p.had()-p.credit.whole, g.takeable())
	}
}

// regainCovered passes covered credit that is not spent any more to the grants that cover it. The
// share whose money is charged back waits until that is reversed.
func (p *period) regainCovered() {
	var unspent int64
	for _, g := range p.grants {
		switch {
		case slices.Contains(p.standing, g):
			unspent += g.returns.covered
		case g.returns.isCovered:
			unspent -= max(0, g.spent-g.unpaid())
			if g.wasRevoked && g.left > 0 {
				p.u.revokeLate(g)
			}
		}
	}
	for _, g := range slices.Backward(p.standing) {
		credit := max(0, min(unspent, g.returns.covered))
		unspent -= credit
		p.u.regain(g, p.u.undisputed(g, credit))
	}
}

// undisputed returns some credit that a grant covers, less the share whose money is charged back.
func (u *unit) undisputed(g *grantDraft, credit int64) int64 {
	if disputed := u.chargedBack(g.wallet.owner, g.first).money; disputed > 0 {
		credit -= shareOf(credit+g.returns.regained, disputed, disputed+u.restOfPrice(g))
	}
	return max(0, credit)
}

// regain gives a grant credit that it has covered, as far as the account has room. Its price and
// its rate stay.
func (u *unit) regain(g *grantDraft, credit int64) {
	d := g.wallet
	mv := u.fromCredits(d.owner)
	credit = min(credit, mv.rangeRoom(), d.owner.ceilingRoom(), never-g.amount)
	_, open := d.activeGrants(cmp.Or(u.due, u.now()))
	if credit <= 0 || !g.active() && open >= format.MaxActiveGrants {
		return
	}
	if !slices.Contains(d.grants, g) { // passTime keeps only active ones
		d.grants = append(d.grants, g)
		d.sort()
	}
	e := u.post(u.automatic(derivedID("added", g.id, int64(u.newestSequence()))), format.EntryAllowanceGranted, mv, credit)
	g.amount += credit
	g.left += credit
	g.returns.covered -= credit
	g.returns.regained += credit
	e.describeGrant(g)
	e.grant.Price = 0
	u.collectUnpaid(d)
	u.payDebt(d.owner)
}
