package ledger

import "github.com/ballastdb/ballast/fsm/format"

// This file decides which refusals count as use. Some must, or a customer whose credit has expired
// could never spend again. The others must not, or the card would pay for credit that the customer
// cannot spend.

// considerRefused lets a refused charge make a top-up due. ops has the operations of the dropped
// unit, up to the refused one.
func (s *State) considerRefused(ops []format.Operation, named []namedAccounts, res *format.Result, out *Output) {
	if !s.follows(onlyUseChargesCards) || res.Account == 0 || !isRefusedCharge(&ops[len(ops)-1], res) {
		return
	}
	payer := s.families.rootOf(res.Account - 1)
	if t := s.newUnit().open(payer); t.flags&flagTopUp == 0 || !s.mayChangeTopUp(t) {
		return
	}
	if s.follows(incurableRefusalsAreNoUse) && !s.paymentCures(ops, named, payer) {
		return
	}
	u := s.newUnit()
	u.open(payer).used = true
	s.commit(u, out)
}

// tellOpenTopUps marks the refused charges for which a card is about to pay, so that the customer
// is not asked to pay again.
func (s *State) tellOpenTopUps(ops []format.Operation, results []format.Result) {
	for i := range results {
		if res := &results[i]; res.Account != 0 && s.follows(refusalsNameTopUps) && isRefusedCharge(&ops[i], res) {
			res.TopUpOpen = s.preview != nil && s.preview.opensTopUp() || s.awaitsTopUp(s.families.rootOf(res.Account-1))
		}
	}
}

// awaitsTopUp reports whether an account has an open top-up, and its top-ups are not stopped.
func (s *State) awaitsTopUp(account uint32) bool {
	slot, ok := s.policies.byUser[account]
	if !ok {
		return false
	}
	rec := s.policies.table.Get(uint64(slot))
	isRunning := rec[offPolicyOn] != 0 && rec[offPolicyPaused] == 0 && s.storedAccount(account).flags&flagsStopped == 0
	return isRunning && le.Uint32(rec[offPolicyOpen:]) != 0
}

func isRefusedCharge(op *format.Operation, res *format.Result) bool {
	switch res.Code {
	case format.CodeInsufficientFunds, format.CodeVelocityExceeded, format.CodeBoundExceeded, format.CodeAccountFrozen:
		isSpending := op.Kind.Entry() != format.EntryReversal && op.Kind != format.KindPayout && !op.GetTerms().OpeningBalance
		return isSpending && res.Side == format.SideDebit
	}
	return false
}

// paymentCures reports whether the last operation would pass if the payer's top-ups had brought
// enough credit. A refusal names only its first reason, so the operation is evaluated again, in a
// unit that is never committed.
func (s *State) paymentCures(ops []format.Operation, named []namedAccounts, payer uint32) bool {
	u := s.newUnit()
	policy := u.openPolicy(u.open(payer)).topUpPolicy // the group may change the policy
	var res format.Result
	last := len(ops) - 1
	for i := range last {
		u.applyRules(&ops[i], &named[i], &res)
	}
	u.creditLargestTopUp(u.open(payer), &policy)
	u.applyRules(&ops[last], &named[last], &res)
	return res.Code == format.CodeApplied
}

// creditLargestTopUp gives an account all the credit that it has room for, in the form in which its
// top-ups bring credit. The account keeps its version, so that a caller's condition still holds.
func (u *unit) creditLargestTopUp(t *accountDraft, p *topUpPolicy) {
	mv, version := u.fromCredits(t), t.version
	amount := min(mv.rangeRoom(), t.ceilingRoom())
	if amount <= 0 {
		return
	}
	e := u.post(u.automatic(nil), format.EntryTopUpSucceeded, mv, amount)
	u.buyGrant(e, mv, &topUpDraft{amount: amount, grantLifetime: p.grantLifetime, priced: p.price.isPrice(), price: p.price})
	u.settle()
	t.version = version
}
