package laws

import "github.com/ballastdb/ballast/fsm/format"

// This file has the generator's choices about prices, and about money that goes back.

func (g *generator) isNewest() bool { return g.pair.first.state.Version() >= format.Version4 }

func (g *generator) hasBills() bool { return g.pair.first.state.Version() >= format.Version5 }

func (g *generator) price(a *action, price int64) {
	if !g.isNewest() || a.Terms.Free || !g.uses("prices") {
		return
	}
	a.Terms.HasPrice = true
	a.Terms.Price = price
	if price > 0 {
		a.Terms.Currency = orZero(g, "currencies", pick(g, "EUR", "EUR", "JPY", "USD"))
	}
}

func (g *generator) revoke(a *action) bool {
	if g.isNewest() {
		a.Amount = orZero(g, "revoking parts", 1+g.Int64N(8))
	}
	if g.hasBills() && g.uses("refunds of grants") {
		a.Amount = 0
		a.Terms.HasRefund = true
		a.Terms.Refund = g.Int64N(10)
		a.Terms.Currency = orZero(g, "currencies", pick(g, "EUR", "USD"))
	}
	return g.someGrant(a)
}

func (g *generator) payout(a *action) bool {
	a.Debit = []byte(a.account)
	a.Amount = pick(g, 0, 1+g.Int64N(10))
	return g.isNewest()
}

// chargeback names one of the account's payments by its number among them, or a grant by its id.
func (g *generator) chargeback(a *action) bool {
	payments := g.pair.first.paymentsOf(a.account)
	if len(payments) == 0 || !g.isNewest() {
		return false
	}
	a.payment = 1 + g.IntN(len(payments))
	e := payments[a.payment-1]
	if g.oneIn(3) {
		a.Terms.Payment = e.OperationID
	}
	if a.Amount = orZero(g, "chargebacks in parts", 1+g.Int64N(10)); e.More().Grant != nil && (a.Amount != 0 || g.oneIn(4)) {
		a.Terms.Currency = e.More().Grant.Value.Currency
	}
	return true
}

// paymentsOf returns the entries by which an account got credit that was paid for, oldest first.
func (r *run) paymentsOf(id string) (payments []*format.Entry) {
	account, _ := r.state.Account([]byte(id))
	for i := range r.entries {
		switch e := &r.entries[i]; {
		case e.CreditSlot != account.Slot, e.More().WriteOff, e.More().Grant != nil && e.More().Grant.Free:
		case e.Kind == format.EntryCredit, e.Kind == format.EntryPastPayment, e.Kind == format.EntryTopUpSucceeded,
			e.Kind == format.EntryGrantCreated, e.Kind == format.EntryGrantScheduled, e.Kind == format.EntryAllowanceGranted:
			payments = append(payments, e)
		}
	}
	return payments
}

// resolvePayment looks up a chargeback's payment, as a leader does.
func (r *run) resolvePayment(a *action, op *format.Operation) {
	payments := r.paymentsOf(a.account)
	if a.payment == 0 || a.payment > len(payments) {
		return
	}
	e := payments[a.payment-1]
	op.Original = format.OriginalOf(e)
	op.Facts = &format.Facts{Source: format.SourceOf(e)}
	if len(op.GetTerms().Payment) == 0 {
		op.Entry = e.Sequence
		return
	}
	op.Terms.Payment = e.OperationID
	op.Facts.Payment = e.Sequence
}
