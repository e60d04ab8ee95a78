package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// Credit is never worth more than what stays of its payment. Money goes back in whole coins, credit
// in whole minor units, and each value is rounded. So deferred value and breakage can come to
// exceed the money that stays, and the revenue report would take that *overvalue* from what was
// earned. A *write-down* takes it from the deferred value instead, and then from the breakage.

// sharersOf returns the grants that share a grant's money: its pool, or the grant alone.
func (u *unit) sharersOf(g *grantDraft) []*grantDraft {
	if !g.isInPool() || g.created {
		return []*grantDraft{g}
	}
	return u.poolOf(g)
}

// overvalue returns by how much the stored values and the breakage of some sharers exceed the money
// that stays. It is negative if they have earned something.
func (u *unit) overvalue(sharers []*grantDraft) (sum int64) {
	carriedAt := map[int64]int64{}
	for _, g := range sharers {
		stays := u.restOfPrice(g)
		if g.origin == format.OriginRollover {
			stays = g.priceOfForgotten(carriedAt) - g.revokedMoney()
		}
		carriedAt[g.expires] += g.carried
		kept := g.left + g.held + g.expired
		if g.priced {
			kept = saturatingAdd(g.price.value, g.price.expired)
		}
		sum = saturatingAdd(sum, saturatingSub(kept, stays))
	}
	return sum
}

// mayBeOvervalued notes a grant that has returned money, or has got credit back. A grant that has
// only been spent needs no check.
func (u *unit) mayBeOvervalued(g *grantDraft) {
	isPlain := g.revoked+g.expired+g.carried == 0 && g.hasFirstRate()
	if g.priced && !g.standIn && !isPlain && u.follows(overvalueIsWrittenDown) && !slices.Contains(u.unchecked, g) {
		u.unchecked = append(u.unchecked, g)
	}
}

// writeDown ends an operation. It writes an entry for each grant that gives up some overvalue.
func (u *unit) writeDown() {
	for _, g := range u.unchecked {
		sharers := u.sharersOf(g)
		rest := u.overvalue(sharers)
		for _, v := range slices.Backward(sharers) {
			if v.priced && min(rest, v.price.value) > 0 {
				rest -= u.writeDownBy(u.openSharer(g, v), min(rest, v.price.value), 0)
			}
		}
		for _, v := range slices.Backward(sharers) {
			if v.priced && min(rest, v.price.expired) > 0 {
				rest -= u.writeDownBy(u.openSharer(g, v), 0, min(rest, v.price.expired))
			}
		}
	}
	u.unchecked = u.unchecked[:0]
}

// openSharer returns the unit's draft of one of a grant's sharers, which may be only a copy.
func (u *unit) openSharer(g, sharer *grantDraft) *grantDraft {
	if sharer == g {
		return g
	}
	return u.openGrantAt(g.wallet, sharer.slot)
}

// writeDownBy lowers a grant's deferred value and its breakage, and returns the sum of both. Its
// entry also takes off what revaluePart has added.
func (u *unit) writeDownBy(g *grantDraft, value, breakage int64) int64 {
	g.returns.ahead += value
	g.price.expired -= breakage
	e := u.revokeAutomatically(g, 0)
	e.describeReturn(g, 0)
	e.grant.Refunded, e.grant.Forfeited = true, -breakage
	return value + breakage
}

// takeOvervalue is the write-down of a chargeback. The disputes record it, so that the reversal of
// the chargeback undoes it.
func (c *claim) takeOvervalue(v *disputeDraft, pool *withdrawal) {
	g := c.payment
	rest := c.overvalue(c.sharersOf(g))
	for _, changed := range append([]*grantDraft{g}, pool.all...) {
		if changed.priced { // the chargeback's entry has not stored its value yet
			rest += changed.value() - changed.price.value
		}
	}
	value := max(0, min(rest, g.value()))
	g.returns.ahead += value
	v.repriced += value
	breakage := max(0, min(rest-value, g.price.expired))
	g.price.expired -= breakage
	v.breakage += breakage
	if g.isInPool() {
		pool.takeLacking(g, max(0, rest-value-breakage))
	}
}
