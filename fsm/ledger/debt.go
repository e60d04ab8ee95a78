package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// This file has the rules for debt, from cluster version 4 on. docs/concepts/laws.md has the laws
// that they keep.
//
// What a charge takes beyond the plain balance that is not held is *debt from charges*. Any further
// negative plain balance, such as that of a transfer, is *other debt*. It is not stored.
//
// A refund must return money to whatever paid for the charge, even if that was months later. So an
// account's debts from charges lie one after the other on a line, and are paid from its start:
//
//	0                             paid                        end
//	├─ cash ─┼─ grant ─┼─ cash ─────┼─ owed ─┼─ refunded ─┼─ owed ─┤
//
// A charge's entry says where its debt lies (Extension.DebtEnd). A *span* records a stretch that a
// grant has paid, or that was refunded before anything paid it. Cash has paid all else before paid.
//
// The invariant, after every operation and every instant: if an account owes for charges, its
// grants have nothing left but restricted credit, and all its cash is set aside by holds. payDebt
// restores it.

// debtOf returns an account's debt, or nil if it owes nothing for charges.
func (u *unit) debtOf(t *accountDraft) *debtDraft {
	if t.flags&flagDebt == 0 {
		return nil
	}
	if d := u.openDebt(t); d.owed > 0 {
		return d
	}
	return nil
}

// plainBalance returns an account's plain balance, and how much its holds have beyond their pins.
func (u *unit) plainBalance(t *accountDraft) (plain, held int64) {
	d := u.walletOf(t)
	if d == nil {
		return t.posted, t.held
	}
	left, pinned := d.totals()
	return t.posted - left - pinned, t.held - pinned
}

// isCharge reports whether money that moves to an account is used up.
func (u *unit) isCharge(to *accountDraft) bool {
	if to.flags&flagSystem == 0 {
		return false
	}
	_, debits := u.systemAccounts(to.ledger)
	return to.slot == debits
}

// owe records the debt that an entry has made by taking an amount from the plain balance. It
// refuses if the line of debts has no room for it.
func (u *unit) owe(r *request, e *entryDraft, mv movement, fromPlain int64) bool {
	payer := mv.from.payer()
	if !u.follows(debtsAreTraced) {
		u.noteOverdraft(e, payer, fromPlain)
		return true
	}
	if fromPlain == 0 || !u.isCharge(mv.to) {
		return true
	}
	cash, backing := u.cashBefore(payer, fromPlain)
	amount := fromPlain - min(fromPlain, max(0, saturatingSub(cash, backing)))
	if amount == 0 && u.debtOf(payer) == nil {
		return true
	}
	if !u.addDebt(r, e, payer, amount, backing) {
		return false
	}
	u.leaveUnpaidBeyondOverdraft(payer, amount)
	return true
}

// cashBefore returns the cash that an account had before an amount left its plain balance, and how
// much of that its holds have set aside. The cash is negative if there was other debt.
func (u *unit) cashBefore(t *accountDraft, fromPlain int64) (cash, backing int64) {
	plain, held := u.plainBalance(t)
	cash = saturatingAdd(plain, fromPlain)
	if d := u.debtOf(t); d != nil {
		return saturatingAdd(cash, d.owed), min(d.backing, held)
	}
	return cash, min(max(cash, 0), held)
}

// addDebt puts an entry's debt at the end of the account's line. It refuses if that has no room.
func (u *unit) addDebt(r *request, e *entryDraft, t *accountDraft, amount, backing int64) bool {
	d := u.openDebt(t)
	if _, fits := add(d.end, amount); !fits {
		r.takeBack(CodeOverflow, SideDebit)
		r.res.Asked = e.Amount
		return false
	}
	d.backing = backing
	d.end += amount
	d.owed += amount
	x := e.extend()
	x.Overdraft = amount
	x.DebtEnd = d.end
	u.mayPayDebt(t)
	return true
}

// mayPayDebt notes that an account has received money, or that some has become free.
func (u *unit) mayPayDebt(t *accountDraft) {
	if t.flags&flagDebt != 0 {
		u.debtors = append(u.debtors, t)
	}
}

// payDebts pays what it can for the accounts that mayPayDebt has noted. Credit that has come back
// goes to chargebacks before that, and to refunds and downgrades after it.
func (u *unit) payDebts() {
	if len(u.prices) > 0 && u.returnedTo != nil {
		u.collectUnpaid(u.returnedTo)
	}
	for _, t := range u.debtors {
		u.payDebt(t)
	}
	if d := u.returnedTo; d != nil {
		u.collectClaimed(d)
		u.collectExcess(d)
	}
	u.debtors = u.debtors[:0] // regain pays with what it gives
}

// payDebt pays an account's debt from charges with all money that is free. Grants pay first, as
// they would have paid for the charges. Cash pays other debt first.
func (u *unit) payDebt(t *accountDraft) {
	defer u.noteUnpaid(t)
	d := u.debtOf(t)
	if d == nil {
		return
	}
	var e *entryDraft
	if wallet := u.walletOf(t); wallet != nil {
		for _, g := range wallet.grants {
			n := min(g.left, d.owed)
			if n == 0 || g.restricted {
				continue
			}
			if e == nil || e.isFullOfParts() {
				e = u.addDebtEntry(t)
			}
			g.left -= n
			g.spent += n
			u.state.debts.pay(d, n, g)
			e.addPart(g, n, false)
		}
	}
	u.payWithCash(d)
	if d.disputed > 0 && u.disputedOn(d) != d.disputed {
		if e == nil {
			e = u.addDebtEntry(t)
		}
		u.noteDisputed(e, d)
	}
}

