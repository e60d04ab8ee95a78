package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// An allowance's alerts are about how much was spent of its credit for the present period, which
// includes what was carried into it. What is held does not count. Each level has one entry in a
// period, and another if more credit has put the account below it.

// noticeAllowanceAlerts adds an entry for each level that the unit has reached.
func (u *unit) noticeAllowanceAlerts() {
	for _, a := range u.allowances {
		mustCheck := a.edited || a.unchecked
		a.unchecked = false
		if a.alerts == (Alerts{}) || !a.running(u.now()) || u.state.onStandby(a.wallet.owner) {
			continue
		}
		cause := u.lastChangeOf(a)
		if cause == nil && !mustCheck {
			continue
		}
		spent, credit := u.useOfPeriod(a)
		highest := uint8(0)
		for _, level := range a.alerts.Reached(spent, credit) {
			if highest = level; level > a.alerted {
				u.addNoticeFor(a.wallet.owner, EntryAllowanceAlert, cause).extend().AllowanceAlert = &AllowanceAlert{
					Name: a.name.String(), Percent: level, Spent: spent, Credit: credit, Start: a.window.start, End: a.window.end,
				}
			}
		}
		if highest > a.alerted || a.raised {
			a.alerted = highest
		}
	}
}

// lastChangeOf returns the unit's last operation that has changed a grant of the allowance in a way
// that matters for alerts, or nil. It notes if the reversal of a chargeback has brought credit.
func (u *unit) lastChangeOf(a *allowanceDraft) *Operation {
	last := u.state.meta.sequence
	for _, g := range u.grants {
		changed := g.created || g.spent != g.before.spent || g.revoked != g.before.revoked || g.expires != g.before.expires
		if g.wallet != a.wallet || !a.owns(g) {
			continue
		}
		if u.follows(onlyUseAlerts) {
			restored := g.revoked < g.before.revoked
			a.raised = a.raised || restored
			changed = g.created || g.spent > g.before.spent || g.expires > g.before.expires || restored
		}
		if changed && g.last > last && !u.entryAt(g.last).Op.GetTerms().OpeningBalance { // which is no use
			last = g.last
		}
	}
	if last == u.state.meta.sequence {
		return nil
	}
	return u.entryAt(last).Op
}

// isOfPeriod reports whether a grant is a part of the allowance's credit for the present period.
func (a *allowanceDraft) isOfPeriod(g *grantDraft) bool {
	return g.account == a.wallet.account && g.expires == a.window.end && g.grant.created >= a.window.start && a.owns(g)
}

// useOfPeriod returns how much was spent of the present period's credit, and that credit.
func (u *unit) useOfPeriod(a *allowanceDraft) (spent, credit int64) {
	count := func(g *grantDraft) {
		if a.isOfPeriod(g) {
			spent = saturatingAdd(spent, g.spent)
			credit = saturatingAdd(credit, g.amount-g.revoked)
		}
	}
	for _, g := range u.grants {
		count(g)
	}
	if a.wallet.created {
		return spent, credit
	}
	grants, byEnd := &u.state.grants, u.state.wallets.lists[a.wallet.slot].byEnd
	for _, slot := range byEnd[grants.placeByEnd(byEnd, a.window.end, 0):] { // for those that are used up
		g := grantDraft{grant: grants.at(slot)}
		if g.expires != a.window.end {
			break
		}
		if !slices.ContainsFunc(u.grants, func(opened *grantDraft) bool { return !opened.created && opened.slot == slot }) {
			u.state.readExtras(slot, &g.grantExtras)
			count(&g)
		}
	}
	return spent, credit
}
