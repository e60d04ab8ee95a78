package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// A price is what the customer paid for a grant. It never changes what can be spent. It gives the
// grant its *deferred value*:
//
//	value = price × (left + held + waiting − unpaid) / amount, rounded down, and at least 0
//
// Every entry that names the grant says how its value changed. Revenue is made of these changes
// (package fsm/sums), so they add up to the price, whatever the rounding.

// optionalPrice is the price of a new grant or of an allowance, if set.
type optionalPrice struct {
	money
	set bool
}

// addPrice gives a grant a price. Its value is 0 until revalue.
func (u *unit) addPrice(g *grantDraft, paid money) {
	g.priced = true
	g.price = u.newPrice(price{money: paid, account: g.account, of: priceOfGrant})
	g.price.grant = g
}

// hasPrice reports whether the grant was made with a price.
func (g *grantDraft) hasPrice() bool { return g.priced && g.price.of == priceOfGrant }

// currency returns the currency in which the grant was paid.
func (g *grantDraft) currency() string {
	if !g.priced {
		return ""
	}
	return g.price.currency
}

// unpaid returns how much of what the grant has spent or holds was charged back.
func (g *grantDraft) unpaid() int64 {
	if g.price == nil {
		return 0
	}
	return g.price.unpaid
}

// valueOf returns the deferred value of the price's grant.
func (p *price) valueOf(g *grant, v *returns) int64 {
	return max(0, p.worth(g, max(0, g.left+g.held+g.waiting-p.unpaid-v.claimed))-v.ahead)
}

// value returns the deferred value that a priced grant has by its present credit.
func (g *grantDraft) value() int64 { return g.price.valueOf(&g.grant, &g.returns) }

// worth returns the value of some credit of the price's grant.
func (p *price) worth(g *grant, credit int64) int64 {
	if p.keptCredit > 0 {
		return shareOf(p.kept, credit, p.keptCredit)
	}
	return shareOf(p.amount, credit, g.amount)
}

// worthOf is worth for any of a grant's credit, also for what left it before its rate changed.
func (g *grantDraft) worthOf(credit int64) int64 {
	if credit > g.price.keptCredit {
		return shareOf(g.price.amount, credit, g.amount)
	}
	return g.price.worth(&g.grant, credit)
}

// revalue brings the value of a grant with a price up to date, and returns it for an entry.
func (g *grantDraft) revalue() Value {
	p, before := g.price, g.price.value
	p.value = g.value()
	return Value{Priced: true, Currency: p.currency, Change: p.value - before, After: p.value}
}

// revaluePart gives the credit that the entry's last part has returned to a grant a value, even if
// the grant's payment does not cover that credit any more. Otherwise the entry would count the loss
// under its own line of the revenue report, and the payment's entry has counted it as well. The
// caller must describe the grant in a later entry, which takes the difference off again.
func (e *entryDraft) revaluePart(g *grantDraft, value int64) {
	v := &e.lastPart().Value
	v.After = saturatingAdd(v.After-v.Change, value)
	v.Change = value
	g.price.value = v.After
}

// hasFirstRate reports whether credit that comes back to a grant is worth what it was when it left.
func (g *grantDraft) hasFirstRate() bool {
	return !g.priced || g.price.unpaid+g.price.keptCredit == 0 && g.returns.claimed+g.returns.ahead == 0
}

// describeLoss records a grant in an entry that has expired or revoked some of it. A chargeback
// needs to know what that credit was worth.
func (e *entryDraft) describeLoss(g *grantDraft) {
	if g.returns.ahead > 0 {
		g.settleAhead(e.Amount)
	}
	e.describeGrant(g)
	switch {
	case !g.priced:
	case e.Kind == EntryGrantExpired:
		g.price.expired -= e.grant.Value.Change
	default:
		g.price.revoked -= e.grant.Value.Change
	}
}

// priceAtFace gives a grant without a price one that equals its amount. A chargeback keeps its
// counts beside the price, and credit that is waiting has a value but is in no balance.
func (u *unit) priceAtFace(g *grantDraft) {
	if g.priced {
		return
	}
	u.addPrice(g, money{amount: g.amount})
	g.price.of = priceAtFace
	g.price.expired = g.expired
	g.price.revoked = g.revoked
	g.revalue()
}

