package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// takeByGuess does the same as takeFor before cluster version 5. What was revoked of a rollover
// counts against each payment in it, and credit that cannot be found counts as spent.
func (c *claim) takeByGuess(r *request) bool {
	g, t := c.payment, c.payment.wallet.owner
	heirs, revokedThere := c.heirsOf(g)
	earlier := c.chargedBack(t, g.first)
	restOfCredit := g.amount - c.revokedByCallers(g) - revokedThere - earlier.credit()
	restOfMoney := g.price.amount - g.price.revoked - g.price.worth(&g.grant, revokedThere) - earlier.money
	amount, ok := c.disputedMoney(r, t, money{restOfMoney, g.price.currency})
	if !ok {
		return false
	}
	c.credit = shareOf(max(0, restOfCredit), amount, restOfMoney)
	c.carried = max(0, c.creditInPool(g)-revokedThere)
	c.disputeOn(g).money = amount
	c.takeFrom(append([]*grantDraft{g}, heirs...))
	c.leaveUnpaid(g, c.credit)
	return true
}

// heirsOf opens the rollovers that a grant's credit was carried into, directly or through others,
// as many as an entry can name. revoked is how much of that credit callers may have revoked there.
func (u *unit) heirsOf(g *grantDraft) (heirs []*grantDraft, revoked int64) {
	if g.carried == 0 {
		return nil, 0
	}
	ends := []int64{g.expires}
	for _, slot := range u.state.grantsFrom(g.account, g.first) {
		stored := u.state.grants.at(slot)
		if stored.origin != format.OriginRollover || stored.free || !slices.Contains(ends, stored.created) ||
			len(heirs) == format.MaxParts-1 {
			continue
		}
		heir := u.openGrantAt(g.wallet, slot)
		if heir.currency() != g.currency() || heir.allowance != g.allowance {
			continue
		}
		heirs = append(heirs, heir)
		revoked += min(g.carried-revoked, u.revokedByCallers(heir))
		if heir.carried > 0 {
			ends = append(ends, heir.expires)
		}
	}
	return heirs, revoked
}