// payWithCash pays debt from charges with the cash that no hold has set aside.
func (u *unit) payWithCash(d *debtDraft) {
	plain, held := u.plainBalance(d.owner)
	d.backing = min(d.backing, held)
	free := saturatingSub(saturatingAdd(plain, d.owed), d.backing)
	u.state.debts.pay(d, min(d.owed, free), nil)
}

// addDebtEntry begins an entry whose parts move money between grants and the plain balance.
func (u *unit) addDebtEntry(t *accountDraft) *entryDraft {
	id := derivedID("debt", t.id, int64(u.newestSequence()))
	return u.accept(u.automatic(id), EntryDebtPaid, t)
}

// payFromNewGrant lets a grant that an entry fills pay all debt, that from charges first. plain is
// the plain balance before that entry.
func (u *unit) payFromNewGrant(e *entryDraft, g *grantDraft, plain, spendable int64) {
	if d := u.debtOf(g.wallet.owner); d != nil {
		g.spent = min(spendable, d.owed)
		u.state.debts.pay(d, g.spent, g)
		if d.disputed > 0 {
			u.noteDisputed(e, d)
		}
		u.noteUnpaid(d.owner)
	}
	if other := min(spendable-g.spent, saturatingSub(-g.spent, plain)); other > 0 {
		g.spent += other
		e.extend().OtherDebt = other
		g.payoffs.other = other * int64(bit(u.follows(refundsBringDebtBack)))
	}
}

// pay pays the oldest debt with an amount from a grant, or with cash if g is nil.
func (t *debtTable) pay(d *debtDraft, amount int64, g *grantDraft) {
	for amount > 0 {
		next := t.spanAfter(d, d.paid)
		if next.from <= d.paid { // refunded already
			d.paid = next.to
			continue
		}
		n := min(amount, next.from-d.paid)
		if g != nil {
			g.kept = true
			d.addSpan(span{from: d.paid, to: d.paid + n, draft: g})
		}
		d.paid += n
		d.owed -= n
		amount -= n
	}
}

// refundDebt refunds a stretch of the line, which the reversal has already added to the plain
// balance. What is still owed of it is cancelled, and what grants have paid goes back to them.
// isDisputed means that a chargeback has made the debt.
func (u *unit) refundDebt(f *refund, d *debtDraft, from, to int64, isDisputed bool) {
	if owedFrom := max(from, d.paid); owedFrom < to {
		d.owed -= to - owedFrom
		if !isDisputed {
			n := min(f.unpaid, d.unpaid, to-owedFrom)
			f.unpaid -= n
			d.unpaid -= n
		}
		if to == d.end {
			d.end = owedFrom
		} else {
			d.addSpan(span{from: owedFrom, to: to})
		}
		to = owedFrom
	}
	if from >= to || !u.hasHadWallet(d.owner) {
		return
	}
	wallet := u.openWallet(d.owner)
	opened := u.openedBySlot()
	for from < to {
		next := u.state.debts.spanAfter(d, from)
		if n := min(to, next.to) - max(from, next.from); n > 0 {
			g := u.payerOfSpan(wallet, opened, next)
			if passed := u.refundOwedAgain(f, g, n, isDisputed); passed > 0 {
				n, opened = n-passed, u.openedBySlot()
			}
			if n > 0 {
				g.payoffs.undone += n * int64(bit(u.follows(refundsBringDebtBack)))
				u.refundTo(f, g, n)
			}
		}
		from = next.to
	}
}

// traceOldDebts runs once, when the cluster version is raised. Older versions have not recorded
// what made a debt, so all of it counts as debt from charges. Accounts that this may change become
// due: passTime then writes the entries, and no operation or read sees such an account before.
func (s *State) traceOldDebts() {
	for slot := range s.accounts.Len() {
		a := decodeAccount(s.accounts.Get(slot))
		if a.flags&flagSystem != 0 || a.flags&flagWallet == 0 && a.posted >= 0 && a.available() >= 0 {
			continue
		}
		u := s.newUnit()
		t := u.open(uint32(slot))
		plain, held := u.plainBalance(t)
		beyondFloor := saturatingSub(a.floor, saturatingSub(plain, held))
		owed := max(0, saturatingSub(0, plain), beyondFloor)
		if owed > 0 {
			d := u.openDebt(t)
			d.debt = debt{account: d.account, owed: owed, end: owed, old: owed, backing: max(0, saturatingAdd(plain, owed))}
			s.commitAccount(t)
			s.commitDebts(u)
		}
		if wallet := u.walletOf(t); wallet != nil && (owed > 0 || a.held > held) {
			wallet.due = min(wallet.due, s.meta.logTime)
			s.commitWallets(u)
		}
	}
}
