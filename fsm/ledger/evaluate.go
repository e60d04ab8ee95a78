package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// request is an operation while a rule decides it. A function that takes a request, and returns
// false or nil, has refused it.
type request struct {
	op    *Operation
	named *namedAccounts // nil for an automatic one
	res   *Result
	// sides has the account that the operation uses on each Side. SideNone stands for the account
	// of the hold, grant, top-up or entry that it concerns.
	sides [3]*accountDraft
	// reported is the account whose available balance the result tells, once the operation has made
	// all its entries.
	reported *accountDraft
	// code is the one by which caps count the operation. A capture without one has its hold's.
	code uint32
	// chargesHold means that the operation is a charge whose hold was made. It may have ended.
	chargesHold bool
	// unreported is the cap that has refused the operation, if no entry has told of that yet.
	unreported *boundCap
}

// evaluate decides one operation. It returns the slot + 1 of the account that the operation uses on
// each Side, or 0 for none.
func (u *unit) evaluate(op *Operation, named *namedAccounts, res *Result) (used [3]uint32) {
	if u.state.hasUnseenRival(op) {
		*res = Result{Code: CodeNotSearched, Attempt: op.Attempt}
		return used
	}
	return u.applyRules(op, named, res)
}

// applyRules does the same as evaluate, without asking the memory of ids.
func (u *unit) applyRules(op *Operation, named *namedAccounts, res *Result) (used [3]uint32) {
	*res = Result{Attempt: op.Attempt}
	r := &u.request
	*r = request{op: op, named: named, res: res, code: op.Code}
	before := len(u.entries)
	kinds[op.Kind](u, r)
	u.checkStandby(r, u.entries[before:])
	u.checkDailyLimit(r)
	for side, t := range r.sides {
		if t != nil {
			used[side] = t.slot + 1
		}
	}
	if res.Code != CodeApplied {
		r.nameAccount()
		return used
	}
	u.settle()
	if res.Sequence < u.newestSequence() && u.follows(answersHaveTheLastBalance) {
		u.reportLastBalance(res)
	}
	if res.Sequence < u.newestSequence() && len(u.grants) > 0 && u.follows(answersNameAllMoney) {
		u.noteEffect(res, u.entries[before].sequence)
	}
	if res.Sequence < u.newestSequence() && len(u.disputes) > 0 {
		u.tellCancelled(res)
	}
	if r.reported != nil {
		res.Available = u.spendable(r.reported)
		res.Restricted = u.levelsOf(r.reported).payer().restricted().left
	}
	return used
}

// reportLastBalance makes a result tell the posted balance after the entries that have followed the
// operation's own, such as an expiry. That entry records the difference, for answers from history.
func (u *unit) reportLastBalance(res *Result) {
	e := u.entryAt(res.Sequence)
	slot, reported := e.DebitSlot, &res.DebitPosted
	if !e.HasDebit {
		slot = e.CreditSlot
	}
	if e.Kind == EntryAllowanceSet {
		reported = &res.CreditPosted
	} else if !e.Kind.NamesHold() {
		return
	}
	if posted := u.open(slot).posted; posted != *reported {
		e.extend().Later = posted - *reported
		*reported = posted
	}
}

// openNamed opens the account that the operation names on a side. It refuses and returns nil if
// that does not exist.
func (u *unit) openNamed(r *request, side Side) *accountDraft {
	id, l := r.op.Debit, &r.named.debit
	if side == SideCredit {
		id, l = r.op.Credit, &r.named.credit
	}
	r.sides[side] = u.resolve(id, l)
	if r.sides[side] == nil {
		r.refuse(CodeUnknownAccount, side)
	}
	return r.sides[side]
}

func (r *request) refuse(code Code, side Side) {
	r.res.Code = code
	r.res.Side = side
}

// refuseAmount refuses, and says how much was asked for and how much would have passed.
func (r *request) refuseAmount(code Code, side Side, asked, available int64) {
	r.refuse(code, side)
	r.res.Asked = asked
	r.res.Available = available
}

// takeBack refuses an operation that was accepted already.
func (r *request) takeBack(code Code, side Side) {
	*r.res = Result{Code: code, Side: side, Attempt: r.op.Attempt}
}

// tellAmount makes the result tell the amount that moved instead of the credited account's balance.
// A stored answer has room for only one of them.
func (r *request) tellAmount(amount int64) {
	r.res.Amount = amount
	r.res.CreditPosted = 0
}

// nameAccount records which account a refusal concerns. It leaves out an account that this unit
// would have created, because it will not exist.
func (r *request) nameAccount() {
	res := r.res
	if t := r.sides[res.Side]; t != nil && !t.created && (res.Side != SideNone || res.Code != CodeOverflow) {
		res.Account = t.slot + 1
		return
	}
	res.Level = 0
	res.Cap = 0
}

// automatic has the memory for a request that no caller made.
type automatic struct {
	request   request
	operation Operation
	result    Result
}

// automatic returns the request for an entry that no caller asked for. Nobody reads its result.
func (u *unit) automatic(id []byte) *request {
	a := reuse(&u.automatics)
	a.operation = Operation{ID: id}
	a.request = request{op: &a.operation, res: &a.result}
	return &a.request
}
