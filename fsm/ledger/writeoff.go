package ledger

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
)

// A write-off is a credit that pays debt as cash would, and that nobody has paid. It leaves a
// record among the disputes, because it collects as the chargeback of a credit does: money that
// comes back from an earlier entry cancels the write-off first. So the account ends as if that
// money had come back before the write-off. Entries after the write-off are refunded in full.
//
// The reversal of a write-off puts its debt at the end of the line. That debt has a record which
// collects too. Otherwise a grant that has paid it would turn into cash.

// debtParts is debt by the way in which the books count it.
type debtParts struct {
	// other and earned are receivable. earned is debt from charges.
	other, earned int64
	// unpaid and disputed were never earned.
	unpaid, disputed int64
}

func (p *debtParts) sum() int64 { return p.other + p.earned + p.unpaid + p.disputed }

func (p *debtParts) least() int64 { return min(p.other, p.earned, p.unpaid, p.disputed) }

// take removes up to an amount and returns its parts. It begins with the unpaid and disputed debt
// that first names, and goes on in the order in which cash pays.
func (p *debtParts) take(amount int64, first debtParts) (taken debtParts) {
	move := func(from, to *int64, most int64) {
		n := min(*from, most, amount)
		*from -= n
		*to += n
		amount -= n
	}
	move(&p.unpaid, &taken.unpaid, first.unpaid)
	move(&p.disputed, &taken.disputed, first.disputed)
	move(&p.other, &taken.other, amount)
	move(&p.earned, &taken.earned, amount)
	move(&p.unpaid, &taken.unpaid, amount)
	move(&p.disputed, &taken.disputed, amount)
	return taken
}

// evaluateWriteOff writes off a negative plain balance, or a part of it. Debt that a hold's cash
// stands against is not lost yet, so it stays. Nothing can be spent by that, so freezes do not
// apply.
func (u *unit) evaluateWriteOff(r *request) {
	t := u.openNamed(r, format.SideCredit)
	if t == nil || !r.checkOwnMoney(t, format.SideCredit) || !u.checkConditions(r, t, format.SideCredit) {
		return
	}
	plain, _ := u.plainBalance(t)
	debt := max(0, saturatingSub(0, plain))
	amount, mv := cmp.Or(r.op.Amount, debt), u.fromCredits(t)
	switch {
	case t.flags&flagClosed != 0:
		r.refuse(format.CodeAccountClosed, format.SideCredit)
	case amount == 0 || amount > debt:
		r.refuseAmount(format.CodeExceedsDebt, format.SideCredit, amount, debt)
	case r.checkCeiling(t, amount) && r.checkRange(mv, mv.from.payer().posted, amount):
		u.writeOff(r, mv, amount)
	}
}

func (u *unit) writeOff(r *request, mv movement, amount int64) {
	t := mv.to
	v := u.addDispute(t, 0, nil)
	v.writeOff = int64(v.sequence)
	parts := &v.writtenOff
	parts.other = min(amount, u.otherDebt(t))
	e := u.post(r, format.EntryCredit, mv, amount)
	x := e.extend()
	x.WriteOff = true
	if ofCharges := amount - parts.other; ofCharges > 0 {
		d := u.openDebt(t)
		u.state.debts.pay(d, ofCharges, nil)
		u.noteDisputed(e, d)
		u.noteUnpaid(t)
		parts.disputed, parts.unpaid = -x.Disputed, -x.Unpaid
		parts.earned = ofCharges - parts.disputed - parts.unpaid
	}
	x.BadDebt = parts.other + parts.earned
	r.tellAmount(amount)
}

// undoWriteOff reverses what still stands of a write-off, or a part of that. Like a chargeback, it
// makes debt whatever floors, debt limits and freezes say, and takes cash before grants. That cash
// is the late payment. before is the sum of earlier reversals.
func (u *unit) undoWriteOff(r *request, t *accountDraft, before int64) {
	if !u.checkConditions(r, t, format.SideDebit) || r.refusedBy(u.levelsOf(t), flagClosed, format.CodeAccountClosed) {
		return
	}
	records := u.disputesBy(t, r.op.Entry)
	if len(records) == 0 || !records[0].isWriteOff() {
		r.refuse(format.CodeNotReversible, format.SideNone)
		return
	}
	v := records[0]
	rest := v.writtenOff.sum()
	amount := cmp.Or(r.op.Amount, rest)
	switch room := u.roomToOwe(t); {
	case rest == 0:
		r.refuse(format.CodeAlreadyReversed, format.SideNone)
	case amount > rest:
		r.refuseAmount(format.CodeExceedsEntry, format.SideNone, amount, rest)
	case amount > room:
		r.refuseAmount(format.CodeOverflow, format.SideDebit, amount, 0)
	default:
		e := u.oweWrittenOff(r, t, v, v.writtenOff.take(amount, debtParts{}))
		u.payWithCash(t.debt)
		u.noteDisputed(e, t.debt)
		u.noteUnpaid(t)
		u.acceptReversal(r, e, before)
	}
}

