package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A revocation with a refund ends a grant, and the caller says how much money goes back. That money
// comes off the grant's deferred value, then off its breakage, then off what it has earned. Value
// beyond it is *forfeited*, and counts as breakage.

func (u *unit) refundGrant(r *request, g *grantDraft) {
	amount, ok := u.checkGrantRefund(r, g)
	if !ok {
		return
	}
	t, first := g.wallet.owner, u.newestSequence()+1
	returnable, goesOn := u.returnable(g), g.expires > u.now()
	var owed int64
	if u.follows(refundsBringDebtBack) {
		if owed, ok = u.bringDebtBack(r, g, amount); !ok {
			return
		}
	}
	pool, breakage := u.beginWithdrawal(g), g.price.expired
	g.price.revoked += amount
	share := u.takeShareOfPool(r, g, pool)
	credit, before := g.left, g.price.value
	unstarted := g.waiting
	g.revoked += g.left + g.waiting
	g.left, g.waiting = 0, 0
	g.returns.refunded = true
	if !u.follows(creditReturnsAtItsValue) { // ahead has hidden the value of that credit
		g.settleAhead(owed)
	}
	u.endRevoked(g)

	taken := saturatingAdd(before-g.value(), share.paid)
	lost := taken
	if goesOn { // what is held is taken when it comes back
		lost = saturatingAdd(before, share.paid)
	}
	if !u.guardForfeit(r, t, amount, money{min(lost, returnable), g.currency()}) {
		return
	}
	g.price.expired += share.expired + max(0, taken-amount)
	rest := max(0, amount-taken)
	cover := func(most int64) int64 {
		n := min(rest, most)
		rest -= n
		return n
	}
	ahead := g.returns.ahead
	g.returns.ahead += cover(g.value())
	g.price.expired -= cover(g.price.expired)
	spentInPool := pool.loss().sum() - share.sum()
	earned := saturatingAdd(g.worthOf(max(0, g.spent-g.unpaid())+u.creditInPool(g)), spentInPool)
	cover(pool.takeLacking(g, u.goneWithRollovers(g, rest-max(0, earned-ahead))))
	if u.follows(refundsClaimSpentRollovers) {
		beyondOwn := max(0, rest-max(0, g.worthOf(g.paidCredit())-g.returns.ahead))
		cover(min(beyondOwn, max(0, spentInPool)+pool.claimSpent(g, beyondOwn-spentInPool)))
	}
	u.postClaims(r, pool)
	g.returns.ahead += rest
	u.mayBeOvervalued(g)

	e := u.post(r, format.EntryGrantRevoked, movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger), side: format.SideDebit}, credit)
	e.describeReturn(g, amount)
	e.grant.Refunded = true
	e.grant.Forfeited = g.price.expired - breakage - pool.loss().expired
	e.extend().Effect = u.effectFrom(first)
	e.Extension.Effect.OwedAgain = owed
	r.tellAmount(credit)
	u.tellUnstarted(r, unstarted)
}

// checkGrantRefund returns the money that goes back, in the form of the grant's price.
func (u *unit) checkGrantRefund(r *request, g *grantDraft) (amount int64, ok bool) {
	if g.free || g.source != 0 && u.open(g.source-1).flags&flagSystem == 0 { // another account has paid
		r.refuse(format.CodeNotAPayment, format.SideNone)
		return 0, false
	}
	u.priceAtFace(g)
	asked, ok := u.moneyOf(r, g.wallet.owner, r.op.Terms.Refund)
	switch {
	case !ok:
	case asked.currency != g.currency() && asked != money{}:
		r.refuse(format.CodeCurrencyMismatch, format.SideNone)
	case asked.amount > u.returnable(g):
		r.refuse(format.CodeExceedsPayment, format.SideNone)
	default:
		return asked.amount, true
	}
	return 0, false
}

// poolCredit is the credit that a refund has found in a pool. What is held counts as left. What was
// revoked from the pool counts as expired, because it may have left breakage.
type poolCredit struct{ left, expired, spent int64 }

