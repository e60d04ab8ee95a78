package ledger

import (
	"math/big"
	"slices"
)

// A period *lacks* what its bill has beyond its standing payments. An upgrade buys all of that
// again. A downgrade or a cancellation does not: it takes the *unpaid days*, which have passed and
// whose payment has gone back, off the bill.

// unpaidDays is the credit and the money that downgrades took off the bill for a grant's payment.
type unpaidDays struct{ credit, money int64 }

func (v *unpaidDays) code(c *fieldCoder) { c.ints(&v.credit, &v.money) }

// switchPlan puts the new plan in force from now on. It returns false if the bill has no place for
// its currency.
func (c *planChange) switchPlan() bool {
	c.skipsUnpaidDays = c.u.follows(downgradesBuyNoUnpaidDays) && c.isDowngrade() && c.hasUnpaidDays()
	if !c.skipsUnpaidDays {
		return c.switchAt(c.u.now(), c.next)
	}
	return c.downgradeAt(c.u.now(), c.next)
}

// downgradeAt is switchAt for a period with unpaid days.
func (p *period) downgradeAt(at int64, next plan) bool {
	p.takeOffBill(func() { p.dropUnpaidDays(at) })
	if !p.switchAt(at, next) {
		return false
	}
	p.takeOffBill(p.limitSale)
	return true
}

// isDowngrade reports whether the new plan is free, or gives or costs less than the one in force. A
// plan that follows a prorated cancellation counts too: it buys only the rest of the period.
func (c *planChange) isDowngrade() bool {
	old, next := c.plan, c.next
	if c.since > c.u.now() {
		old = c.ending
	}
	switch {
	case old == plan{}, next.amount < old.amount:
		return true
	case next.unpriced:
		return false
	case next.price.amount == 0:
		return true
	}
	return next.price.currency == old.price.currency && next.price.amount < old.price.amount
}

// hasUnpaidDays reports whether a payment has gone back, and no later sale has replaced it.
func (p *period) hasUnpaidDays() bool {
	isDue := func(currency string) bool { return p.due(currency) > 0 }
	return p.lacksPayment() && (p.had() < p.credit.whole || slices.ContainsFunc(p.currencies(), isDue))
}

// paidCredit returns the credit for which a payment stands, or that was free.
func (p *period) paidCredit() int64 { return p.had() - p.uncovered() }

// dropUnpaidDays leaves on the bill only the share of what the period lacks that falls after an
// instant. What it lacks counts as spread evenly over the days that the newest returned payment had
// bought.
func (p *period) dropUnpaidDays(at int64) {
	from := p.start
	for _, g := range p.grants[1:] {
		if !slices.Contains(p.standing, g) {
			from = g.grant.created
		}
	}
	rest, bought, length := p.end-at, p.end-from, p.end-p.start
	p.credit.shrinkAbove(p.paidCredit(), rest, bought, length)
	for i := range p.costs {
		c := &p.costs[i]
		c.shrinkAbove(paidFor(p.standing, c.currency), rest, bought, length)
	}
}

// shrinkAbove multiplies what the total has above base by part / of. length is that of the period.
func (t *total) shrinkAbove(base, part, of, length int64) {
	if t.whole < base {
		return
	}
	above := big.NewInt(t.whole - base)
	above.Mul(above, big.NewInt(length))
	above.Add(above, big.NewInt(t.part))
	above.Mul(above, big.NewInt(part))
	above.Div(above, big.NewInt(of))
	whole, fraction := above.DivMod(above, big.NewInt(length), new(big.Int))
	*t = total{base + whole.Int64(), fraction.Int64()}
}

// limitSale lowers the bill to what is paid for, plus the new plan's share of the remaining days.
// An excess then adds nothing to the price, because a refund may have forgiven that credit.
func (p *period) limitSale() {
	limit := func(t *total, has, planned int64) {
		most := total{whole: has}
		most.add(planned, p.end-p.since, p.end-p.start)
		if t.whole > most.whole {
			*t = most
		}
	}
	limit(&p.credit, p.paidCredit(), p.plan.amount)
	for i := range p.costs {
		v := &p.costs[i]
		var planned int64
		if v.currency == p.plan.price.currency {
			planned = p.plan.price.amount
		}
		limit(&v.total, paidFor(p.standing, v.currency), planned)
	}
	for _, currency := range p.currencies() {
		p.limitOwed(currency, max(p.wholeCost(currency), paidFor(p.standing, currency)))
	}
}

// toCharge returns what the change charges in a currency. If it skips unpaid days, it charges
// nothing for withdrawn credit either.
func (c *planChange) toCharge(currency string) int64 {
	due := c.due(currency)
	if c.skipsUnpaidDays {
		paid := c.coins(money{paidFor(c.standing, currency), currency})
		due = min(due, c.coins(money{c.wholeCost(currency), currency})-paid)
	}
	return max(0, due)
}

// takeOffBill lowers the bill's totals, and notes the difference beside the payments that have gone
// back. Each takes up to its own amount and price, the oldest first.
func (p *period) takeOffBill(lower func()) {
	before := *p.bill
	lower()
	credit := before.credit.whole - p.credit.whole
	dropped := map[string]int64{}
	for _, currency := range before.currencies() {
		dropped[currency] = before.wholeCost(currency) - p.wholeCost(currency)
	}
	for _, g := range p.grants {
		if slices.Contains(p.standing, g) {
			continue
		}
		share := unpaidDays{
			credit: min(credit, max(0, g.amount-g.unpaidDays.credit)),
			money:  min(dropped[g.currency()], max(0, g.price.amount-g.unpaidDays.money)),
		}
		credit -= share.credit
		dropped[g.currency()] -= share.money
		g.unpaidDays.credit += share.credit
		g.unpaidDays.money += share.money
	}
}

// billWonDisputes puts unpaid days back on the bill if their payment stands again. Otherwise the
// next change would refund those days.
func (p *period) billWonDisputes() {
	for _, g := range p.standing {
		if g.unpaidDays == (unpaidDays{}) {
			continue
		}
		p.credit.whole = saturatingAdd(p.credit.whole, g.unpaidDays.credit)
		if cost := p.costIn(g.currency()); cost != nil {
			cost.whole = saturatingAdd(cost.whole, g.unpaidDays.money)
		}
		g.unpaidDays = unpaidDays{}
	}
}