// roomToOwe returns the most debt that can come back to an account before a number overflows.
func (u *unit) roomToOwe(t *accountDraft) int64 {
	plain, held := u.plainBalance(t)
	lowest := min(0, saturatingSub(t.posted, t.held), saturatingSub(plain, held))
	return min(lowest+never, never-u.openDebt(t).end, saturatingSub(never, u.creditsAccount(t.ledger).posted))
}

// postUnwritten posts the entry that takes parts of a write-off back.
func (u *unit) postUnwritten(r *request, t *accountDraft, parts debtParts) *entryDraft {
	mv := movement{from: u.levelsOf(t), to: u.creditsAccount(t.ledger), side: format.SideDebit}
	e := u.post(r, format.EntryReversal, mv, parts.sum())
	e.extend().WriteOff = true
	e.Extension.BadDebt = parts.other + parts.earned
	return e
}

// oweWrittenOff brings back parts that were taken from a write-off. They must fit into roomToOwe.
func (u *unit) oweWrittenOff(r *request, t *accountDraft, of *disputeDraft, parts debtParts) *entryDraft {
	_, backing := u.cashBefore(t, 0)
	d := u.openDebt(t)
	if parts.disputed > 0 {
		v := u.addDispute(t, of.sequence, nil)
		v.from, v.debt = d.end, parts.disputed
	}
	if ofUse := parts.earned + parts.unpaid; ofUse > 0 {
		v := u.addDispute(t, 0, nil)
		v.writeOff, v.from, v.debt = of.writeOff, d.end+parts.disputed, ofUse
	}
	e := u.postUnwritten(r, t, parts)
	u.addDebt(r, e, t, parts.sum()-parts.other, backing)
	d.unpaid += parts.unpaid
	if parts.disputed > 0 { // it looks at every open record, and a refund may cancel thousands
		u.noteDisputed(e, d)
	}
	u.noteUnpaid(t)
	return e
}

// cancellation returns the request for an automatic reversal of a write-off.
func (u *unit) cancellation(t *accountDraft, of *disputeDraft, eventTime int64) *request {
	r := u.automatic(derivedID("write-off", t.id, int64(u.newestSequence())))
	r.op.Entry, r.op.EventTime = of.sequence, eventTime
	return r
}

// cancelWriteOff takes up to an amount of cash that has come back, and returns how much that was.
// isDisputed means that the cash had paid for a chargeback.
func (u *unit) cancelWriteOff(f *refund, t *accountDraft, v *disputeDraft, cash int64, isDisputed bool) int64 {
	first := debtParts{unpaid: f.unpaid}
	if isDisputed {
		first = debtParts{disputed: cash}
	}
	parts := v.writtenOff.take(min(cash, saturatingSub(never, u.creditsAccount(t.ledger).posted)), first)
	if parts.sum() > 0 {
		f.unpaid = max(0, f.unpaid-parts.unpaid)
		u.postUnwritten(u.cancellation(t, v, f.eventTime), t, parts)
	}
	return parts.sum()
}

// writeOffsAfter returns an account's write-offs that are later than an entry and still stand,
// oldest first.
func (u *unit) writeOffsAfter(t *accountDraft, sequence uint64) []*disputeDraft {
	if !u.follows(debtIsEarnedWhenPaid) || !u.hasDisputes(t) {
		return nil
	}
	return slices.DeleteFunc(u.cashDisputesAfter(t, sequence), func(v *disputeDraft) bool {
		return v.sequence <= sequence || v.writtenOff.sum() == 0
	})
}

// creditAgainst returns the credit of an account's grants that could pay for its write-offs. That
// leaves out what has ended, and what chargebacks are about to collect.
func (u *unit) creditAgainst(writeOffs []*disputeDraft, t *accountDraft) (credit int64) {
	if len(writeOffs) == 0 || !u.hasHadWallet(t) {
		return 0
	}
	for _, g := range u.openWallet(t).grants {
		if !g.restricted && g.expires > u.now() {
			credit += max(0, g.left-g.unpaid())
		}
	}
	return credit
}

// collectCredit follows a reversal that has brought credit back to grants. That much written-off
// debt is owed again, so the credit pays it. Other debt stays written off, because no grant that an
// account already has pays such debt.
func (u *unit) collectCredit(t *accountDraft, writeOffs []*disputeDraft, credit, eventTime int64) {
	for _, v := range writeOffs {
		ofCharges := v.writtenOff
		ofCharges.other = 0
		parts := ofCharges.take(max(0, min(credit, u.roomToOwe(t))), debtParts{})
		if parts.sum() == 0 {
			continue
		}
		credit -= parts.sum()
		ofCharges.other = v.writtenOff.other
		v.writtenOff = ofCharges
		u.oweWrittenOff(u.cancellation(t, v, eventTime), t, v, parts)
	}
}

// tellCancelled records in an operation's entry what the later entries have cancelled of
// write-offs.
func (u *unit) tellCancelled(res *format.Result) {
	for sequence := res.Sequence + 1; sequence <= u.newestSequence(); sequence++ {
		if e := u.entryAt(sequence); e.Extension != nil && e.Extension.WriteOff {
			u.effectOf(res).WriteOffCancelled += e.Amount
		}
	}
}
