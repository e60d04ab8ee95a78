package ledger

import (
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

// declineTopUp ends a top-up for which nothing was charged. It still counts as an attempt, but not
// towards the sum.
func (u *unit) declineTopUp(r *request, t *accountDraft, d *topUpDraft) {
	p := u.openPolicy(t)
	p.uncount(&d.topUp, format.CapSum, d.amount, u.now())
	p.closeTopUp()
	p.declines++
	if p.on {
		p.rest = u.state.expiry(u.waitAfterDecline(p))
		p.look = p.rest
	}
	needsCharge := p.on && p.declines >= declinesUntilCharge && u.follows(declinedCardsRest)
	if needsCharge {
		p.need = needAfterUse
		t.used = false
		t.flags &^= flagCharged // otherwise an expiry would make a top-up due
	}
	d.end(TopUpDeclined, u.now())
	u.acceptTopUp(r, format.EntryTopUpDeclined, t, d, p.rest).Details.TopUp.NeedsCharge = needsCharge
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

// movesOnlyThreshold reports whether new terms differ from the earlier ones in the threshold alone.
// They ask the same card for the same money, so its wait and its count of declines stay.
func (p *policyDraft) movesOnlyThreshold(before topUpPolicy, flagsBefore uint32) bool {
	moved := before.threshold != p.threshold
	before.threshold = p.threshold
	return moved && p.topUpPolicy == before && p.owner.flags == flagsBefore
}
