package ledger

import "slices"

// This file ends the plan of a period, when its allowance is cancelled or gets another schedule.

// periodsInForce opens the periods whose plans an allowance had before the operation. While it
// waits for a schedule to start, these are the ones that it has left for that.
func (u *unit) periodsInForce(a *allowanceDraft, was *allowanceState) (periods []*period) {
	open := func(start, end int64) {
		k := periodKey{a.wallet, a.name, start, end}
		if end <= u.now() || slices.ContainsFunc(periods, func(p *period) bool { return p.periodKey == k }) {
			return
		}
		p := u.openPeriod(k)
		p.wasFree = was.free
		if len(p.grants) > 0 && (was.window.n >= 0 || p.bill != nil && p.awaitsSchedule) {
			periods = append(periods, p)
		}
	}
	if was.window.n >= 0 {
		open(was.window.start, was.window.end)
		return periods
	}
	for _, slot := range u.state.grantsOfAllowances(a.wallet.account) {
		stored := u.state.returnsOf(slot)
		open(stored.start, stored.end)
	}
	for _, g := range slices.Clone(a.wallet.grants) { // the same group may have left a period
		open(g.returns.start, g.returns.end)
	}
	return periods
}

// leaveSchedule follows a change of schedule. If that is prorated, the old plan ends when the new
// one begins. It returns false if it has refused.
func (u *unit) leaveSchedule(r *request, a *allowanceDraft, was *allowanceState) bool {
	prorates, waits := r.op.Terms.Allowance.Prorate, a.window.n < 0
	if !prorates && !waits {
		return true
	}
	at := u.now()
	if waits {
		at = a.window.end
	}
	for _, p := range u.periodsInForce(a, was) {
		if p.periodKey == a.period() && !waits {
			continue
		}
		if prorates && a.amount != was.amount && !u.checkPriceIsNamed(r, a) {
			return false
		}
		p.openBill(was.proration)
		p.awaitsSchedule = waits
		if prorates && at < p.end {
			p.endPlan(at)
		} else {
			p.keepBill()
		}
	}
	return true
}

// cancelPlan ends what is in force of an allowance at once.
func (u *unit) cancelPlan(a *allowanceDraft, was *allowanceState) {
	for _, p := range u.periodsInForce(a, was) {
		p.openBill(was.proration)
		p.awaitsSchedule = false
		p.endPlan(u.now())
	}
}

// endPlan changes a period to the plan of nothing from an instant on. It never grants or charges.
func (p *period) endPlan(at int64) {
	switch {
	case p.plan == plan{} && at >= p.since:
	case p.u.follows(endedPlansSkipUnpaidDays) && p.hasUnpaidDays():
		p.downgradeAt(at, plan{})
	default:
		p.switchAt(at, plan{})
	}
	p.takeExcess()
}

// switchAt puts a plan in force from an instant on, in place of an end that was to come later.
func (p *period) switchAt(at int64, next plan) bool {
	if p.undisputed != nil {
		(&period{periodKey: p.periodKey, bill: p.undisputed, u: p.u}).switchAt(at, next)
	}
	if before := *p.bill; p.u.follows(downgradesNeverCharge) {
		defer p.limitExcess(&before)
	}
	if at < p.since {
		p.switchTo(p.ending, p.end-p.since, p.end-p.start)
	}
	p.ending = plan{}
	if at > p.u.now() {
		p.ending = p.plan
	}
	p.since = at
	return p.switchTo(next, p.end-at, p.end-p.start)
}
