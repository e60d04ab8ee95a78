package ledger

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A pool values all credit at its average price, but a payment that goes back takes its own price
// out. What remains in the pool shares the difference, whether it is left, spent or has expired.

// stake is the money in a rollover: that of its paidCredit, and its breakage.
type stake struct{ paid, expired int64 }

// paidCredit returns what a grant has left, holds or has spent, unless its payment has gone back.
func (g *grantDraft) paidCredit() int64 {
	return max(0, g.left+g.held+g.spent-g.unpaid()-g.returns.claimed)
}

// expiredCredit returns what has expired of a grant, unless its payment has gone back.
func (u *unit) expiredCredit(g *grantDraft) int64 {
	return g.expired - u.takenFrom(g).expired - g.returns.lapsed
}

func (g *grantDraft) stake() stake {
	if !g.priced {
		return stake{g.paidCredit(), g.expired}
	}
	return stake{g.worthOf(g.paidCredit()), g.price.expired}
}

// setRate gives a grant a value for all of its paid credit.
func (g *grantDraft) setRate(value, credit int64) {
	g.price.kept = value
	g.price.keptCredit = credit
}

// withdrawal is a pool while a payment takes its credit out.
type withdrawal struct {
	u *unit
	// heirs and others are as in rolloversOf. all also has the grants that takeLacking adds, and
	// before the stake that each of all had.
	heirs, others, all []*grantDraft
	before             []stake
}

func (u *unit) beginWithdrawal(payment *grantDraft) *withdrawal {
	w := &withdrawal{u: u}
	w.heirs, w.others = u.rolloversOf(payment)
	w.all = slices.Concat(w.heirs, w.others)
	for _, g := range w.all {
		w.before = append(w.before, g.stake())
	}
	return w
}

// lossOf returns what the grant at a place in all has lost so far.
func (w *withdrawal) lossOf(i int) stake {
	now := w.all[i].stake()
	return stake{w.before[i].paid - now.paid, w.before[i].expired - now.expired}
}

func (w *withdrawal) loss() (sum stake) {
	for i := range w.all {
		lost := w.lossOf(i)
		sum.paid = saturatingAdd(sum.paid, lost.paid)
		sum.expired = saturatingAdd(sum.expired, lost.expired)
	}
	return sum
}

func (s stake) sum() int64 { return saturatingAdd(s.paid, s.expired) }

// settle makes the pool lose a price in all, as far as it has that much. Money for which no credit
// remains is breakage.
func (w *withdrawal) settle(price int64) {
	gain := w.loss().sum() - price
	if max(gain, -gain) <= 1 { // both are rounded
		return
	}
	gain = w.share(w.others, w.share(w.heirs, gain))
	if i := slices.IndexFunc(w.all, (*grantDraft).hasPrice); i >= 0 && gain > 0 {
		w.all[i].price.expired += gain
	}
}

// takeLacking takes money off the breakage of the pool's other grants, and then off its rollovers.
// A payment lacks that money because it has gone back for another grant already.
func (w *withdrawal) takeLacking(payment *grantDraft, lacking int64) (taken int64) {
	if lacking == 0 {
		return 0
	}
	for _, v := range w.u.poolOf(payment) {
		n := min(lacking-taken, v.stake().expired)
		if n <= 0 || v == payment {
			continue
		}
		if !slices.Contains(w.all, v) {
			if len(w.all) >= format.MaxParts-1 {
				continue
			}
			v = w.u.openGrantAt(payment.wallet, v.slot)
			w.all = append(w.all, v)
			w.before = append(w.before, v.stake())
		}
		w.u.priceAtFace(v)
		v.price.expired -= n
		taken += n
	}
	return lacking + w.share(w.others, w.share(w.heirs, taken-lacking))
}

// postValues writes an entry for each rollover whose value has changed.
func (w *withdrawal) postValues() {
	for _, v := range w.all {
		if v.priced && v.value() != v.price.value {
			w.u.revokeClaimed(v)
		}
	}
}

// share divides a gain among rollovers by their credit, or a loss by their money. It returns what
// they cannot take.
func (w *withdrawal) share(rollovers []*grantDraft, gain int64) (rest int64) {
	weights := make([]stake, len(rollovers))
	var total int64
	for i, g := range rollovers {
		switch {
		case !g.hasPrice():
		case gain > 0:
			weights[i] = stake{g.paidCredit(), w.u.expiredCredit(g)}
		default:
			weights[i] = g.stake()
		}
		if g.returns.refunded { // a caller has said what its credit was worth
			weights[i].paid = 0
		}
		total = saturatingAdd(total, weights[i].sum())
	}
	next := func(weight int64) int64 {
		weight = min(weight, total)
		n := shareOf(max(gain, -gain), weight, total)
		if gain < 0 {
			n = -min(n, weight)
		}
		gain -= n
		total -= weight
		return n
	}
	for i, g := range rollovers {
		if n := next(weights[i].paid); n != 0 {
			g.setRate(g.stake().paid+n, g.paidCredit())
		}
		if n := next(weights[i].expired); n != 0 {
			g.price.expired += n
		}
	}
	return gain
}

// atFirstRate returns what the paid credit that a dispute took was worth when its grant was made.
func (v *disputeDraft) atFirstRate(g *grantDraft) int64 {
	return shareOf(g.price.amount, v.left+v.debt, g.amount)
}

// restoreStake gives a grant the money that a dispute took, before its credit comes back. It
// returns the part that is breakage, which includes money for which there is no credit. A dispute
// can also add money to a rollover. That is taken back, and lacking is what the grant cannot cover.
func (v *disputeDraft) restoreStake(g *grantDraft) (breakage, lacking int64) {
	breakage = v.breakage
	if v.payment == g.first { // see takeFromRefunded
		ahead := min(v.repriced, g.returns.ahead)
		g.returns.ahead -= ahead
		breakage += v.repriced - ahead
	}
	if g.origin == format.OriginRollover && g.price.keptCredit > 0 {
		value := g.stake().paid + v.atFirstRate(g) + v.repriced
		if credit := g.paidCredit() + v.left + v.debt; credit > 0 {
			g.setRate(max(0, value), credit)
			value = min(0, value)
		}
		breakage += value
	}
	if breakage < 0 {
		lacking = max(0, -breakage-g.price.expired)
		breakage += lacking
	}
	g.price.expired += breakage
	return breakage, lacking
}
