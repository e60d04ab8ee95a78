package model

import (
	"cmp"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func (b *Books) payout(op *ballastv1.Payout, sequence uint64) Answer {
	a, code := b.toChange(op.GetAccount(), true)
	if a == nil {
		return refuse(code)
	}
	if code := b.checkAccounts(&movement{from: a.id}, 0); code != applied {
		return refuse(code)
	}
	cash := max(0, b.plain(a)-b.heldPlain(a))
	amount := cmp.Or(op.GetAmount(), cash)
	if amount > cash || amount == 0 {
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS, Available: cash}
	}
	return b.post(movement{kind: ballastv1.EntryKind_ENTRY_KIND_PAYOUT, from: a.id, amount: amount}, sequence)
}

// dispute is a chargeback of a grant with a price in the ledger's asset. Nothing is ever revoked or
// held of such a grant, and its account has no limits, transfers or refunds.
type dispute struct {
	sequence      uint64
	grant, serial int
	// moved is the amount of its entry.
	money, moved int64
	// These say what it has taken of the grant's credit.
	left, expired, debt int64
	reversed            bool
}

// chargedBack returns the sums of the disputes on a grant.
func (b *Books) chargedBack(grant int) (all dispute) {
	for _, d := range b.disputes {
		if d.grant == grant && !d.reversed {
			all.money, all.left, all.expired, all.debt = all.money+d.money, all.left+d.left, all.expired+d.expired, all.debt+d.debt
		}
	}
	return all
}

func (b *Books) chargeBack(op *ballastv1.Chargeback, sequence uint64) Answer {
	i := slices.IndexFunc(b.grants, func(g grant) bool {
		return g.price != 0 && (g.id == op.GetPayment() || op.GetSequence() != 0 && g.sequence == op.GetSequence())
	})
	if i < 0 {
		return refuse(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY)
	}
	g, before := &b.grants[i], b.chargedBack(i)
	rest := g.price - before.money
	d := dispute{sequence: sequence, grant: i, serial: b.nextSerial(), money: cmp.Or(op.GetAmount(), rest)}
	if rest == 0 || d.money > rest {
		return refuse(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT)
	}
	credit := (g.amount - before.left - before.expired - before.debt) * d.money / rest
	d.left = min(credit, g.left)
	d.expired = min(credit-d.left, g.expired-before.expired)
	d.debt = credit - d.left - d.expired
	d.moved = d.left + d.debt
	g.left -= d.left
	b.disputes = append(b.disputes, d)
	b.debts = append(b.debts, debt{g.account, d.serial, d.debt, unpaid})
	a := b.accounts[g.account]
	a.paused, a.disputed = true, true
	m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_CHARGEBACK, from: g.account, amount: d.moved, parts: []part{{i, d.left}}}
	return b.post(m, 0)
}

func (b *Books) undoChargeback(d *dispute) Answer {
	if d.reversed {
		return refuse(ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED)
	}
	g := &b.grants[d.grant]
	m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, to: g.account, amount: d.moved}
	credit := b.unclaimedCredit(g.account)
	answer := b.post(m, 0)
	g.left, d.reversed = g.left+d.left, true
	b.Postings.add(m.kind, "", m.to, posting{inGrants: d.left + b.refundDisputed(g.account, d.serial, d.debt)})
	b.oweWrittenOff(g.account, d.serial, b.unclaimedCredit(g.account)-credit)
	for b.collect() {
	}
	return answer
}

// collect lets a chargeback take credit that has come back to its grant, in place of its debt. It
// returns false if there is none.
func (b *Books) collect() bool {
	for i := range slices.Backward(b.disputes) {
		d := &b.disputes[i]
		if n := min(d.debt, b.grants[d.grant].left); n > 0 && !d.reversed {
			b.grants[d.grant].left -= n
			d.left, d.debt = d.left+n, d.debt-n
			b.refundDisputed(b.grants[d.grant].account, d.serial, n)
			return true
		}
	}
	return false
}

// onlyAboutChargebacks reports whether an entry says that a chargeback has collected credit, or
// that cash has paid its debt. Neither changes a balance.
func onlyAboutChargebacks(e *ballastv1.Entry) bool {
	parts := e.GetParts()
	return e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBT_PAID && (len(parts) == 0 || parts[0].GetChargedBack())
}
