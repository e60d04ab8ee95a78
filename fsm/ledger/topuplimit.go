package ledger

import (
	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// This file decides which limits a policy gets, and what counts against a limit that is new or has
// another window.

// defaultCount is the limit of a policy that states none.
var defaultCount = Cap{Window: int64(limits.DefaultTopUpWindow), Limit: limits.DefaultTopUpCount}

// isDefaultLimit reports whether a policy's limits are those that it gets if it states none. The
// default is stored like any other count, so a read that is sent back changes nothing.
func isDefaultLimit(count, sum Cap) bool { return count == defaultCount && sum.Window == 0 }

func (p *topUpPolicy) hasLimit() bool {
	return p.caps[CapCount].Window != 0 || p.caps[CapSum].Window != 0
}

// limitsOf returns the limits that an operation gives a policy. A policy from before cluster
// version 13 may have none, and stays so until everyPolicyHasALimit.
func (u *unit) limitsOf(r *request, p *policyDraft) [MaxCaps]Cap {
	mayHaveNone := p.before.on && !p.before.hasLimit() || !u.isGuarded(r)
	if r.op.Caps != [MaxCaps]Cap{} || mayHaveNone && !u.follows(everyPolicyHasALimit) {
		return r.op.Caps
	}
	return [MaxCaps]Cap{CapCount: defaultCount}
}

// limitOldPolicy gives the default count to a policy that was just read, and has no limit. The
// record gets it with its next change, so that the raise itself does no work for each policy.
func (u *unit) limitOldPolicy(p *policyDraft) {
	if p.on && !p.hasLimit() && u.follows(everyPolicyHasALimit) {
		u.takeLimits(p, [MaxCaps]Cap{CapCount: defaultCount})
		p.before.caps = p.caps
	}
}

// noteStatedCount remembers whether a caller has stated a count that looks like the default. What a
// restore brings back has every count, stated or not.
func (u *unit) noteStatedCount(r *request, p *policyDraft) {
	if u.follows(statedCountsAreTerms) && u.isGuarded(r) {
		u.memoryOf(p).statesCount = r.op.Caps[CapCount] == defaultCount
	}
}

// checkTopUpsInARow refuses terms that would charge a card many times in a row, unless they state a
// limit. A policy that has such terms already may keep them.
func (u *unit) checkTopUpsInARow(r *request, p *policyDraft, keepsDefault bool) bool {
	op, threshold := r.op, r.op.GetTopUp().Threshold
	least := (threshold-1)/limits.TopUpsInARow + 1
	statesLimit := op.Caps[CapSum].Window != 0 || op.Caps[CapCount].Window != 0 && !keepsDefault
	if op.Amount == 0 || op.Amount >= least || statesLimit || !u.isGuarded(r) {
		return true
	}
	hadOwnLimit := p.hasLimit() && !isDefaultLimit(p.caps[CapCount].Cap, p.caps[CapSum].Cap)
	if op.Amount == p.amount && threshold == p.threshold && !hadOwnLimit {
		return true
	}
	r.refuseAmount(CodeTopUpTooSmall, SideCredit, op.Amount, least)
	return false
}

// takeLimits gives a policy its limits. A limit whose window stays keeps its count.
func (u *unit) takeLimits(p *policyDraft, caps [MaxCaps]Cap) {
	for i, c := range caps {
		switch was := &p.caps[i]; {
		case c.Window == 0:
			*was = capState{}
		case c.Window == was.Window:
			was.Limit = c.Limit
		case u.follows(policiesRememberTopUps):
			*was = u.replaceLimit(p, i, c)
		default:
			*was = u.newCap(c)
		}
	}
}

// replaceLimit returns the state of a limit that is new, or has another window. What the old limit
// has counted is more exact than the archive, but covers only the old window.
func (u *unit) replaceLimit(p *policyDraft, limit int, terms Cap) capState {
	was, remembered := p.caps[limit], u.rememberedBy(p, limit)
	next := carryOver(was, terms, remembered, u.now())
	if was.Window > terms.Window {
		return next
	}
	withArchive := carryOver(capState{}, terms, append(remembered, u.memoryOf(p).archive.countedBy(limit)...), u.now())
	if withArchive.sum() > next.sum() {
		return withArchive
	}
	return next
}

// rememberPayment notes a top-up that has just succeeded.
func (u *unit) rememberPayment(p *policyDraft, amount int64) {
	if u.follows(policiesRememberTopUps) {
		m := u.memoryOf(p)
		if oldest := m.paid[len(m.paid)-1]; oldest.at != 0 && u.follows(limitsCountAllPayments) {
			m.archive.add(oldest, u.now())
		}
		pushFront(m.paid[:], countedTopUp{u.now(), amount})
		m.reason, m.reasonCard = "", 0
	}
}

// rememberedBy returns what the top-ups that a policy remembers add to one of its limits.
func (u *unit) rememberedBy(p *policyDraft, limit int) (list []countedTopUp) {
	add := func(at, amount int64) {
		if at != 0 {
			list = append(list, countedTopUp{at, [MaxCaps]int64{CapCount: 1, CapSum: amount}[limit]})
		}
	}
	m := u.memoryOf(p)
	for _, t := range m.paid {
		add(t.at, t.amount)
	}
	for _, at := range m.tries {
		add(at, 0)
	}
	if p.open != 0 {
		d := u.openTopUpAt(p.open - 1)
		add(d.created, d.amount)
	}
	return list
}

// carryOver returns the cap that takes the place of c, which may be unset. It counts the remembered
// top-ups from their own times, and whatever else c counts from the latest time that is possible.
func carryOver(c capState, terms Cap, remembered []countedTopUp, now int64) capState {
	next := capState{Cap: terms}
	next.newest = next.number(now)
	for _, t := range remembered {
		next.addAt(t.at, t.amount)
	}
	if c.Window == 0 {
		return next
	}
	c.pass(now)
	for _, t := range remembered {
		c.giveBack(t.at, t.amount)
	}
	for n := max(0, c.newest-bucketsPerWindow); n <= c.newest; n++ {
		next.addAt(min(now, saturatingAdd(n*c.width(), c.width()-1)), c.sums[n%capBuckets])
	}
	return next
}

// addAt adds an amount at an earlier time, if it still counts.
func (c *capState) addAt(at, amount int64) {
	if n := c.number(at); n >= c.newest-bucketsPerWindow {
		c.addTo(n, amount)
	}
}

// uncountTries takes the declined top-ups of the policy's card out of its count.
func (u *unit) uncountTries(p *policyDraft) {
	m, c := u.memoryOf(p), &p.caps[CapCount]
	for _, at := range m.tries {
		if at != 0 && c.Window != 0 {
			c.pass(u.now())
			c.giveBack(at, 1)
		}
	}
	clear(m.tries[:])
}
