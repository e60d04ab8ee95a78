package ledger

// What charges owe beyond the overdraft is *unpaid*: the work is delivered, but nobody has agreed
// to be billed for it. Reports earn it only when it is paid, as they do with the debt of a
// chargeback. All other debt is *receivable*, and was earned when it was made.
//
// Unpaid debt is one number for each account, and has no place on the line of debt.go. A payment
// settles what is receivable first. A refund cancels the kind of debt that its charge had made.

// Layout of the record of an account that has ever had unpaid debt: index 8 | account 4 | unused 4
// | amount 8.
const (
	offUnpaidAccount = 8
	offUnpaidAmount  = 16
)

// unpaidOf returns how much of a stored debt is unpaid.
func (t *debtTable) unpaidOf(v *debt) int64 {
	if v.unpaidSlot == 0 {
		return 0
	}
	return i64(t.unpaid.Get(uint64(v.unpaidSlot - 1))[offUnpaidAmount:])
}

// commitUnpaid writes back the unpaid part of a debt. The debt's own record must follow.
func (s *State) commitUnpaid(d *debtDraft) {
	t := &s.debts
	if d.unpaid == t.unpaidOf(&d.debt) {
		return
	}
	var rec []byte
	if d.unpaidSlot == 0 {
		var slot uint64
		slot, rec = t.unpaid.Append(s.index)
		d.unpaidSlot = uint32(slot) + 1
	} else {
		rec = t.unpaid.Begin(uint64(d.unpaidSlot - 1))
	}
	le.PutUint32(rec[offUnpaidAccount:], d.account)
	putI64(rec[offUnpaidAmount:], d.unpaid)
	t.unpaid.End(uint64(d.unpaidSlot-1), s.index)
}

// leaveUnpaidBeyondOverdraft follows addDebt for an amount that a charge owes.
func (u *unit) leaveUnpaidBeyondOverdraft(t *accountDraft, amount int64) {
	if !u.follows(debtIsEarnedWhenPaid) {
		return
	}
	beyond := saturatingAdd(saturatingAdd(t.debt.owed, u.otherDebt(t)), t.floor)
	t.debt.unpaid += max(0, min(amount, beyond))
	u.noteUnpaid(t)
}

// otherDebt returns what an account owes, but not for charges.
func (u *unit) otherDebt(t *accountDraft) int64 {
	cash, _ := u.cashBefore(t, 0)
	return max(0, saturatingSub(0, cash))
}

// noteUnpaid follows each change of an account's debt, after noteDisputed. It records the change of
// the unpaid debt in the account's newest entry, which is the one that has brought the money.
func (u *unit) noteUnpaid(t *accountDraft) {
	d := t.debt
	if d == nil {
		return
	}
	if d.unpaid = max(0, min(d.unpaid, d.owed-d.disputed)); d.unpaid == d.toldUnpaid {
		return
	}
	if !u.hasChanged(t) || u.entryAt(t.last).debtor() != t.slot {
		u.addDebtEntry(t)
	}
	u.entryAt(t.last).extend().Unpaid += d.unpaid - d.toldUnpaid
	d.toldUnpaid = d.unpaid
}

// debtor returns the slot of the account whose debt the entry can record.
func (e *entryDraft) debtor() uint32 {
	if e.Extension.DebitsDebtor(e.Kind) {
		return e.DebitSlot
	}
	return e.CreditSlot
}
