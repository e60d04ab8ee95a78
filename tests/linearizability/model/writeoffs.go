package model

import (
	"cmp"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// claim takes the cash that comes back from an earlier chargeback. It is what stands of a
// write-off, or debt that was written off and is owed again.
type claim struct {
	account    string
	serial     int
	amount     int64
	isWriteOff bool
}

// writeOff expects an account without transfers or refunds: see dispute.
func (b *Books) writeOff(op *ballastv1.WriteOff) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	owed := max(0, -b.plain(a))
	amount := cmp.Or(op.GetAmount(), owed)
	if amount > owed || amount == 0 {
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_EXCEEDS_DEBT, Available: owed}
	}
	b.claims = append(b.claims, claim{a.id, b.nextSerial(), amount, true})
	b.payOldest(a, amount, byCash)
	return b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_CREDIT, to: a.id, amount: amount}, 0)
}

// refundDisputed is refundDebt for debt that no charge made. Later claims take the cash.
func (b *Books) refundDisputed(account string, serial int, amount int64) (toGrants int64) {
	owed := b.owed(b.accounts[account])
	toGrants = b.refundDebt(serial, amount)
	cash := amount - toGrants - owed + b.owed(b.accounts[account])
	for i := range b.claims {
		c := &b.claims[i]
		n := min(cash, c.amount)
		if c.account != account || c.serial < serial || n == 0 {
			continue
		}
		cash, c.amount = cash-n, c.amount-n
		if c.isWriteOff {
			b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, from: account, amount: n}, 0)
		} else {
			toGrants += b.refundDisputed(account, c.serial, n)
		}
	}
	return toGrants
}

// unclaimedCredit returns what is left of an account's open grants, beyond the debt of their
// chargebacks.
func (b *Books) unclaimedCredit(account string) (credit int64) {
	for i, g := range b.grants {
		if g.account == account && g.expires > b.now {
			credit += max(0, g.left-b.chargedBack(i).debt)
		}
	}
	return credit
}

// oweWrittenOff makes debt of the write-offs after a chargeback, up to the credit that its reversal
// has brought back.
func (b *Books) oweWrittenOff(account string, serial int, credit int64) {
	for i := range b.claims {
		c := &b.claims[i]
		n := min(credit, c.amount)
		if c.account != account || c.serial < serial || !c.isWriteOff || n <= 0 {
			continue
		}
		credit, c.amount = credit-n, c.amount-n
		again := b.nextSerial()
		b.claims = append(b.claims, claim{account, again, n, false})
		b.debts = append(b.debts, debt{account, again, n, unpaid})
		b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, from: account, amount: n}, 0)
	}
}
