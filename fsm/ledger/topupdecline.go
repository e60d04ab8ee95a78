package ledger

import (
	"bytes"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file decides how long a declined card is left alone. Card networks allow about 15 retries in
// 30 days, and charge fees beyond that. With the default back-off, these limits make 11 tries.
const (
	// longestWait is where the doubling of the back-off stops.
	longestWait = int64(7 * 24 * time.Hour)
	// declinesUntilCharge is the number of declines in a row from which a try needs a new charge.
	declinesUntilCharge = 8
)

// declineTopUp ends a top-up for which nothing was charged. It does not count towards the sum. It
// still counts as an attempt, unless a stop has kept it from the card.
func (u *unit) declineTopUp(r *request, t *accountDraft, d *topUpDraft) {
	p := u.openPolicy(t)
	p.uncount(&d.topUp, format.CapSum, d.amount, u.now())
	p.closeTopUp()
	d.end(TopUpDeclined, u.now())
	var until int64
	var needsCharge bool
	switch {
	case foundNothing(r.op, d):
		p.uncount(&d.topUp, format.CapCount, 1, u.now())
	case u.follows(declinesBelongToTheirCard) && u.hasAnotherCard(p, d):
	default:
		needsCharge = u.countDecline(p)
		until = p.rest
	}
	u.acceptTopUp(r, format.EntryTopUpDeclined, t, d, until).Details.TopUp.NeedsCharge = needsCharge
}

// hasAnotherCard reports whether the policy's card has changed since a top-up was opened.
func (u *unit) hasAnotherCard(p *policyDraft, d *topUpDraft) bool {
	tried := topUpPayment(u.state.topUps.table.Get(uint64(d.slot)))
	return !bytes.Equal(tried, p.payment[:p.paymentLen])
}

// countDecline starts the wait after a decline of the policy's card. It reports whether the next
// try needs a new charge too.
func (u *unit) countDecline(p *policyDraft) (needsCharge bool) {
	p.declines++
	if !p.on && !u.follows(declinesOutlastThePolicy) {
		return false
	}
	p.rest = u.state.expiry(u.waitAfterDecline(p))
	if p.on {
		p.look = p.rest
	}
	if p.declines < declinesUntilCharge || !u.follows(declinedCardsRest) {
		return false
	}
	p.need = needAfterUse
	p.owner.used = false
	p.owner.flags &^= flagCharged // otherwise an expiry would make a top-up due
	return true
}

// waitAfterDecline returns the back-off, doubled for each earlier decline in a row.
func (u *unit) waitAfterDecline(p *policyDraft) int64 {
	wait := p.backOff
	for n := p.declines; n > 1 && wait < longestWait && u.follows(declinedCardsRest); n-- {
		wait = min(2*wait, longestWait)
	}
	return wait
}

// keepsDeclines reports whether a unit has removed a policy and set the same terms again. That
// renews the ids after a restore, and must not give a declined card its first tries again. removed
// is the policy between the two operations. The cap on the count may differ, because a restore
// repeats the tries of days within a moment.
func (u *unit) keepsDeclines(p *policyDraft, removed topUpPolicy) bool {
	if !u.follows(declinedCardsRest) || !p.before.on || removed.on {
		return false
	}
	removed.on, removed.caps[format.CapCount] = true, p.caps[format.CapCount]
	changedFlags := u.state.storedAccount(p.account).flags ^ p.owner.flags
	return p.topUpPolicy == removed && changedFlags&flagTopUpIgnoresHolds == 0
}

// asksTheSameAgain reports whether new terms only move the threshold, or switch the earlier terms
// on again. They ask the same card for the same money, so its wait and its count of declines stay.
func (u *unit) asksTheSameAgain(p *policyDraft, before topUpPolicy, flagsBefore uint32) bool {
	moved := before.threshold != p.threshold && u.follows(thresholdsKeepDeclines)
	switchedOn := !before.on && u.follows(declinesOutlastThePolicy)
	before.threshold = p.threshold
	if switchedOn {
		before.on = true
		flagsBefore |= flagTopUp
	}
	return (moved || switchedOn) && p.topUpPolicy == before && p.owner.flags == flagsBefore
}
