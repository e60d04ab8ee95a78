package laws

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has laws 1 to 3 for chargebacks. The chargeback of a credit takes cash back, and that
// of a grant takes none. What either takes beyond the cash is debt from charges.

// disputes is what an account's chargebacks mean for its cash.
type disputes struct {
	// chargedBack is the most debt that they have made.
	chargedBack int64
	// paidOut is what has left the account in other ways than by charges that the judge follows. A
	// later chargeback's debt may be for that money, and what pays it counts as cash.
	paidOut int64
	// leeway is by how much that may have moved the plain balance away from the cash.
	leeway int64
}

// widenLeeway lets the debt of the chargebacks so far be for what was paid out so far.
func (d *disputes) widenLeeway() { d.leeway = min(d.chargedBack, d.paidOut) }

// unexplained returns the most debt from chargebacks that no charge stands against.
func (a *account) unexplained() int64 { return min(a.chargedBack, a.leeway+a.pinned) }

// isChargedBack reports whether the change is that of a chargeback's customer, or of its reversal.
func (c *change) isChargedBack() bool {
	e := c.entry
	return e.More().Chargeback != nil && c.pays == (e.Kind == format.EntryChargeback)
}

// followChargeback follows a chargeback or its reversal, and returns what may have paid other debt.
func (j *Judge) followChargeback(c *change, eased int64) (paid payers) {
	// A grant that is forgotten is charged back like a credit.
	ofCredit := !slices.ContainsFunc(c.entry.More().Parts, func(p format.Part) bool { return p.ChargedBack })
	if ofCredit {
		c.cash.add(c.amount, c.amount)
	}
	if !c.pays {
		return payers{eased, eased, eased}
	}
	debt := -c.toPlain
	if ofCredit && j.grants[c.entry.More().Chargeback.Payment] != nil { // it may have expired unused
		c.paidOut += debt
	}
	j.oweWithoutCharge(c, debt, ofCredit)
	return paid
}

// oweWithoutCharge follows debt that no charge has made. ofCredit means that it takes back cash.
func (j *Judge) oweWithoutCharge(c *change, debt int64, ofCredit bool) {
	c.chargeDebt += debt
	c.chargedBack += debt
	c.widenLeeway()
	for _, h := range c.holds { // it may have taken the cash that a hold had set aside
		h.overdraft = min(h.remaining, h.overdraft+debt)
	}
	for _, o := range j.outflows { // whatever pays the debt has paid for what went before
		if o.account == c.account && ofCredit {
			o.payers[paidGrant] += debt
			o.payers[freeGrant] += debt
		}
	}
}

// followPastPayment judges a payment from another system. It moves nothing, so it counts like a
// credit that has left the account again by no charge of ours.
func (j *Judge) followPastPayment(c *change) {
	if c.entry.Kind != format.EntryPastPayment {
		return
	}
	if c.amount != 0 || c.toPlain != 0 {
		j.report(2, c.account, "a past payment moves money", "gets %d", c.toPlain)
	}
	c.paidOut += c.entry.Asked
}

// collects reports whether a chargeback takes credit that has come back, in place of its debt.
func collects(e *format.Entry) bool {
	parts := e.More().Parts
	return e.Kind == format.EntryDebtPaid && len(parts) > 0 && parts[0].ChargedBack
}
