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
	share := u.takeShareOfPool(r, g)
	credit, before := g.left, g.price.value
	g.revoked += g.left + g.waiting
	g.left, g.waiting = 0, 0
	g.returns.refunded = true
	g.price.revoked += amount
	u.endRevoked(g)

	taken := saturatingAdd(before-g.value(), share.value)
	forfeited, rest := max(0, taken-amount), max(0, amount-taken)
	g.price.expired += forfeited
	cover := func(most int64) int64 {
		n := min(rest, most)
		rest -= n
		return n
	}
	g.returns.ahead += cover(g.value())
	for _, held := range share.held {
		if n := cover(held.amount); n > 0 {
			held.grant.returns.ahead += n
			u.revokeFor(r, held.grant, 0)
		}
	}
	for _, lost := range slices.Insert(share.expired, 0, pin{g, g.price.expired}) {
		n := cover(lost.amount)
		lost.grant.price.expired -= n
		forfeited -= n
	}
	g.returns.ahead += rest

	e := u.post(r, format.EntryGrantRevoked, movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger), side: format.SideDebit}, credit)
	e.describeReturn(g, amount)
	e.grant.Refunded = true
	e.grant.Forfeited = forfeited
	e.extend().Effect = u.effectFrom(first)
	r.tellAmount(credit)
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

// poolShare is the money that a grant had in rollovers: what it paid for the credit that was taken,
// and the values that are held or have expired in each.
type poolShare struct {
	value         int64
	held, expired []pin
}

// takeShareOfPool takes what a grant has put into its allowance's rollover, as far as that is left,
// and claims what is held of it.
func (u *unit) takeShareOfPool(r *request, g *grantDraft) (share poolShare) {
	heirs, _ := u.rolloversOf(g)
	credit := u.creditInPool(g)
	take := func(heir *grantDraft, most int64) int64 {
		n := max(0, min(credit, most))
		if n > 0 {
			u.priceAtFace(heir)
		}
		credit -= n
		return n
	}
	for _, heir := range heirs {
		if n := take(heir, heir.left); n > 0 {
			g.returns.fromPool += n
			value := g.price.worth(&g.grant, n)
			if len(heirs) == 1 { // no earlier rollover has spent or lost any of that credit
				u.repriceWithout(heir, n, value)
			}
			share.value += value
			u.revokeFor(r, heir, n)
		}
	}
	for _, heir := range heirs {
		if n := take(heir, heir.held-heir.unpaid()-heir.returns.claimed); n > 0 {
			g.returns.fromPool += n
			heir.returns.claimed += n
			u.awaitRelease(heir)
			share.held = append(share.held, pin{heir, min(heir.value(), heir.price.worth(&heir.grant, n))})
		}
	}
	for _, heir := range heirs {
		if n := take(heir, heir.expired); n > 0 {
			share.expired = append(share.expired, pin{heir, min(heir.price.expired, heir.price.worth(&heir.grant, n))})
		}
	}
	return share
}

// repriceWithout values a rollover as if some credit and its value had never been carried into it.
// The caller then revokes that credit.
func (u *unit) repriceWithout(heir *grantDraft, credit, value int64) {
	all := heir.amount - u.revokedByCallers(heir)
	heir.price.kept = max(0, heir.price.worth(&heir.grant, all)-value)
	heir.price.keptCredit = all - credit
}

// revokeFor takes credit from a rollover for a refund, whose own entry has the money.
func (u *unit) revokeFor(r *request, heir *grantDraft, credit int64) {
	e := u.revokeAutomatically(heir, credit)
	e.Op.EventTime = r.op.EventTime
	e.describeReturn(heir, 0)
	e.grant.Refunded = true
}

// collectClaimed takes what refunds found held in rollovers, and what has come back since.
func (u *unit) collectClaimed(d *walletDraft) {
	for _, g := range d.grants {
		if n := min(g.left, g.returns.claimed); n > 0 {
			g.returns.claimed -= n
			u.revokeAutomatically(g, n).describeForfeit(g)
		}
	}
}

// describeForfeit records a grant in an entry that takes credit whose money a refund has settled.
func (e *entryDraft) describeForfeit(g *grantDraft) {
	remains := g.left + g.held
	worth := g.price.worth(&g.grant, remains+e.Amount) - g.price.worth(&g.grant, remains)
	g.returns.ahead -= min(g.returns.ahead, worth)
	e.describeReturn(g, 0)
	e.grant.Refunded = true
	e.grant.Forfeited = max(0, -e.grant.Value.Change)
	g.price.expired += e.grant.Forfeited
}
