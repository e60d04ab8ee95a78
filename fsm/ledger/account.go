package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// This file has the operations that open, limit and close an account.

func (u *unit) evaluateCreateAccount(r *request) {
	op, a := r.op, account{floor: r.op.Floor}
	var parent *accountDraft
	if len(op.GetTerms().Parent) > 0 {
		if parent = u.openParent(r); parent == nil {
			return
		}
		a.ledger = parent.ledger
		a.flags = flagChild
	} else if l, ok := u.ledgerNamed(op.Ledger); ok {
		a.ledger = l
	} else {
		r.refuse(CodeUnknownLedger, SideNone)
		return
	}
	if existing := u.resolve(op.Credit, &r.named.credit); existing != nil {
		r.sides[SideCredit] = existing
		r.refuse(CodeAccountExists, SideCredit)
		return
	}
	if u.nextAccount() >= maxAccounts {
		r.refuse(CodeLimitReached, SideNone)
		return
	}
	if op.HasCeiling {
		a.ceiling = op.Ceiling
		a.flags = flagCeiling
	}
	a.setFlag(flagSystem, op.NamesStandby())
	t := u.create(a, op.Credit)
	t.standby = op.NamesStandby()
	t.parent = parent
	if labels := op.GetTerms().Labels; len(labels) > 0 {
		u.setLabels(t, labels)
	}
	u.setDebtLimit(r, t) // a new account owes nothing
	u.describeLimits(u.acceptChange(r, EntryAccountCreated, t), t)
}

// openToChange opens the account that an operation changes without moving an amount. It refuses and
// returns nil if the account is unknown, has another version or is closed.
func (u *unit) openToChange(r *request) *accountDraft {
	t := u.openNamed(r, SideCredit)
	if t == nil || !u.checkConditions(r, t, SideCredit) {
		return nil
	}
	if t.flags&flagClosed != 0 {
		r.refuse(CodeAccountClosed, SideCredit)
		return nil
	}
	return t
}

// openOwnMoney does the same as openToChange, and also refuses an account that has a parent.
func (u *unit) openOwnMoney(r *request) *accountDraft {
	t := u.openToChange(r)
	if t == nil || !r.checkOwnMoney(t, SideCredit) {
		return nil
	}
	return t
}

// acceptChange accepts an operation that changes one account, and returns its entry.
func (u *unit) acceptChange(r *request, kind EntryKind, t *accountDraft) *entryDraft {
	r.res.CreditPosted = t.posted
	r.reported = t
	return u.accept(r, kind, t)
}

func (u *unit) evaluateSetLimits(r *request) {
	if t := u.openOwnMoney(r); t != nil && u.setLimits(r, t) && u.setDebtLimit(r, t) {
		u.describeLimits(u.acceptChange(r, EntryLimitsSet, t), t)
	}
}

// setLimits sets the limits that the operation contains, unless the account is already beyond one
// of them.
func (u *unit) setLimits(r *request, t *accountDraft) bool {
	op, free := r.op, saturatingSub(t.posted, t.held)
	if d := u.walletOf(t); d != nil { // the floor must still hold when the grants have ended
		left, _ := d.totals()
		free -= left
	}
	switch {
	case op.HasFloor && op.Floor > t.floor && free < op.Floor:
		r.refuseAmount(CodeInsufficientFunds, SideCredit, op.Floor, free)
		return false
	case op.HasCeiling && t.posted > op.Ceiling:
		r.refuseAmount(CodeCeilingExceeded, SideCredit, op.Ceiling, saturatingSub(op.Ceiling, t.posted))
		return false
	}
	if op.HasFloor {
		t.floor = op.Floor
	}
	if op.HasCeiling || op.NoCeiling {
		t.ceiling = op.Ceiling
		t.setFlag(flagCeiling, op.HasCeiling)
	}
	return true
}

func (u *unit) evaluateCloseAccount(r *request) {
	t := u.openToChange(r)
	if t == nil {
		return
	}
	// Grants and a negative plain balance can add up to a posted balance of 0, and a grant that has
	// not started is in no balance.
	switch d := u.walletOf(t); {
	case t.posted != 0 || t.held != 0 || d != nil && (d.plain() != 0 || d.waiting() != 0) || u.hasOpenHolds(t):
		r.refuse(CodeNotEmpty, SideCredit)
	case u.topUpOpen(t):
		r.refuse(CodeTopUpOpen, SideCredit)
	case u.hasOpenChildren(t):
		r.refuse(CodeHasChildren, SideCredit)
	default:
		u.dropPolicy(t)
		u.endAllowances(t)
		t.flags |= flagClosed
		u.acceptChange(r, EntryAccountClosed, t)
	}
}
