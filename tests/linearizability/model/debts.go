package model

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// debt is a piece of what a charge took beyond the plain balance that was not held.
type debt struct {
	account string
	charge  int // its serial number
	amount  int64
	// payer is the place in Books.grants of the grant that has paid it, or unpaid or byCash.
	payer int
}

const (
	unpaid = -1
	byCash = -2
)

// owed returns an account's debt from charges.
func (b *Books) owed(a *account) (amount int64) {
	for _, d := range b.debts {
		if d.account == a.id && d.payer == unpaid {
			amount += d.amount
		}
	}
	return amount
}

// heldPlain returns what an account's holds have beyond their pins.
func (b *Books) heldPlain(a *account) int64 {
	_, pinned := b.inGrants(a.id)
	return a.held - pinned
}

// owe records the debt of a charge that has just taken an amount from the plain balance, and
// returns it.
func (b *Books) owe(a *account, charge int, taken int64) int64 {
	cash := b.plain(a) + taken + b.owed(a)
	if b.owed(a) == 0 {
		a.heldCash = max(0, cash)
	}
	a.heldCash = min(a.heldCash, b.heldPlain(a))
	amount := max(0, taken-max(0, cash-a.heldCash))
	if amount > 0 {
		b.debts = append(b.debts, debt{a.id, charge, amount, unpaid})
	}
	return amount
}

// payOldest pays an account's oldest debts with up to an amount, and returns what it has paid.
func (b *Books) payOldest(a *account, most int64, payer int) (paid int64) {
	for i := 0; i < len(b.debts) && paid < most; i++ {
		d := b.debts[i]
		if d.account != a.id || d.payer != unpaid {
			continue
		}
		n := min(d.amount, most-paid)
		b.debts[i] = debt{a.id, d.charge, n, payer}
		if n < d.amount {
			b.debts = slices.Insert(b.debts, i+1, debt{a.id, d.charge, d.amount - n, unpaid})
		}
		paid += n
	}
	return paid
}

// payDebts pays an account's debts with all that is free in its grants, and then with its cash.
func (b *Books) payDebts(a *account) {
	for _, p := range b.spendable(a.id, 0) {
		if paid := b.payOldest(a, p.amount, p.grant); paid > 0 {
			b.grants[p.grant].left -= paid
			b.Postings.add(ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID, "", a.id, posting{inGrants: paid})
		}
	}
	a.heldCash = min(a.heldCash, b.heldPlain(a))
	b.payOldest(a, b.plain(a)+b.owed(a)-a.heldCash, byCash)
}

// refundDebt takes an amount off a charge's debt, from its end, and returns how much of that went
// back to grants.
func (b *Books) refundDebt(charge int, amount int64) (toGrants int64) {
	for i := range slices.Backward(b.debts) {
		d := &b.debts[i]
		if d.charge != charge {
			continue
		}
		n := min(amount, d.amount)
		d.amount -= n
		amount -= n
		if d.payer >= 0 {
			b.grants[d.payer].left += n
			toGrants += n
		}
	}
	return toGrants
}