// priceStandIn adds to a stand-in's price what an amount of a refunded part was worth.
func (u *unit) priceStandIn(g *grantDraft, p *Part, amount int64) {
	if !p.Value.Priced {
		return
	}
	if !g.priced {
		u.addPrice(g, money{currency: p.Value.Currency})
	}
	g.price.amount = saturatingAdd(g.price.amount, valueOfPart(p, amount))
}

// valueOfPart returns what an amount of a paid part was worth when it left its grant.
func valueOfPart(p *Part, amount int64) int64 {
	if !p.Value.Priced {
		return amount
	}
	return shareOf(max(0, -p.Value.Change), amount, p.Amount)
}

// priceOfAllowance returns what each period of an allowance costs.
func (u *unit) priceOfAllowance(a *allowanceDraft) optionalPrice {
	if a.price == nil {
		slot, stored := u.state.prices.ofAllowance[allowancePlace{a.wallet.account, uint32(a.place)}]
		if !stored {
			return optionalPrice{}
		}
		a.price = u.loadPrice(slot)
	}
	if a.price.amount == 0 {
		return optionalPrice{}
	}
	return optionalPrice{a.price.money, true}
}

// storedPrice returns an allowance's price. One that is free still has its currency.
func (u *unit) storedPrice(a *allowanceDraft) money {
	if !u.priceOfAllowance(a).set && a.price == nil {
		return money{}
	}
	return a.price.money
}

// takePrice gives an allowance the operation's price. An operation that names none leaves it, as a
// program that knows no prices must, unless the allowance was off. A free allowance has none.
func (u *unit) takePrice(r *request, a *allowanceDraft, wasOn bool) bool {
	terms := r.op.GetTerms()
	if wasOn && !terms.HasPrice && !terms.Free {
		return true
	}
	paid, ok := u.moneyOf(r, a.wallet.owner, terms.Price)
	if !ok {
		return false
	}
	isNew := paid != u.priceOfAllowance(a).money
	if isNew && (!u.checkLedgerRoom(r, a.wallet.owner, paid.amount, a.periodsAhead()) || !u.guardCurrency(r, a.wallet.owner, paid)) {
		return false
	}
	switch currency := u.storedPrice(a).currency; {
	case terms.Currency != "" || !u.follows(currenciesAreNamed):
	case paid.amount > 0 && currency != "": // its minor units may be those of either
		r.refuse(CodeCurrencyMismatch, SideCredit)
		return false
	case terms.Free:
		paid.currency = currency
	}
	u.setPrice(a, paid)
	return true
}

func (u *unit) setPrice(a *allowanceDraft, paid money) {
	if paid == u.storedPrice(a) {
		return
	}
	if a.price == nil {
		a.price = u.newPrice(price{account: a.wallet.account, grantSlot: uint32(a.place), of: priceOfAllowance})
	}
	a.price.money = paid
}

// priceOfGrant returns the price of the grant that brings the present period up to the allowance's
// amount. That is what the period lacks of the allowance's price. If it was paid in another way, it
// is the new credit's share of that price.
func (u *unit) priceOfGrant(a *allowanceDraft) optionalPrice {
	rest := u.priceOfAllowance(a)
	if !rest.set || a.granted == 0 {
		return rest
	}
	if paid, ok := u.paidForPeriod(a, rest.currency); ok {
		rest.amount -= min(rest.amount, paid)
	} else {
		rest.amount = shareOf(rest.amount, a.amount-a.had(), a.amount)
	}
	return rest
}

// paidForPeriod returns what the present period has cost so far. It returns false if one of its
// grants has no price in this currency.
func (u *unit) paidForPeriod(a *allowanceDraft, currency string) (paid int64, ok bool) {
	for g := range u.grantsOfPeriod(a) {
		if !g.hasPrice() || g.price.currency != currency {
			return 0, false
		}
		paid = saturatingAdd(paid, g.price.amount)
	}
	return max(0, paid-a.proration.returned), true
}
