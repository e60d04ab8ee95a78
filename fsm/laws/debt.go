package laws

import "github.com/ballastdb/ballast/fsm/format"

// This file has laws 1 and 2.
//
// An account's shortfall has three parts: debt from charges, other debt, and holds on the
// overdraft. The laws do not say which of them cash pays first. So the judge keeps only the most
// that each part can be. The least that one can be is what the other two leave.

// span is an amount that is known only within limits.
type span struct{ least, most int64 }

func (s *span) add(least, most int64) {
	s.least += least
	s.most += most
}

type debts struct {
	// chargeDebt and otherDebt are the most that is owed for charges, and for anything else.
	chargeDebt, otherDebt int64
	// oldDebt is the most that is still owed from before the raise.
	oldDebt int64
	// cash is a span, because what a grant pays of other debt counts as cash.
	cash span
	// unrefunded is the sum of its charges less their refunds.
	unrefunded int64
	// owing are the outflows that may not be paid yet.
	owing []*outflow
	// timedOut is the instant at which its last hold has timed out.
	timedOut int64
	// isOwedAgain means that a refund has brought debt back, and that nothing can have paid it yet.
	isOwedAgain bool
}

// owed returns the least that the account owes for charges.
func (a *account) owed() int64 {
	owed := a.shortfall() - a.otherDebt
	for _, h := range a.holds {
		owed -= h.overdraft
	}
	return max(0, owed)
}

// judgeMoney follows cash and debt through an entry.
func (j *Judge) judgeMoney(c *change) {
	e := c.entry
	if e.Kind == format.EntryGrantRevoked && e.IsAutomatic() && c.amount == 0 && c.toPlain == 0 {
		return // only a value changes, so no debt can have been paid
	}
	g := j.newGrant(c)
	// Cash and grants may become free at one instant. Then either may pay the debt, although the
	// entry of the grants comes second.
	together := false
	if e.Kind == format.EntryHoldExpired {
		together = e.Expires == c.timedOut
		c.timedOut = e.Expires
	}
	cancelsWriteOff := e.More().WriteOff && e.IsAutomatic() // the entry before it has brought that money
	if !together && !collects(e) && !cancelsWriteOff && !c.isOwedAgain && (c.amount != 0 || c.toPlain <= 0) {
		c.fitDebts(c.shortfallBefore)
	}
	c.isOwedAgain = bringsDebtBack(e) || c.isOwedAgain && e.More().Effect == nil // the refund's own entry has one
	eased := max(0, c.shortfallBefore-c.shortfall())
	var paid payers
	switch {
	case e.More().WriteOff && c.pays:
		j.oweWrittenOff(c)
	case c.isChargedBack():
		paid = j.followChargeback(c, eased)
	case collects(e):
		paid = payers{eased, eased, eased}
	case bringsDebtBack(e):
		j.oweAgain(c)
	case e.More().Chargeback != nil && c.amount == 0: // the other side of one that moves nothing
	case e.Kind == format.EntryDebit && c.amount == 0: // a charge that books nothing
	case g != nil && (c.amount > 0 || e.Kind == format.EntryAllowanceGranted):
		paid[colorOf(g.free)] = c.toPlain
		j.payByNewGrant(c)
	case c.other == nil || c.other.role == expired || e.Kind == format.EntryGrantRevoked && c.amount <= 0:
		paid = j.moveWithin(c)
		paid[cash] = max(0, eased-c.toPlain) // a hold gave plain balance back
	case c.amount < 0:
		j.payOut(c)
		paid[cash] = eased
	case e.Kind == format.EntryReversal:
		paid = j.refund(c, eased)
	default:
		c.cash.add(c.amount, c.amount)
		paid[cash] = eased
	}
	if e.Kind == format.EntryHoldCreated {
		c.hold.overdraft = c.shortfall() - c.shortfallBefore
	}
	c.notePayers(paid)
	if e.Kind != format.EntryGrantExpired || c.amount >= 0 {
		return
	}
	if g := j.grants[e.More().Grant.First]; c.owed() > 0 && !g.revoked && !g.isRestricted() {
		j.report(1, c.account, "credit expires while charges are owed", "loses %d and owes %d", e.Amount, c.owed())
	}
}

