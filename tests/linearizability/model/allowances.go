package model

import (
	"slices"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// An account has at most one allowance with a name. The periods and the codes of an allowance never
// change, and it has no price.

type allowance struct {
	// terms is nil if the allowance is off.
	terms *ballastv1.SetAllowance
	// end is that of the newest period. granted is what that period has had, and taken what
	// prorating took back.
	end, granted, taken int64
	// inForce is the amount that was prorated last, or 0. excess is what the period has had beyond
	// its share.
	inForce, excess int64
}

func (a *allowance) length() int64 {
	length, _ := time.ParseDuration(a.terms.GetEvery()) // the load writes it so
	return int64(length)
}

func (b *Books) setAllowance(op *ballastv1.SetAllowance) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	place := min(1, len(op.GetName()))
	answer, own := b.changed(a, ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET), &a.allowances[place]
	if op.GetOff() {
		own.terms = nil
		return answer
	}
	running := own.end > b.now && (own.terms != nil || own.granted > 0)
	if own.terms = op; !running {
		*own = allowance{terms: op, end: periodStart(op.GetFrom(), own.length(), b.now) + own.length()}
	}
	switch {
	case op.GetProrate():
		b.prorate(a, place)
	case !running || op.GetNow():
		b.fillPeriod(a, place)
	}
	return answer
}

// fillPeriod grants what the present period lacks of the amount, which is then in force.
func (b *Books) fillPeriod(a *account, place int) {
	own := &a.allowances[place]
	lacks := own.terms.GetAmount() - own.granted + own.taken
	if granted := b.grantPeriod(a, place, lacks); granted > 0 {
		own.inForce, own.excess = own.terms.GetAmount(), granted-lacks
	}
}

// prorate grants or takes the share of the new amount's difference for the rest of the period.
func (b *Books) prorate(a *account, place int) {
	own := &a.allowances[place]
	if own.inForce == 0 {
		own.inForce = own.granted - own.taken
	}
	share := (own.terms.GetAmount() - own.inForce) * (own.end - b.now) / own.length()
	own.inForce = own.terms.GetAmount()
	own.excess -= share
	if share > 0 {
		own.excess += b.grantPeriod(a, place, min(share, -own.excess))
		return
	}
	wanted := min(-share, own.excess)
	for i := range slices.Backward(b.grants) {
		g := &b.grants[i]
		if n := min(wanted, g.left); n > 0 && g.account == a.id && g.allowance == place+1 && !g.carried {
			b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED, from: a.id, amount: n}, 0)
			g.left, wanted, own.taken, own.excess = g.left-n, wanted-n, own.taken+n, own.excess-n
		}
	}
}

// grantOf returns the terms of a grant of an allowance's present period.
func (a *account) grantOf(place int) grant {
	own := &a.allowances[place]
	return grant{
		account: a.id, expires: own.end, priority: priorityOf(own.terms.Priority), free: own.terms.GetFree(), only: own.terms.GetOnly(),
		allowance: place + 1,
	}
}

// grantPeriod grants an amount, cut to fit the ceiling, and returns what it has granted.
func (b *Books) grantPeriod(a *account, place int, amount int64) int64 {
	if amount = min(amount, b.ceilingRoom(a.id)); amount <= 0 {
		return 0
	}
	a.allowances[place].granted += amount
	b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED, to: a.id, amount: amount}, 0)
	b.addGrant(a, amount, a.grantOf(place))
	return amount
}

// endAndRenew carries the unused rest of the periods that end at an instant over, ends grants, and
// grants the next periods.
func (b *Books) endAndRenew(a *account, at int64) {
	var renewed []int
	for place, own := range a.allowances {
		if own.terms != nil && own.end == at {
			a.allowances[place] = allowance{terms: own.terms, end: at + own.length()}
			b.carryOver(a, place, at)
			renewed = append(renewed, place)
		}
	}
	b.expireGrants(a.id, at)
	for _, place := range renewed {
		b.fillPeriod(a, place)
	}
}

func (b *Books) carryOver(a *account, place int, at int64) {
	room := a.allowances[place].terms.GetRollover()
	for _, free := range []bool{false, true} {
		unused := b.inOrder(a.id, func(g *grant) bool { return g.allowance == place+1 && g.expires == at && g.free == free })
		carried, _ := split(unused, room)
		if len(carried) == 0 {
			continue
		}
		for _, p := range carried {
			b.grants[p.grant].left -= p.amount
		}
		room -= sum(carried)
		g := a.grantOf(place)
		g.left, g.free, g.carried = sum(carried), free, true
		b.grants = append(b.grants, g)
		b.Postings.add(ballastv1.EntryKind_ENTRY_KIND_GRANT_CARRIED, "", a.id, posting{inGrants: sum(carried)})
	}
}
