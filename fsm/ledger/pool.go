package ledger

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// The paid rollovers of an allowance in one currency are one *pool*. Nothing records whose credit
// is in it. So the money that can go back is limited by what was paid into it, and a payment that
// goes back takes its credit wherever the pool still has some.

// poolOf returns the rollovers of a grant's pool and the grants that were carried into them, oldest
// first. There may be thousands, so those that the unit has not opened are only copies.
func (u *unit) poolOf(g *grantDraft) (pool []*grantDraft) {
	opened := u.openedBySlot()
	for _, slot := range u.state.grantsOfAllowances(g.account) {
		v := opened[slot]
		if v == nil {
			v = &grantDraft{grant: u.state.grants.at(slot), wallet: g.wallet, slot: slot}
			u.state.readExtras(slot, &v.grantExtras)
			if at, ok := u.state.prices.slotOfGrant(slot); ok {
				v.price = &priceDraft{price: u.state.prices.at(at)}
			}
		}
		if v.isInPool() && v.allowance == g.allowance && v.currency() == g.currency() {
			pool = append(pool, v)
		}
	}
	return pool
}

func (g *grant) isInPool() bool {
	return !g.free && (g.carried > 0 || g.origin == format.OriginRollover)
}

// returnable returns how much money can still go back for a paid grant. What went back for a
// rollover counts against the payments before it, all together.
func (u *unit) returnable(g *grantDraft) int64 {
	most := u.restOfPrice(g)
	if !g.isInPool() {
		return most
	}
	if g.origin == format.OriginRollover && g.priced { // a dispute that was won may have added to it
		most = max(most, g.price.value)
	}
	var paid int64
	carriedAt := map[int64]int64{}
	for _, v := range u.poolOf(g) {
		if v.origin == format.OriginRollover {
			paid = max(0, saturatingAdd(paid, v.priceOfForgotten(carriedAt))-v.revokedMoney())
		} else {
			paid = saturatingAdd(paid, u.restOfPrice(v))
		}
		carriedAt[v.expires] += v.carried
		if v.first >= g.first {
			most = min(most, paid)
		}
	}
	return most
}

// priceOfForgotten returns what forgotten grants have paid into a rollover. carriedAt has the
// credit that the pool's older grants have carried over, by their ends.
func (g *grantDraft) priceOfForgotten(carriedAt map[int64]int64) int64 {
	price := g.amount
	if g.priced {
		price = g.price.amount
	}
	return shareOf(price, max(0, g.amount-carriedAt[g.grant.created]), g.amount)
}

// revokedMoney returns what has gone back in the revocations of a paid grant.
func (g *grantDraft) revokedMoney() int64 {
	if !g.priced {
		return g.revoked
	}
	return g.price.revoked
}

// goneWithRollovers returns how much of the money that a payment lacks may have gone back in the
// revocations of its pool's rollovers.
func (u *unit) goneWithRollovers(g *grantDraft, lacking int64) (gone int64) {
	if lacking <= 0 || !g.isInPool() {
		return 0
	}
	for _, v := range u.poolOf(g) {
		if v.origin == format.OriginRollover && v != g {
			gone = saturatingAdd(gone, v.revokedMoney())
		}
	}
	return min(gone, lacking)
}

// creditInPool returns what a grant has put into its pool, less what went back with its payment.
func (u *unit) creditInPool(g *grantDraft) int64 {
	ofPayment := u.disputesWith(g.wallet.owner, disputePayment, g.first)
	disputed := sumTaken(ofPayment, func(v *disputeDraft) bool { return v.payment == g.first && !v.isOn(g) })
	return max(0, g.carried-g.returns.fromPool-disputed.credit())
}

// rolloversOf opens the rollovers of a grant's pool that have more than passed their credit on:
// those that the grant was carried into, directly or through others, and the rest. If an entry
// cannot name them all, those that still have credit go first.
func (u *unit) rolloversOf(g *grantDraft) (heirs, others []*grantDraft) {
	if g.carried == 0 {
		return nil, nil
	}
	var list []*grantDraft
	ends := map[int64]bool{g.expires: true}
	for _, v := range u.poolOf(g) {
		if v.origin != format.OriginRollover || v == g {
			continue
		}
		if ends[v.grant.created] && v.carried > 0 {
			ends[v.expires] = true
		}
		if v.carried+v.revoked < v.amount || v.priced && v.price.expired > 0 {
			list = append(list, v)
		}
	}
	slices.SortStableFunc(list, func(a, b *grantDraft) int {
		return cmp.Or(cmp.Compare(bit(b.active()), bit(a.active())), cmp.Compare(bit(ends[b.grant.created]), bit(ends[a.grant.created])))
	})
	for _, v := range list[:min(len(list), format.MaxParts-1)] {
		if ends[v.grant.created] {
			heirs = append(heirs, u.openGrantAt(g.wallet, v.slot))
		} else {
			others = append(others, u.openGrantAt(g.wallet, v.slot))
		}
	}
	return heirs, others
}
