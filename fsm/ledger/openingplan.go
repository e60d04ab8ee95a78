package ledger

import "github.com/ballastdb/ballast/fsm/format"

// An allowance that is an opening balance brings a period that another system has sold. The period
// gets its whole grant at its whole price, and a debit then takes what was used over there. Both
// entries are opening balances, so nothing is sold or earned. Rollover, proration and refunds find
// a period like any other.

// openPlan follows the entry that has set the terms of such an allowance. It may still refuse them.
func (u *unit) openPlan(r *request, a *allowanceDraft) {
	asked, t := r.op.Terms.Allowance, a.wallet.owner
	mv := u.fromCredits(t)
	switch {
	case asked.PeriodEnd <= u.now():
		r.takeBack(format.CodeGrantEnded, format.SideCredit)
	case asked.PeriodEnd != a.window.end || a.window.n < 0 && !u.follows(trialsMoveIn):
		r.takeBack(format.CodeConflictingTerms, format.SideCredit)
	case len(u.openPeriod(a.period()).grants) > 0: // another name has taken over the allowance's record
		r.takeBack(format.CodeAllowanceExists, format.SideCredit)
	case u.state.isFullOfGrants(a.wallet):
		r.takeBack(format.CodeTooManyGrants, format.SideCredit)
	case asked.Left > max(0, t.ceilingRoom()):
		r.takeBack(format.CodeCeilingExceeded, format.SideCredit)
		r.res.Asked, r.res.Available = asked.Left, t.ceilingRoom()
	case a.amount > mv.rangeRoom():
		r.takeBack(format.CodeOverflow, format.SideCredit)
	case a.window.n < 0:
		a.editor = u.state.callerOf(r.op)
		u.bookTrial(a, asked.Left)
	default:
		a.editor = u.state.callerOf(r.op)
		u.bookOpeningPeriod(a, a.amount-asked.Left)
	}
}

// bookTrial grants what is left of a trial, which ends when the plan's first period begins. A trial
// was not paid for, so its credit is free.
func (u *unit) bookTrial(a *allowanceDraft, left int64) {
	if left == 0 {
		return
	}
	terms := a.termsOfPeriodGrant(left, optionalPrice{})
	terms.free = true
	u.addOpeningGrant(a, &terms)
}

// bookOpeningPeriod grants the present period, and takes the credit that was used of it.
func (u *unit) bookOpeningPeriod(a *allowanceDraft, used int64) {
	terms := a.termsOfPeriodGrant(a.amount, u.priceOfAllowance(a))
	terms.used = used
	t, g := a.wallet.owner, u.addOpeningGrant(a, &terms)
	if used == 0 {
		return
	}

	debit := u.automatic(derivedID("used", g.id))
	debit.op.Terms = &format.Terms{OpeningBalance: true}
	e := u.post(debit, format.EntryDebit, movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger), side: format.SideDebit}, used)
	e.extend().OpeningBalance = true
	g.left -= used
	g.spent += used
	e.addPart(g, used, false)
}

func (u *unit) addOpeningGrant(a *allowanceDraft, terms *grantTerms) *grantDraft {
	id := a.periodID(0)
	granted := u.postToPeriod(a, id, terms.amount)
	granted.extend().OpeningBalance = true
	return u.addCredited(granted, a.wallet, id, terms)
}

// opensPlan reports whether an entry is one of those that follow the terms of such an allowance.
func (e *entryDraft) opensPlan() bool {
	return e.Op.Kind == 0 && e.Extension != nil && e.Extension.OpeningBalance
}
