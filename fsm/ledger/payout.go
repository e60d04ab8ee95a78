package ledger

import (
	"cmp"

	. "github.com/ballastdb/ballast/fsm/format"
)

// evaluatePayout returns cash to a customer. It takes only plain balance that is not held, so
// neither a grant nor the overdraft. That is no spending: freezes apply, and caps do not.
func (u *unit) evaluatePayout(r *request) {
	t := u.openNamed(r, SideDebit)
	if t == nil || !r.checkOwnMoney(t, SideDebit) {
		return
	}
	mv := movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger), side: SideDebit}
	if !u.checkMovement(r, mv) {
		return
	}
	cash := max(0, saturatingSub(u.plainBalance(t)))
	amount := cmp.Or(r.op.Amount, cash)
	if amount > cash || amount == 0 {
		r.refuseAmount(CodeInsufficientFunds, SideDebit, amount, cash)
		return
	}
	if r.checkRange(mv, t.posted, amount) {
		u.post(r, EntryPayout, mv, amount)
		r.tellAmount(amount)
	}
}