// claimCredit finds what a grant has put into its pool. Unless the whole price has gone back,
// it leaves spent credit to claimSpent, because a chargeback makes debt of what stays.
func (w *withdrawal) claimCredit(g *grantDraft) (found poolCredit) {
	credit := w.u.creditInPool(g)
	take := func(from *grantDraft, most int64) int64 {
		n := max(0, min(credit, most))
		if n > 0 {
			w.u.priceAtFace(from)
		}
		credit -= n
		return n
	}
	claim := func(from *grantDraft, most int64) int64 {
		n := take(from, most)
		from.returns.claimed += n
		return n
	}
	for _, rollovers := range [][]*grantDraft{w.heirs, w.others} {
		for _, v := range rollovers {
			found.left += claim(v, v.left)
		}
		for _, v := range rollovers {
			found.left += claim(v, v.paidCredit()-v.spent)
		}
		for _, v := range rollovers {
			expired := w.u.expiredCredit(v)
			if n := take(v, expired); n > 0 {
				v.price.expired -= shareOf(v.price.expired, n, expired)
				v.returns.lapsed += n
				found.expired += n
			}
		}
		for _, v := range rollovers {
			if w.u.restOfPrice(g) == 0 {
				found.spent += claim(v, v.paidCredit())
			} else {
				credit -= min(credit, v.paidCredit())
			}
		}
	}
	found.expired += credit
	return found
}

// claimSpent takes money off what a payment's credit has earned in its pool, and returns how much
// that was. It claims the credit that the money had bought, so the refund of a charge does not
// bring that credit back.
func (w *withdrawal) claimSpent(g *grantDraft, amount int64) int64 {
	spent := w.u.creditInPool(g)
	worth := g.worthOf(spent)
	if amount = min(amount, worth); amount <= 0 {
		return 0
	}
	lost, credit := w.loss().sum(), spent-shareOf(spent, worth-amount, worth)
	g.returns.fromPool += credit
	for _, v := range slices.Concat(w.heirs, w.others) {
		if n := min(credit, v.paidCredit()); n > 0 {
			w.u.priceAtFace(v)
			v.returns.claimed += n
			credit -= n
		}
	}
	w.settle(saturatingAdd(lost, amount))
	return amount
}

// takeShareOfPool takes what a grant has put into its allowance's rollover. It returns the money of
// the credit that was left there, and of what had expired.
func (u *unit) takeShareOfPool(r *request, g *grantDraft, pool *withdrawal) stake {
	found := pool.claimCredit(g)
	credit := found.left + found.expired + found.spent
	g.returns.fromPool += credit
	pool.settle(g.worthOf(credit))
	u.postClaims(r, pool)
	lost := max(0, pool.loss().sum())
	paid := shareOf(lost, found.left, credit)
	return stake{paid, shareOf(lost, found.left+found.expired, credit) - paid}
}

// postClaims writes an entry for each rollover that a refund has changed.
func (u *unit) postClaims(r *request, pool *withdrawal) {
	for _, v := range pool.all {
		if v.priced && (v.value() != v.price.value || min(v.left, v.returns.claimed) > 0) {
			u.revokeClaimed(v).Op.EventTime = r.op.EventTime
		}
		if v.returns.claimed > 0 {
			u.awaitRelease(v)
		}
	}
}

// revokeClaimed takes what refunds claim of a rollover, as far as that is left. The refund's own
// entry has the money.
func (u *unit) revokeClaimed(g *grantDraft) *entryDraft {
	credit := min(g.left, g.returns.claimed)
	g.returns.claimed -= credit
	e := u.revokeAutomatically(g, credit)
	e.describeReturn(g, 0)
	e.grant.Refunded = true
	return e
}

// collectClaimed takes what refunds found held or spent in rollovers, when it comes back.
func (u *unit) collectClaimed(d *walletDraft) {
	for _, g := range d.grants {
		if min(g.left, g.returns.claimed) > 0 {
			u.revokeClaimed(g)
		}
	}
}

// settleAhead counts credit that a grant has just lost against the money that went back ahead.
func (g *grantDraft) settleAhead(credit int64) {
	remains := g.left + g.held
	worth := max(0, g.worthOf(remains+credit)-g.worthOf(remains))
	g.returns.ahead -= min(g.returns.ahead, worth)
}

// describeForfeit records a grant in an entry that takes credit whose money a refund has settled.
func (e *entryDraft) describeForfeit(g *grantDraft) {
	g.settleAhead(e.Amount)
	e.describeReturn(g, 0)
	e.grant.Refunded = true
	e.grant.Forfeited = max(0, -e.grant.Value.Change)
	g.price.expired += e.grant.Forfeited
}
