package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A rollover is a grant that is made of an allowance's unused credit when that ends. It ends with
// the present period, and is spent before the period's own grant.

// carriedOver takes the place of the amount in the id of a period's first rollover.
const carriedOver = -1

// carryOver carries what the allowance's grants have left when they end at an instant. After a
// change of schedule, that instant may lie within a period. Paid credit is carried first, and stays
// apart from free credit.
func (u *unit) carryOver(a *allowanceDraft, at int64, renews bool) {
	if !a.on || a.rollover == 0 {
		return
	}
	if !u.follows(rolloversKeepTheirCredit) {
		if renews {
			u.makeRollover(a, at, a.rollover, a.periodID(carriedOver), func(*grantDraft) bool { return true })
		}
		return
	}
	room := a.rollover
	for _, g := range a.wallet.grants {
		if g.origin == OriginRollover && g.expires > at && a.owns(g) {
			room -= min(room, g.left)
		}
	}
	number := carriedOver - 2*(at-a.window.start)
	room -= u.carryPriced(a, at, room, number)
	room -= u.makeRollover(a, at, room, a.periodID(number), func(g *grantDraft) bool { return !g.free && !g.wasRevoked })
	u.makeRollover(a, at, room, a.periodID(number-1), func(g *grantDraft) bool { return g.free && !g.wasRevoked })
}

// carryPriced makes a rollover for each currency in which the ending grants have a price, and
// returns their sum.
func (u *unit) carryPriced(a *allowanceDraft, at, room, number int64) (carried int64) {
	d := a.wallet
	for carried < room {
		i := slices.IndexFunc(d.grants, func(g *grantDraft) bool { return g.hasPrice() && !g.wasRevoked && a.carries(g, at) })
		if i < 0 {
			break
		}
		currency := d.grants[i].price.currency
		carried += u.makeRollover(a, at, room-carried, a.period().grantID("rollover "+currency, number), func(g *grantDraft) bool {
			return g.hasPrice() && !g.wasRevoked && g.price.currency == currency
		})
	}
	return carried
}

// carries reports whether a grant has credit that the allowance's rollover at an instant can take.
func (a *allowanceDraft) carries(g *grantDraft, at int64) bool {
	return g.left > 0 && g.expires == at && a.owns(g)
}

// makeRollover makes one rollover of up to room from the chosen grants, and returns its amount.
// Its price is the value that they lose, and its codes are those that the allowance has by then.
func (u *unit) makeRollover(a *allowanceDraft, at, room int64, id []byte, chosen func(*grantDraft) bool) int64 {
	d, rollover := a.wallet, a.termsOfGrant(OriginRollover)
	rollover.spentFirst = u.follows(rolloversKeepTheirCredit)
	var e *entryDraft
	for _, g := range d.grants {
		n := min(g.left, room-rollover.amount)
		if n == 0 || !a.carries(g, at) || !chosen(g) {
			continue
		}
		if e == nil {
			e = u.accept(u.automatic(id), EntryGrantCarried, d.owner)
		}
		g.left -= n
		g.carried += n
		e.addPart(g, n, false)
		if v := e.lastPart().Value; g.hasPrice() {
			rollover.paid = optionalPrice{money{saturatingSub(rollover.paid.amount, v.Change), v.Currency}, true}
		}
		rollover.amount += n
		rollover.free = rollover.free || g.free
	}
	if e != nil {
		g := u.newGrant(e, d, id, &rollover)
		g.left = g.amount
		e.describeGrant(g)
		d.sort()
	}
	return rollover.amount
}
