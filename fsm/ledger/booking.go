package ledger

import (
	"math"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file books the difference between a period's bill and what its grants have had. Money lies
// on grants that have credit, wherever that is possible, because it is earned as they are spent.

// maxSupplements is how many grants changes of plan add to a period, and keep open in an account.
// Further changes add to the newest grant.
const maxSupplements = 16

// supplements returns how many open grants changes of plan have added to their periods' first.
func (d *walletDraft) supplements(now int64) (n int) {
	counts := func(g *grantDraft) bool { return g.origin == format.OriginAllowance && g.active() && g.expires > now }
	for i, g := range d.grants {
		isSibling := func(other *grantDraft) bool {
			return counts(other) && other.allowance == g.allowance && other.expires == g.expires
		}
		n += int(bit(counts(g) && slices.ContainsFunc(d.grants[:i], isSibling)))
	}
	return n
}

func (p *period) coins(m money) int64 { return p.u.wholeCoins(p.wallet.owner, m) }

// due returns what is still to charge in a currency. It is negative for a refund.
func (p *period) due(currency string) int64 {
	if p.plan.unpriced {
		return 0
	}
	return p.coins(money{p.price(currency), currency}) - p.coins(money{paidFor(p.standing, currency), currency})
}

// book books the whole difference.
func (c *planChange) book() {
	currency := c.next.price.currency
	emptied := c.takeBack(c.had() - c.credit.whole)
	needsCarrier := c.due(currency) > 0 || paidFor(emptied, currency) > 0
	if c.next.price.amount > 0 && needsCarrier && c.had() >= c.credit.whole && c.carrier(currency) == nil {
		// The credit that stays is free, or in another currency. The new plan's share replaces it.
		emptied = append(emptied, c.takeBack(shareOf(c.next.amount, c.end-c.since, c.end-c.start))...)
	}
	price := c.next.price
	if price.amount > 0 {
		price.amount = c.toCharge(currency)
	}
	if c.sell(max(0, c.credit.whole-c.had()), price) {
		for _, other := range c.currencies() { // what earlier plans still cost
			c.charge(money{c.toCharge(other), other})
		}
	}
	c.movePrices(emptied)
	if c.next.unpriced {
		c.costAsBooked(c.standing)
	}
	c.keepBill()
}

// currencies returns those in which the period may cost something. Some may come twice.
func (b *bill) currencies() (list []string) {
	for _, v := range b.costs {
		list = append(list, v.currency)
	}
	for _, v := range b.uses {
		list = append(list, v.cost.currency)
	}
	return list
}

// takeBack takes up to an amount of credit, and returns the money that the period has cost too
// much, both from the newest grants first. Its result has the grants that it left without credit.
func (p *period) takeBack(credit int64) (emptied []*grantDraft) {
	for _, g := range slices.Backward(p.standing) {
		n := max(0, min(credit, g.takeable()))
		credit -= n
		switch {
		case g.hasPrice() && !g.returns.refunded && !p.plan.unpriced:
			rest := p.coins(money{p.u.restOfPrice(g), g.currency()})
			if refund := p.withoutRounding(g, n, max(0, min(-p.due(g.currency()), rest))); n > 0 || refund > 0 {
				p.returnMoney(g, n, refund)
			}
		case n > 0:
			e := p.u.revokeAutomatically(g, n)
			p.u.describeRevoked(e, g)
			g.returns.money += e.returned()
		}
		g.returns.taken += n
		if n > 0 && g.revoked == g.amount {
			emptied = append(emptied, g)
		}
	}
	return emptied
}

// withoutRounding returns the refund for some credit of a grant, under a plan that costs nothing.
// The period's price and the grant's value are both rounded down, so the bill can return up to two
// coins more than the grant loses of its value. These coins were earned, and stay. After the refund
// of a charge they go back, so that the size of such refunds does not matter.
func (p *period) withoutRounding(g *grantDraft, credit, refund int64) int64 {
	if p.plan.price.amount != 0 || len(p.u.reversals) > 0 || !p.u.follows(roundingStaysEarned) {
		return refund
	}
	coin := p.u.coinOf(p.wallet.owner, g.currency())
	if credit == 0 && refund <= 2*coin && p.used() > 0 { // an earlier change may have left these coins
		return 0
	}
	left := max(0, g.left+g.held-g.unpaid()-credit)
	kept := max(left, p.u.restOfCredit(g)+p.u.undisputed(g, g.returns.covered)-credit)
	for less := refund; less >= max(0, refund-2*coin); less -= coin {
		if less <= g.price.value-shareOf(p.u.restOfPrice(g)-less, left, kept) {
			return less
		}
	}
	return refund
}

// returnMoney takes credit from a grant and returns money for it. Either may be 0.
func (p *period) returnMoney(g *grantDraft, credit, amount int64) {
	e := p.u.revokeAutomatically(g, credit)
	g.price.revoked += amount
	g.returns.money += amount
	p.describeNewPrice(e, g, amount)
}

// describeNewPrice revalues a grant in the entry that has returned some of its price.
func (p *period) describeNewPrice(e *entryDraft, g *grantDraft, returned int64) {
	breakage := p.u.spreadAgain(g, p.u.endedStake(g))
	p.u.mayBeOvervalued(g)
	e.describeReturn(g, returned)
	e.grant.Refunded = breakage != 0
	e.grant.Forfeited = breakage
}

// spreadPrice makes what is left of a grant's price the value of what is left of its amount,
// and of the credit that it covers. What is charged back is a part of neither.
func (u *unit) spreadPrice(g *grantDraft) {
	g.setRate(u.restOfPrice(g), u.restOfCredit(g)+u.undisputed(g, g.returns.covered))
	g.returns.omitsDisputes = u.chargedBack(g.wallet.owner, g.first).money > 0
}

// endedStake returns the worth of what a grant has carried over, and of what has expired of it.
func (u *unit) endedStake(g *grantDraft) stake {
	return stake{g.worthOf(u.creditInPool(g)), g.worthOf(u.expiredCredit(g))}
}

// spreadAgain is spreadPrice for a grant that may have ended. The new rate also changes its
// endedStake from what that was. It returns the change of breakage.
func (u *unit) spreadAgain(g *grantDraft, was stake) int64 {
	pool, breakage := u.beginWithdrawal(g), g.price.expired
	u.spreadPrice(g)
	if g.returns.refunded { // its breakage is settled
		g.setRate(max(0, g.price.kept+g.returns.ahead-breakage), max(0, g.price.keptCredit-u.expiredCredit(g)))
	}
	is := u.endedStake(g)
	pool.settle(was.paid - is.paid)
	if !g.returns.refunded { // what the pool cannot take is breakage too
		rest := breakage - g.returns.ahead + is.sum() - was.sum() + pool.loss().sum()
		g.price.expired = max(0, rest)
		g.returns.ahead = u.goneWithRollovers(g, -rest)
	}
	pool.postValues()
	return g.price.expired - breakage - pool.loss().expired
}

// movePrices moves what is left of the prices of emptied grants to grants that have credit.
// Otherwise that money would count as earned. If there is no such grant, the money of withdrawn
// credit goes back, as if the change had come before the withdrawal.
func (p *period) movePrices(emptied []*grantDraft) {
	for _, g := range emptied {
		to, amount := p.carrier(g.currency()), p.u.restOfPrice(g)
		if !g.hasPrice() || amount == 0 {
			continue
		}
		if to == nil {
			if p.withdrawn() > 0 && g.returns.covered == 0 && p.u.follows(emptiedGrantsKeepNoMoney) {
				amount = p.coins(money{amount, g.currency()})
				g.price.revoked += amount
				p.describeNewPrice(p.u.revokeAutomatically(g, 0), g, amount)
			}
			continue
		}
		p.returnMoney(g, 0, amount)
		to.setRate(to.worthOf(p.u.restOfCredit(to)), p.u.restOfCredit(to)) // its rate so far
		to.price.amount = saturatingAdd(to.price.amount, amount)
		to.returns.covered += g.returns.covered
		g.returns.covered = 0
		p.describeNewPrice(p.u.revokeAutomatically(to, 0), to, -amount)
	}
}

// carrier returns the newest grant with credit whose price can rise in a currency, or nil.
func (p *period) carrier(currency string) *grantDraft {
	for _, g := range slices.Backward(p.standing) {
		if g.hasPriceIn(currency) && g.amount > g.revoked && p.canGrow(g) {
			return g
		}
	}
	return nil
}

func (p *period) canGrow(g *grantDraft) bool { return !g.wasRevoked && p.u.takenFrom(g) == taken{} }

// sell grants credit at a price. Either may be 0. It returns false if it has refused, or if the
// ceiling leaves no room for any of the credit: then there is no sale.
func (c *planChange) sell(credit int64, price money) bool {
	if credit == 0 {
		c.charge(price)
		return true
	}
	credit = c.u.fitToCeiling(c.a, credit)
	if credit == 0 {
		return false
	}
	g := c.grantToGrow()
	switch {
	case credit > math.MaxInt64-c.a.granted: // that sum includes what downgrades took back
		c.r.takeBack(format.CodeOverflow, format.SideCredit)
		return false
	case (g == nil || !g.active()) && !c.checkRoomForGrant():
		return false
	case g != nil:
		c.grow(g, credit, price.amount)
	default:
		c.add(c.a.periodID(c.a.granted), credit, optionalPrice{price, c.next.price.amount > 0})
	}
	return true
}

// charge books money without credit. If no grant can carry it, it gets one with an amount of 0.
func (c *planChange) charge(price money) {
	switch g := c.carrier(price.currency); {
	case price.amount == 0:
	case g != nil:
		c.grow(g, 0, price.amount)
	case c.withdrawn() > 0 && c.used() == 0 && c.u.follows(emptiedGrantsKeepNoMoney): // it would pay for withdrawn credit
	default:
		c.add(c.grantID(purposePrice, c.empty), 0, optionalPrice{price, true})
		c.empty++
	}
}

func (c *planChange) add(id []byte, credit int64, paid optionalPrice) {
	price, covered := paid.amount, c.cover(paid.amount > 0 && c.next.price.amount > 0)
	if covered > 0 && price > 0 && credit > 0 && c.wallet.plain() < 0 {
		// One entry could not tell the value that pays the debt from that of the covered credit.
		paid.amount = c.coins(money{shareOf(price, credit, saturatingAdd(credit, covered)), paid.currency})
		covered = 0
	}
	g := c.u.addPeriodGrant(c.a, id, credit, paid, covered)
	c.grants = append(c.grants, g)
	c.standing = append(c.standing, g)
	if paid.amount < price {
		c.grow(g, 0, price-paid.amount)
	}
}

// grantToGrow returns the grant that takes new credit, or nil if that gets a grant of its own. Only
// the newest can, because the ids of later ones would depend on its amount.
func (c *planChange) grantToGrow() *grantDraft {
	if len(c.grants) == 0 || len(c.grants) <= maxSupplements && c.wallet.supplements(c.u.now()) < maxSupplements {
		return nil
	}
	g, a := c.grants[len(c.grants)-1], c.a
	samePrice := g.hasPriceIn(c.next.price.currency)
	if c.next.price.amount == 0 {
		samePrice = !g.priced
	}
	sameTerms := g.free == a.free && g.priority == a.priority && g.only == a.only && g.expires == c.end
	if samePrice && sameTerms && g.amount > 0 && c.canGrow(g) && slices.Contains(c.standing, g) {
		return g
	}
	return nil
}

// grow adds credit and its price to a grant.
func (c *planChange) grow(g *grantDraft, credit, price int64) {
	e := c.u.postToPeriod(c.a, derivedID("added", g.id, int64(c.u.newestSequence())), credit)
	g.amount += credit
	g.left += credit
	covered := c.cover(price > 0 && c.next.price.amount > 0)
	g.returns.covered += covered
	if g.priced {
		g.price.amount = saturatingAdd(g.price.amount, price)
		c.u.spreadPrice(g)
	}
	e.describeGrant(g)
	e.grant.Price = price
}
