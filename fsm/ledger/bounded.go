package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// evaluateBounded decides a credit or a debit that may bring the available balance up or down to a
// bound, and no further. Restricted credit for a debit's code comes on top. Its entry is that of a
// plain credit or debit.
func (u *unit) evaluateBounded(r *request) {
	mv, ok := u.openMovement(r)
	if !ok {
		return
	}
	op := r.op
	allowed := saturatingSub(op.Ceiling, mv.to.available())
	if op.Kind == KindBoundedDebit {
		allowed = mv.from.payer().withRestricted(saturatingSub(u.spendable(mv.from.spender()), op.Ceiling), mv.charge)
	}
	amount := op.Amount
	if op.Parts {
		amount = u.partOf(r, mv, min(amount, allowed))
	}
	if amount > allowed {
		r.refuseAmount(CodeBoundExceeded, mv.side, op.Amount, allowed)
		return
	}
	u.movePart(r, op.Kind.Entry(), mv, amount)
}