// bringsDebtBack reports whether an entry undoes a payment of debt, because the grant is refunded.
func bringsDebtBack(e *format.Entry) bool {
	return e.Kind == format.EntryDebtPaid && (e.More().Overdraft > 0 || e.More().OtherDebt < 0)
}

// oweAgain follows such an entry. Whatever pays the debt next has paid for the earlier charges.
func (j *Judge) oweAgain(c *change) {
	debt := -c.toPlain
	for _, h := range c.holds { // the debt may take the cash that a hold had set aside
		h.overdraft = min(h.remaining, h.overdraft+debt)
	}
	if c.entry.More().OtherDebt < 0 {
		c.otherDebt += debt
		c.cash.add(-debt, -debt)
		return
	}
	c.chargeDebt += debt
	for _, o := range j.outflows {
		if o.account == c.account && o.debt > 0 {
			o.payers[cash] += max(0, min(debt, c.plain()+debt))
			c.owing = append(c.owing, o)
		}
	}
}

// payByNewGrant counts what a new grant has paid of any debt.
func (j *Judge) payByNewGrant(c *change) {
	paid := c.toPlain
	forOther := max(0, paid-c.chargeDebt)
	forCharges := max(0, paid-c.otherDebt)
	if forOther > c.otherDebt {
		j.report(2, c.account, "a new grant pays more than is owed", "owed at most %d, and %d went to the plain balance",
			c.chargeDebt+c.otherDebt, paid)
		return
	}
	c.cash.add(forOther, min(paid, c.otherDebt+c.oldDebt))
	c.chargeDebt -= forCharges
	c.otherDebt -= forOther
}

// moveWithin judges an entry that concerns only the account's grants and holds. It returns what
// grants have paid of its debt.
func (j *Judge) moveWithin(c *change) (paid payers) {
	if c.toPlain < 0 {
		j.report(3, c.account, "the plain balance falls without spending", "loses %d", -c.toPlain)
	}
	if c.toPlain <= 0 {
		return paid
	}
	old := min(c.toPlain, c.oldDebt)
	if c.toPlain > c.chargeDebt+old {
		j.report(1, c.account, "an old grant pays what no charge owes", "owed at most %d for charges, and grants paid %d",
			c.chargeDebt, c.toPlain)
	}
	c.cash.add(0, old)
	c.chargeDebt = max(0, c.chargeDebt-c.toPlain+old)
	for _, p := range c.entry.More().Parts {
		paid[colorOf(p.Free)] += p.Amount
	}
	if g := c.entry.More().Grant; g != nil {
		paid[colorOf(g.Free)] += c.toPlain
	}
	return paid
}

// notePayers notes who may have paid for the outflows that were owed.
func (a *account) notePayers(paid payers) {
	for _, o := range a.owing {
		for color, n := range paid {
			o.payers[color] += min(n, o.debt)
		}
	}
}

// fitDebts lowers each part of the shortfall to the most that all of them are together.
func (a *account) fitDebts(most int64) {
	a.chargeDebt = min(a.chargeDebt, most)
	a.otherDebt = min(a.otherDebt, most)
	a.oldDebt = min(a.oldDebt, most)
	for _, h := range a.holds {
		h.overdraft = min(h.overdraft, h.remaining, most)
	}
	if a.chargeDebt+a.otherDebt == 0 {
		a.owing = nil
	}
}

// judgeBalance checks what must hold between any two steps.
func (j *Judge) judgeBalance(a *account) {
	a.fitDebts(a.shortfall())
	if a.owed() > 0 && a.left > a.restricted {
		j.report(1, a, "free credit lies beside debt from charges", "owes %d and has %d free in grants", a.owed(), a.left)
	}
	if a.plain()-a.leeway > a.cash.most {
		j.report(2, a, "the plain balance exceeds the cash", "has a plain balance of %d and cash of %d", a.plain(), a.cash.most)
	}
	if a.unrefunded == 0 && a.plain()+a.unexplained() < a.cash.least {
		j.report(3, a, "cash is missing after all charges were refunded", "has a plain balance of %d and cash of %d", a.plain(), a.cash.least)
	}
}
