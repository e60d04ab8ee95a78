package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file decides what new terms of an allowance do to its present period. They change the
// period's bill (bill.go), and booking.go books the difference to what it has had (period.go).

// planOf returns the plan of an allowance's terms.
func (u *unit) planOf(a *allowanceDraft) plan {
	paid := u.priceOfAllowance(a)
	return plan{amount: a.amount, price: paid.money, unpriced: !paid.set && !a.free}
}

// changePlan follows the entry that has set an allowance's terms. It may still refuse them.
func (u *unit) changePlan(r *request, a *allowanceDraft, was *allowanceState, isNewPeriod bool) {
	terms := r.op.Terms.Allowance
	a.editor = u.state.callerOf(r.op)
	if isNewPeriod && !u.leaveSchedule(r, a, was) {
		return
	}
	if !a.hasPeriod(a.window.n) || was.on && !isNewPeriod && !terms.Now && !terms.Prorate {
		return
	}
	c := planChange{period: u.openPeriod(a.period()), r: r, a: a, next: u.planOf(a), wasOn: was.on && !isNewPeriod}
	c.wasFree = was.free
	a.granted = c.granted // another schedule may have had the same period
	switch {
	case c.sumOfPrices() > maxSumOfPrices:
		r.takeBack(format.CodeOverflow, format.SideCredit)
	case terms.Prorate:
		c.prorate()
	case len(c.grants) > 0:
		c.fill()
	case c.checkRoomForGrant():
		u.grantPeriod(a)
	}
}

// checkPriceIsNamed refuses to sell another amount for a price that was only kept.
func (u *unit) checkPriceIsNamed(r *request, a *allowanceDraft) bool {
	if u.priceOfAllowance(a).set && !r.op.Terms.HasPrice {
		r.takeBack(format.CodePriceNeeded, format.SideCredit)
		return false
	}
	return true
}

// takeExcess books the difference to the bill, as far as that takes credit or returns money. If
// that returns the last of a payment, the period is worked out again without it.
func (p *period) takeExcess() {
	for before := -1; before != len(p.standing); {
		before = len(p.standing)
		p.movePrices(p.takeBack(p.had() - p.credit.whole))
		p.standing = slices.DeleteFunc(p.standing, p.u.hasGoneBack)
		p.noteUse()
	}
	p.keepBill()
}

// collectExcess takes the credit that a downgrade found held, spent or charged back, and that has
// come back.
func (u *unit) collectExcess(d *walletDraft) {
	isExcess := func(g *grantDraft) bool {
		hasComeBack := (g.left > 0 || g.returns.covered > 0) && (!g.wasRevoked || g.returns.isCovered)
		return g.returns.end != 0 && (hasComeBack || g.isWon)
	}
	if !slices.ContainsFunc(d.grants, isExcess) {
		return
	}
	for _, g := range slices.Clone(d.grants) {
		if !isExcess(g) {
			continue
		}
		p := u.openPeriod(periodKey{d, g.allowance, g.returns.start, g.returns.end})
		if p.bill == nil { // its first grant is forgotten
			continue
		}
		p.regainCovered()
		if i := slices.IndexFunc(p.standing, func(g *grantDraft) bool { return g.isWon }); i >= 0 {
			p.noteWonUse(i)
		}
		p.noteUse()
		if p.had() > p.credit.whole {
			p.coverLateUse()
		}
		p.takeExcess()
	}
}

// planChange is an operation that may grant and charge for an allowance's present period.
type planChange struct {
	*period
	r    *request
	a    *allowanceDraft
	next plan
	// wasOn means that the allowance was on in this period. Its plan then buys nothing again.
	wasOn bool
	// skipsUnpaidDays means that it is a downgrade after a payment has gone back.
	skipsUnpaidDays bool
}

// prorate puts the new plan in force for the rest of the period.
func (c *planChange) prorate() {
	old, prorated := c.inForce(c.a.proration)
	stays := old == c.next || old.amount == c.next.amount && !prorated
	if stays && (c.wasOn || !c.lacksPayment()) {
		return
	}
	if old.amount != 0 && old.amount != c.next.amount && !c.u.checkPriceIsNamed(c.r, c.a) {
		return
	}
	c.openBill(c.a.proration)
	if !c.switchPlan() {
		c.r.takeBack(format.CodeCurrencyMismatch, format.SideCredit)
		return
	}
	c.a.edited = true
	c.book()
}

// fill grants what the period lacks of the new plan's whole amount, if the operation asks for that
// or buys the period again. It takes nothing back. After a prorated cancellation, it buys the
// rest of the period.
func (c *planChange) fill() {
	old, _ := c.inForce(c.a.proration)
	had := c.had()
	if c.bill == nil {
		had -= c.a.proration.taken
	}
	isPaid := slices.ContainsFunc(c.standing, func(g *grantDraft) bool { return !g.free && g.amount > g.returns.taken || g.amount == 0 })
	buysAgain := !c.wasOn && (had == 0 || c.lacksPayment() && !isPaid)
	repeats := c.wasOn && old.amount == c.next.amount && c.lacksPayment()
	upgrades := c.r.op.Terms.Allowance.Now && c.next.amount > had && !repeats
	if !buysAgain && !upgrades && !c.wasOn && old == (plan{}) && c.u.follows(endedPlansAreBoughtAgain) {
		c.prorate()
		return
	}
	if !buysAgain && (!upgrades || !c.u.checkPriceIsNamed(c.r, c.a)) {
		return
	}

	c.openBill(c.a.proration)
	lacks, price := max(0, c.next.amount-c.had()), c.next.price
	if arePaidIn(c.standing, price.currency) {
		price.amount = max(0, c.coins(price)-c.coins(money{paidFor(c.standing, price.currency), price.currency}))
	} else { // the period was paid in another way
		price.amount = c.coins(money{shareOf(price.amount, lacks, c.next.amount), price.currency})
	}
	if c.sell(lacks, price) {
		c.plan = c.next
		c.ending = plan{}
		c.since = 0
		c.credit = total{whole: c.next.amount}
		c.costAsBooked(c.standing)
	}
	c.keepBill()
}

func (c *planChange) checkRoomForGrant() bool {
	if c.u.state.isFullOfGrants(c.wallet) {
		c.r.takeBack(format.CodeTooManyGrants, format.SideCredit)
		return false
	}
	return true
}
