package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// An overrun books work that was already delivered. It ignores the size of a hold and all caps, but
// counts against the caps. It may take the available balance below 0, down to the account's debt
// limit. Freezes apply. A debit overruns in move; this file has the rest.

// setDebtLimit gives an account the debt limit that the operation has, if any. It refuses to
// lower it below what the account owes.
func (u *unit) setDebtLimit(r *request, t *accountDraft) bool {
	terms := r.op.GetTerms()
	if !terms.HasDebtLimit || terms.DebtLimit == 0 && u.walletOf(t) == nil {
		return true
	}
	d := u.openWallet(t)
	if plain := u.funds(t, false, false); terms.DebtLimit < d.debtLimit && plain < -terms.DebtLimit {
		r.refuseAmount(CodeInsufficientFunds, SideCredit, -terms.DebtLimit, plain)
		return false
	}
	d.debtLimit = terms.DebtLimit
	return true
}

// describeLimits records an account's limits in an entry, and a new one's parent and the keys of
// its labels.
func (u *unit) describeLimits(e *entryDraft, t *accountDraft) {
	e.describeAccount(t)
	after := Terms{Parent: e.Op.GetTerms().Parent, HasDebtLimit: e.Op.GetTerms().HasDebtLimit, Labels: e.Op.GetTerms().Labels.Keys()}
	if d := u.walletOf(t); d != nil && d.debtLimit != 0 {
		after.HasDebtLimit = true
		after.DebtLimit = d.debtLimit
	}
	if !after.Empty() {
		e.extend().Terms = new(after)
	}
}

// postExcess books what a capture asks for beyond its hold. That is a debit or a transfer of its
// own, so a reader of the feed may always take a capture's amount off the held balance.
func (u *unit) postExcess(r *request, capture *entryDraft, mv movement, excess int64) {
	capture.extend().Excess = excess
	kind := EntryDebit
	if len(r.op.Credit) > 0 {
		kind = EntryTransfer
	}
	captured := *r.res
	*r.res = Result{Attempt: r.op.Attempt}
	if e := u.move(r, kind, mv, excess); e != nil {
		*r.res = captured
		r.res.Amount += excess
		r.res.DebitPosted = e.DebitPosted
		return
	}
	if r.res.Code != CodeOverflow {
		r.res.Available = saturatingAdd(r.res.Available, capture.Amount)
	}
	r.res.Asked = r.op.Amount
}
