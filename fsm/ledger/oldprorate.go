package ledger

import (
	"iter"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has how plans change before cluster version 5: step by step, and money only with
// credit. planchange.go has the present rules.

// proration is what prorating has done to the present period.
type proration struct {
	// amount and price are in force. If amount is 0, the period's grants say what is: see inForce.
	amount int64
	price  money
	// excess is the credit that a downgrade could not take. It is negative if the ceiling has cut a
	// grant. overpaid is the same for money. Later changes settle both.
	excess, overpaid int64
	// taken is the credit that downgrades took, and returned the money that they gave back for it.
	taken, returned int64
}

// had returns how much credit the present period has had, without its rollovers.
func (a *allowanceDraft) had() int64 { return a.granted - a.proration.taken }

// inForce returns the amount and the price that the present period has at this time. The price is 0
// if it is not known in a currency.
func (u *unit) inForce(a *allowanceDraft, currency string) (amount, price int64) {
	switch p := &a.proration; {
	case p.amount == 0:
		price, _ = u.paidForPeriod(a, currency)
		return a.had(), price
	case p.price.currency != currency:
		return p.amount, 0
	default:
		return p.amount, p.price.amount
	}
}

// shareOfRest returns the share of an amount that belongs to the rest of the present period.
func (u *unit) shareOfRest(a *allowanceDraft, amount int64) int64 {
	return shareOf(max(0, amount), a.window.end-u.now(), a.window.end-a.window.start)
}

// prorate puts the allowance's new terms in force.
func (u *unit) prorate(r *request, a *allowanceDraft) {
	paid := u.priceOfAllowance(a)
	amount, price := u.inForce(a, paid.currency)
	if price == 0 {
		a.proration.overpaid = 0
	}
	switch {
	case a.amount == amount:
		return
	case amount != 0 && paid.set && !r.op.GetTerms().HasPrice:
		r.takeBack(CodePriceNeeded, SideCredit)
		return
	case a.amount < amount:
		refund := optionalPrice{money{u.shareOfRest(a, price-paid.amount), paid.currency}, paid.set && price > 0}
		u.downgrade(a, u.shareOfRest(a, amount-a.amount), refund)
	case u.state.isFullOfGrants(a.wallet):
		r.takeBack(CodeTooManyGrants, SideCredit)
		return
	default:
		credit, cost := u.shareOfRest(a, a.amount-amount), paid
		cost.amount = u.shareOfRest(a, paid.amount-price)
		if amount != 0 && price == 0 { // the period was paid in another way
			cost.amount = shareOf(paid.amount, credit, a.amount)
		}
		u.upgrade(a, credit, cost)
	}
	a.proration.amount = a.amount
	a.proration.price = paid.money
}

// upgrade grants credit at a cost, less what earlier downgrades could not take and give back.
func (u *unit) upgrade(a *allowanceDraft, credit int64, cost optionalPrice) {
	p := &a.proration
	amount := credit - min(credit, max(0, p.excess))
	p.overpaid -= cost.amount
	cost.amount = max(0, -p.overpaid)
	granted := u.grantToPeriod(a, amount, cost)
	p.excess += granted - credit
	if granted > 0 {
		p.overpaid += cost.amount
	}
}

// downgrade takes credit from the period's grants, newest first. If refund is set, it is the money
// that goes back for all of that credit. Otherwise the credit's value does, as for a grant that was
// charged back.
func (u *unit) downgrade(a *allowanceDraft, credit int64, refund optionalPrice) {
	p := &a.proration
	wanted := credit - min(credit, max(0, -p.excess))
	p.overpaid += refund.amount
	var sum, returned int64
	for _, g := range slices.Backward(slices.Collect(u.grantsOfPeriod(a))) {
		n := min(g.left, wanted-sum)
		if n == 0 {
			continue
		}
		sum += n
		g.left -= n
		g.revoked += n
		id := derivedID("revoked", g.id, int64(u.newestSequence()))
		mv := movement{from: u.levelsOf(a.wallet.owner), to: u.creditsAccount(a.wallet.owner.ledger), side: SideDebit}
		e := u.post(u.automatic(id), EntryGrantRevoked, mv, n)
		if refund.set && g.hasPrice() && g.price.currency == refund.currency && u.takenFrom(g) == (taken{}) {
			returned += e.describeRefund(g, shareOf(max(0, p.overpaid), sum, credit+p.excess)-returned)
		} else {
			e.describeLoss(g)
			returned -= e.grant.Value.Change
		}
	}
	p.taken += sum
	p.returned += returned
	p.excess += credit - sum
	p.overpaid -= returned
}

// describeRefund does the same as describeLoss, if the money that goes back is not the credit's
// value. It returns how much of that money the grant's price covers. What is left of the price is
// then the value of all that is left of the amount, so that no more can go back than was paid.
func (e *entryDraft) describeRefund(g *grantDraft, amount int64) int64 {
	p := g.price
	amount = max(0, min(amount, p.amount-p.revoked))
	p.revoked += amount
	p.kept = max(0, p.amount-p.revoked)
	p.keptCredit = g.amount - g.revoked
	e.describeGrant(g)
	e.grant.HasReturned = true
	e.grant.Returned = amount
	return amount
}

// grantAtOnce does to the present period what new terms ask for.
func (u *unit) grantAtOnce(r *request, a *allowanceDraft) {
	if a.granted == 0 { // another schedule may have had the same period
		a.granted = u.grantedIn(a)
	}
	switch terms := r.op.GetTerms(); {
	case terms.Allowance.Prorate:
		u.prorate(r, a)
	case a.granted != 0 && (!terms.Allowance.Now || a.amount <= a.had()):
	case a.granted != 0 && u.priceOfAllowance(a).set && !terms.HasPrice:
		r.takeBack(CodePriceNeeded, SideCredit)
	case u.state.isFullOfGrants(a.wallet):
		r.takeBack(CodeTooManyGrants, SideCredit)
	default:
		u.grantPeriod(a)
	}
}

// grantedIn returns the sum of the present period's grants.
func (u *unit) grantedIn(a *allowanceDraft) (granted int64) {
	for g := range u.grantsOfPeriod(a) {
		granted = saturatingAdd(granted, g.amount)
	}
	return granted
}

// grantsOfPeriod yields the grants that the present period has had, without its rollovers.
func (u *unit) grantsOfPeriod(a *allowanceDraft) iter.Seq[*grantDraft] {
	return func(yield func(*grantDraft) bool) {
		granted := int64(0)
		for g := u.openGrant(a.periodID(0)); g != nil && g.wallet == a.wallet && yield(g); g = u.openGrant(a.periodID(granted)) {
			granted = saturatingAdd(granted, g.amount)
		}
	}
}

// adoptProration makes the bill of a period that the older rules have changed. The period is
// charged nothing for its past, and keeps paying for what it has kept.
func (p *period) adoptProration(old proration) {
	for _, g := range slices.Backward(p.grants) {
		g.returns.taken = min(old.taken, p.u.revokedByCallers(g))
		old.taken -= g.returns.taken
		if g.hasPrice() && g.returns.taken > 0 {
			g.returns.money = min(old.returned, g.price.revoked)
			old.returned -= g.returns.money
		}
	}
	p.hasOldExcess = old.excess > 0 && p.withdrawn() > 0
	p.billAsBooked(p.grants)
	p.noteUse()
	p.credit.whole -= old.excess
	if cost := p.costIn(old.price.currency); cost != nil && old.excess > 0 {
		cost.whole -= max(0, old.overpaid)
	}
}
