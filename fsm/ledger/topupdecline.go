package ledger

import (
	"bytes"
	"slices"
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
	// cardTestDeclines is the number of declines within cardTestWindow, on any cards, from which
	// new terms open no top-up.
	cardTestDeclines = 5
	cardTestWindow   = int64(24 * time.Hour)
)

// declineTopUp ends a top-up for which nothing was charged. It does not count towards the sum. It
// still counts as an attempt, unless a stop has kept it from the card, or the card has changed.
func (u *unit) declineTopUp(r *request, t *accountDraft, d *topUpDraft) {
	p := u.openPolicy(t)
	p.uncount(&d.topUp, format.CapSum, d.amount, u.now())
	p.closeTopUp()
	d.end(TopUpDeclined, u.now())
	var until int64
	var needsCharge bool
	if foundNothing(r.op, d) {
		p.uncount(&d.topUp, format.CapCount, 1, u.now())
	} else {
		until, needsCharge = u.countFailure(p, d, r.op.GetTerms())
	}
	e := u.acceptTopUp(r, format.EntryTopUpDeclined, t, d, until)
	e.Details.TopUp.NeedsCharge = needsCharge
	if said := r.op.GetTerms(); said.Final || said.Reason != "" {
		terms := &format.Terms{Final: said.Final, Reason: said.Reason}
		d.price.addTo(terms)
		e.extend().Terms = terms
	}
}

// countFailure counts a top-up that has failed against its card. It returns the end of the wait
// that this starts, or 0, and whether the next try needs a new charge too.
func (u *unit) countFailure(p *policyDraft, d *topUpDraft, said *format.Terms) (until int64, needsCharge bool) {
	if u.follows(declinesBelongToTheirCard) && u.hasAnotherCard(p, d) {
		if u.follows(declinesFollowTheCard) {
			u.rememberDecline(p, d, said)
			p.uncount(&d.topUp, format.CapCount, 1, u.now())
			u.waitForCardTests(p)
		}
		return 0, false
	}
	if u.follows(declinesFollowTheCard) {
		u.rememberDecline(p, d, said)
		pushFront(u.memoryOf(p).tries[:], d.created)
	}
	needsCharge = u.countDecline(p)
	return p.rest, needsCharge
}

// rememberDecline notes that a top-up's card was declined. That may be an earlier card than the
// policy's, to which the customer could return.
func (u *unit) rememberDecline(p *policyDraft, d *topUpDraft, said *format.Terms) {
	m, card := u.memoryOf(p), hashOfCard(u.cardOf(d))
	pushFront(m.declinedAt[:], u.now())
	m.reason, m.reasonCard = said.Reason, card
	if said.Final && !slices.Contains(m.deadCards[:], card) {
		pushFront(m.deadCards[:], card)
	}
}

// hasDeadCard reports whether the policy's card has had a final decline.
func (u *unit) hasDeadCard(p *policyDraft) bool {
	dead := u.memoryOf(p).deadCards[:]
	return dead[0] != 0 && slices.Contains(dead, hashOfCard(p.card()))
}

// reviveCard forgets the final decline of the policy's card. Earlier cards stay dead.
func (u *unit) reviveCard(p *policyDraft) {
	m, card := u.memoryOf(p), hashOfCard(p.card())
	if i := slices.Index(m.deadCards[:], card); i >= 0 {
		copy(m.deadCards[i:], m.deadCards[i+1:])
		m.deadCards[len(m.deadCards)-1] = 0
	}
	m.reason, m.reasonCard = "", 0
}

// waitForCardTests makes new terms wait while the account has too many recent declines. Otherwise a
// thief could try one card after another.
func (u *unit) waitForCardTests(p *policyDraft) {
	oldest := u.memoryOf(p).declinedAt[cardTestDeclines-1]
	if until := saturatingAdd(oldest, cardTestWindow); oldest != 0 && until > u.now() {
		p.rest = max(p.rest, until)
	}
}

func (p *topUpPolicy) card() []byte { return p.payment[:p.paymentLen] }

// cardOf returns the payment reference with which a top-up was opened.
func (u *unit) cardOf(d *topUpDraft) []byte {
	return topUpPayment(u.state.topUps.table.Get(uint64(d.slot)))
}

// hasAnotherCard reports whether the policy's card has changed since a top-up was opened.
func (u *unit) hasAnotherCard(p *policyDraft, d *topUpDraft) bool {
	return !bytes.Equal(u.cardOf(d), p.card())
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

// restartTries decides what the terms that were just set mean for the card's wait, and whether they
// make a top-up due. before and flagsBefore are the policy and the account's flags until then.
//
// Limits say nothing about whether a card will pay, so they end no wait and make no top-up due.
func (u *unit) restartTries(r *request, p *policyDraft, before topUpPolicy, flagsBefore uint32) {
	t := p.owner
	changed := p.topUpPolicy != before || t.flags != flagsBefore
	if changed && u.follows(newTermsEndWaits) {
		p.wait = waitsNot
	}
	isRenewal := u.keepsDeclines(p, before)
	if isRenewal && u.follows(declinesFollowTheCard) && p.caps[format.CapCount].Cap != before.caps[format.CapCount].Cap {
		u.uncountTries(p)
	}
	if u.follows(limitsAreNoNewTerms) {
		before.caps, before.wait = p.caps, p.wait
	}
	switch {
	case isRenewal:
		p.rest = 0
		t.used = true
	case u.asksTheSameAgain(p, before, flagsBefore):
		t.used = t.used || p.declines < declinesUntilCharge
	case p.topUpPolicy != before || t.flags != flagsBefore || !u.follows(sameTermsChangeNothing):
		p.startAfresh(t)
	}
	// A restore repeats the declines of days within a moment, so its renewals are no card tests.
	repeatsDecline := isRenewal && p.payment == p.before.payment && !u.isGuarded(r)
	if changed && !repeatsDecline {
		u.waitForCardTests(p)
	}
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
