package model

import (
	"cmp"
	"math"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// movement is an amount that goes from one account to another. An empty name is a system account.
type movement struct {
	kind ballastv1.EntryKind
	// from is the account that spends. Its root pays.
	from, to string
	amount   int64
	code     uint32
	// grants says whether grants may pay.
	grants, overrun bool
	// ofCharge marks the movement of a charge operation, which only a stated debt limit binds.
	ofCharge bool

	// These say how it was paid, for a refund.
	parts   []part
	debt    int64
	counted counted
	serial  int
}

// subject returns the account whose version is checked, and whose balance the answer tells.
func (m *movement) subject() string { return cmp.Or(m.from, m.to) }

// spends reports whether caps count the movement.
func (m *movement) spends() bool { return m.kind != ballastv1.EntryKind_ENTRY_KIND_REVERSAL }

// startsWork reports whether a suspension refuses the movement.
func (m *movement) startsWork() bool {
	return !m.overrun && m.kind != ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED
}

// isCharge reports whether the movement uses money up.
func (m *movement) isCharge() bool {
	return m.to == "" && slices.Contains([]ballastv1.EntryKind{
		ballastv1.EntryKind_ENTRY_KIND_DEBIT, ballastv1.EntryKind_ENTRY_KIND_UP_TO, ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED,
	}, m.kind)
}

// chargeCode returns the code for which restricted credit may pay, or 0.
func (m *movement) chargeCode() uint32 {
	if m.to != "" || !m.grants {
		return 0
	}
	return m.code
}

// pay decides credits, debits, transfers and their partial forms.
func (b *Books) pay(op *ballastv1.Operation, sequence uint64) Answer {
	m := movementOf(op)
	if op.GetCredit().GetAlreadyBooked() {
		return b.enterPastPayment(m, op.GetIfVersion(), sequence)
	}
	m.code = op.GetCode()
	if code := b.checkAccounts(&m, op.GetIfVersion()); code != applied {
		return refuse(code)
	}
	if op.GetTransferUpTo() != nil {
		m.amount = b.partOf(&m, b.funds(&m))
	}
	if bounded := op.GetBoundedChange(); bounded != nil {
		allowed := bounded.GetBound() - b.Available(m.subject())
		if m.from != "" {
			allowed = b.withRestricted(-allowed, &m)
		}
		if bounded.GetPartial() {
			m.amount = b.partOf(&m, allowed)
		}
		if m.amount > allowed {
			return Answer{Code: ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED, Available: allowed}
		}
	}
	return b.move(m, sequence)
}

// enterPastPayment moves nothing, but the payment can be reversed like a credit.
func (b *Books) enterPastPayment(m movement, ifVersion, sequence uint64) Answer {
	a, code := b.toChange(m.to, true)
	switch {
	case b.accounts[m.to] != nil && ifVersion != 0 && ifVersion != b.versionOf(m.to):
		return refuse(ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH)
	case a == nil:
		return refuse(code)
	case sequence != 0:
		b.movements[sequence] = m
	}
	answer := b.changed(a, ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT)
	answer.Amount = m.amount
	return answer
}

func movementOf(op *ballastv1.Operation) movement {
	const credit, debit = ballastv1.EntryKind_ENTRY_KIND_CREDIT, ballastv1.EntryKind_ENTRY_KIND_DEBIT
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Credit:
		return movement{kind: credit, to: k.Credit.GetAccount(), amount: k.Credit.GetAmount()}
	case *ballastv1.Operation_Debit:
		return movement{kind: debit, from: k.Debit.GetAccount(), amount: k.Debit.GetAmount(), grants: true, overrun: k.Debit.GetOverrun()}
	case *ballastv1.Operation_Transfer:
		t := k.Transfer
		return movement{
			kind: ballastv1.EntryKind_ENTRY_KIND_TRANSFER,
			from: t.GetDebitAccount(), to: t.GetCreditAccount(), amount: t.GetAmount(), grants: t.GetSpendGrants(),
		}
	case *ballastv1.Operation_TransferUpTo:
		t := k.TransferUpTo
		return movement{
			kind: ballastv1.EntryKind_ENTRY_KIND_UP_TO,
			from: t.GetDebitAccount(), to: t.GetCreditAccount(), amount: t.GetAmount(), grants: t.GetSpendGrants() || t.GetCreditAccount() == "",
		}
	}
	bounded := op.GetBoundedChange()
	if bounded.GetAmount() < 0 {
		return movement{kind: debit, from: bounded.GetAccount(), amount: -bounded.GetAmount(), grants: true}
	}
	return movement{kind: credit, to: bounded.GetAccount(), amount: bounded.GetAmount()}
}

// checkAccounts returns why money cannot move between the accounts at all, or APPLIED.
func (b *Books) checkAccounts(m *movement, ifVersion uint64) ballastv1.ResultCode {
	from, to := b.accounts[m.from], b.accounts[m.to]
	switch {
	case m.from != "" && from == nil, m.to != "" && to == nil:
		return ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT
	case from != nil && b.root(m.from) == to:
		return ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT
	case to != nil && to.parent != "":
		return ballastv1.ResultCode_RESULT_CODE_HAS_PARENT
	case ifVersion != 0 && ifVersion != b.versionOf(m.subject()):
		return ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH
	}
	code := b.blocked(m.from, m.to)
	if m.ofCharge && code == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN { // charge has decided that
		return applied
	}
	if code == applied && m.startsWork() && b.isSuspended(m.from) {
		return ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN
	}
	return code
}

