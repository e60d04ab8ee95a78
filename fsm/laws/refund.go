package laws

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 3, and law 6 for refunds: money goes back to the kind of money that paid.

// color is a kind of money.
type color uint8

const (
	cash color = iota
	paidGrant
	freeGrant
	colors
)

func colorOf(free bool) color {
	if free {
		return freeGrant
	}
	return paidGrant
}

// payers has an amount for each kind of money.
type payers [colors]int64

// grantParts returns what grants gave in an entry, or got back by a reversal.
func grantParts(e *format.Entry) (parts payers) {
	for _, p := range e.More().Parts {
		if !p.Released {
			parts[colorOf(p.Free)] += p.Amount
		}
	}
	return parts
}

// whole returns the first of some entries, and how many of them it stands for. If a refund goes
// back to more grants than an entry can name, the next entries have the rest as negative parts.
func whole(entries []format.Entry) (e *format.Entry, n int) {
	e = &entries[0]
	for n = 1; n < len(entries); n++ {
		parts := entries[n].More().Parts
		if len(parts) == 0 || parts[0].Amount >= 0 || bringsDebtBack(&entries[n]) {
			break
		}
		e = new(*e)
		e.Extension = new(*e.More())
		e.Extension.Parts = slices.Clone(e.Extension.Parts)
		for _, p := range parts {
			p.Amount = -p.Amount
			e.Extension.Parts = append(e.Extension.Parts, p)
		}
	}
	return e, n
}

// outflow is an entry that took money from an account, and so can be reversed.
type outflow struct {
	account  *account
	isCharge bool
	// old is set if it is from before the raise.
	old bool
	// debt is the most of it that was owed at first.
	debt int64
	// payers has the most that each kind of money may have paid for it, less what refunds have
	// returned. The laws do not say which of several debts a payment is for, so it counts for each.
	payers payers
	// restricted is what restricted credit has paid of it, and general the rest, less refunds.
	restricted, general int64
}

// raise allows any payer for the debt, because older versions did not record who paid it.
func (o *outflow) raise() {
	o.old = true
	for color := range o.payers {
		o.payers[color] += o.debt
	}
}

// payOut follows a charge, a transfer out, a payout, or a credit that is taken back.
func (j *Judge) payOut(c *change) {
	fromPlain := -c.toPlain
	o := &outflow{account: c.account, isCharge: c.other.role == debits, debt: min(fromPlain, c.shortfall())}
	j.outflows[c.entry.Sequence] = o
	if c.entry.Kind != format.EntryReversal { // the parts of a reversal are the other account's
		o.payers = grantParts(c.entry)
		o.restricted = restrictedPart(c.entry)
	}
	o.general = -c.amount - o.restricted
	o.payers[cash] = fromPlain - o.debt
	if c.hold != nil {
		// A transfer may have taken the cash that the hold had set aside. The laws allow either of
		// them to count as the debt.
		o.payers[cash] = fromPlain - min(fromPlain, max(0, c.owed()-c.chargeDebt))
	}
	if o.debt > 0 {
		c.owing = append(c.owing, o)
	}
	if c.entry.Kind == format.EntryPayout && (c.toPlain != c.amount || c.shortfall() > 0) {
		j.report(2, c.account, "a payout takes more than free cash", "is paid %d, and has a plain balance of %d", -c.amount, c.plain())
	}
	if o.isCharge {
		c.chargeDebt += o.debt
		c.unrefunded -= c.amount
		return
	}
	c.paidOut -= c.amount
	if c.hold != nil { // a chargeback may have found it held
		c.widenLeeway()
	}
	c.otherDebt += o.debt
	c.cash.add(c.toPlain, c.toPlain)
}

// refund judges money that comes back. eased is how much it took off the shortfall. refund returns
// which kinds of money may have paid that.
func (j *Judge) refund(c *change, eased int64) (paid payers) {
	o := j.outflows[c.entry.Original]
	for color, n := range o.payers {
		paid[color] = min(n, eased)
	}
	j.judgeRestrictedRefund(c, o)
	back := grantParts(c.entry)
	back[cash] = max(0, c.toPlain-min(eased, c.chargeDebt+c.otherDebt))
	if !o.isCharge { // what a grant paid of it counts as cash
		paid[cash] = eased
		back[cash] = 0
	}
	toGrants := back[paidGrant] + back[freeGrant]
	byGrants := o.payers[paidGrant] + o.payers[freeGrant]
	switch {
	case toGrants > byGrants:
		j.report(3, c.account, "a refund gives grants what cash paid", "gets %d into grants, which paid at most %d", toGrants, byGrants)
	case back[cash] > o.payers[cash]:
		j.report(3, c.account, "a refund gives more plain balance than cash paid", "gets %d beyond its debt, and cash paid at most %d",
			back[cash], o.payers[cash])
	case back[paidGrant] > o.payers[paidGrant], back[freeGrant] > o.payers[freeGrant]:
		j.report(6, c.account, "a refund swaps paid and free credit", "gets %d paid and %d free credit, which paid at most %d and %d",
			back[paidGrant], back[freeGrant], o.payers[paidGrant], o.payers[freeGrant])
	}
	for color, n := range back {
		o.payers[color] = max(0, o.payers[color]-n)
	}
	if o.isCharge && !o.old {
		c.unrefunded -= c.amount
	} else {
		c.cash.add(c.toPlain, c.toPlain)
	}
	return paid
}