// blocked returns whether an account on either side is closed or frozen, or APPLIED.
func (b *Books) blocked(from, to string) ballastv1.ResultCode {
	closed, frozen := false, false
	for _, a := range b.levels(from) {
		closed, frozen = closed || a.closed, frozen || a.frozen
	}
	if a := b.accounts[to]; a != nil {
		closed, frozen = closed || a.closed, frozen || a.frozenCredits
	}
	switch {
	case closed:
		return ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED
	case frozen:
		return ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN
	}
	return applied
}

// funds returns what the payer has for a movement.
func (b *Books) funds(m *movement) int64 {
	if m.from == "" {
		return math.MaxInt64
	}
	payer := b.root(m.from)
	funds := b.Available(payer.id)
	if left, _ := b.inGrants(payer.id); !m.grants {
		funds -= left - b.restricted(payer.id)
	}
	if limit, stated := b.debtLimit(payer); m.ofCharge && !stated {
		return math.MaxInt64 / 2 // the load's amounts are far below a ledger's range
	} else if m.overrun {
		funds += limit
	}
	return b.withRestricted(funds, m)
}

// ceilingRoom returns what an account can still receive.
func (b *Books) ceilingRoom(id string) int64 {
	if a := b.accounts[id]; a != nil && a.ceiling != math.MaxInt64 {
		return a.ceiling - a.posted
	}
	return math.MaxInt64
}

// partOf returns how much of a partial movement fits. It is at least 1, so that there is something
// to refuse.
func (b *Books) partOf(m *movement, most int64) int64 {
	return max(1, min(m.amount, most, b.ceilingRoom(m.to), b.capRoom(m.from, m.code)))
}

// checkLimits refuses an amount that the funds, the ceiling or the caps have no room for.
func (b *Books) checkLimits(m *movement) Answer {
	switch funds, ceiling, caps := b.funds(m), b.ceilingRoom(m.to), b.capRoom(m.from, m.code); {
	case m.amount > funds:
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS, Available: funds}
	case m.amount > ceiling:
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED, Available: ceiling}
	case m.amount > caps && !m.overrun && m.spends():
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED, Available: caps}
	}
	return Answer{Code: applied}
}

// move moves an amount if the limits allow it. With a sequence, it can be reversed afterwards.
func (b *Books) move(m movement, sequence uint64) Answer {
	if answer := b.checkLimits(&m); answer.Code != applied {
		return answer
	}
	if m.spends() {
		m.counted = b.count(&m)
	}
	if m.grants {
		m.parts = b.draw(b.root(m.from).id, m.amount, m.chargeCode())
	}
	return b.post(m, sequence)
}

// post changes the balances. The movement's parts are already taken from their grants.
func (b *Books) post(m movement, sequence uint64) Answer {
	answer, debited := Answer{Code: applied, Account: m.subject(), Amount: m.amount}, ""
	m.serial = b.nextSerial()
	if to := b.accounts[m.to]; to != nil {
		to.posted += m.amount
		answer.Posted, answer.PayeePosted = to.posted, to.posted
	}
	if m.from != "" {
		payer := b.root(m.from)
		payer.posted -= m.amount
		answer.Posted, debited = payer.posted, payer.id
		if m.isCharge() {
			m.debt = b.owe(payer, m.serial, m.amount-sum(m.parts))
		}
	}
	b.Postings.add(m.kind, debited, m.to, posting{amount: m.amount, inGrants: sum(m.parts)})
	if sequence != 0 {
		b.movements[sequence] = m
	}
	return answer
}

// reverse expects an entry that was acknowledged, so it knows no UNKNOWN_ENTRY.
func (b *Books) reverse(op *ballastv1.Reverse) Answer {
	if i := slices.IndexFunc(b.disputes, func(d dispute) bool { return d.sequence == op.GetSequence() }); i >= 0 {
		return b.undoChargeback(&b.disputes[i])
	}
	original, reversible := b.movements[op.GetSequence()]
	before := b.refunded[op.GetSequence()]
	rest := original.amount - before
	switch {
	case !reversible:
		return refuse(ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE)
	case rest == 0, before > 0 && !op.GetInParts():
		return refuse(ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED)
	}
	m := movement{kind: ballastv1.EntryKind_ENTRY_KIND_REVERSAL, from: original.to, amount: cmp.Or(op.GetAmount(), rest)}
	if original.from != "" {
		m.to = b.root(original.from).id
	}
	if code := b.blocked(m.from, m.to); code != applied {
		return refuse(code)
	}
	if m.amount > rest {
		return Answer{Code: ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY, Available: rest}
	}
	answer := b.move(m, 0)
	if answer.Code == applied && m.to != "" {
		b.uncount(original.from, original.counted, m.amount, false)
		b.Postings.add(m.kind, m.from, m.to, posting{inGrants: b.refund(&original, before, m.amount)})
	}
	if a := b.accounts[m.from]; original.kind == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED {
		a.paused = a.paused || a.policy != nil
	}
	b.refunded[op.GetSequence()] += m.amount
	return answer
}

// refund gives an amount that was just credited back to the part that was drawn last, first. It
// passes over what was refunded before, and returns how much went to grants.
func (b *Books) refund(original *movement, before, amount int64) (toGrants int64) {
	shareOf := func(drawn int64) int64 {
		passed := min(before, drawn)
		share := min(amount, drawn-passed)
		before, amount = before-passed, amount-share
		return share
	}
	toGrants = b.refundDebt(original.serial, shareOf(original.debt))
	shareOf(original.amount - original.debt - sum(original.parts)) // the plain balance
	for _, p := range slices.Backward(original.parts) {
		share := shareOf(p.amount)
		b.grants[p.grant].left += share
		toGrants += share
	}
	return toGrants
}
