package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has what undoes the debt of a chargeback: its reversal, and credit that comes back.
//
// If a release or a refund brings back credit that a chargeback found held or spent, the chargeback
// *collects* that credit in place of its debt. The debt is refunded, to whatever has paid it. So
// the account ends as if the credit had come back before the chargeback. The chargeback of a credit
// collects cash in the same way. Otherwise a grant that has paid its debt would turn into cash.

// undoChargeback reverses a chargeback as a whole. mv leads back to the customer's account.
func (u *unit) undoChargeback(r *request, mv movement) {
	op, t := r.op, mv.to
	disputes := u.disputesBy(t, op.Entry)
	switch {
	case len(disputes) == 0 || op.GetSource().Chargeback == nil || op.Amount != 0 && op.Amount != op.Original.Amount:
		r.refuse(CodeNotReversible, SideNone)
		return
	case disputes[0].money == 0:
		r.refuse(CodeAlreadyReversed, SideNone)
		return
	}
	e := u.undoMovement(r, mv, op.Original.Amount+u.startedSince(disputes[0], t))
	if e == nil {
		return
	}
	e.extend().Chargeback = new(*op.GetSource().Chargeback)
	if code := u.restore(&refund{entry: e, eventTime: op.EventTime}, t, disputes); code != CodeApplied {
		r.takeBack(code, SideCredit)
		return
	}
	u.acceptReversal(r, e, 0)
}

// startedSince returns the credit that a dispute took while it was waiting, if the time for it has
// come since. It then counts like credit that was left, so the reversal must bring it.
func (u *unit) startedSince(v *disputeDraft, t *accountDraft) int64 {
	credit := v.waiting
	if credit == 0 || u.grantOf(v, t).waitsAt(u.now()) {
		return 0
	}
	v.left += credit
	v.waiting = 0
	return credit
}

// undoMovement moves a chargeback's credit back. That is 0 if all of it had expired or is waiting.
func (u *unit) undoMovement(r *request, mv movement, amount int64) *entryDraft {
	if amount == 0 {
		return u.post(r, EntryReversal, mv, 0)
	}
	return u.move(r, EntryReversal, mv, amount)
}

// restore gives back all that a chargeback's disputes have taken. It returns CodeApplied, or the
// reason to refuse.
func (u *unit) restore(f *refund, t *accountDraft, disputes []*disputeDraft) Code {
	e, openBefore := f.entry, 0
	if u.hasHadWallet(t) {
		d := u.openWallet(t)
		left, held := d.totals()
		if _, fits := add(left+held, e.Amount); !fits {
			return CodeOverflow
		}
		_, openBefore = d.activeGrants(u.now())
	}
	payment := u.grantOf(disputes[0], t)
	if payment != nil {
		payment.isWon = u.follows(wonDisputesSettlePeriods)
	}
	hasNewRate := payment != nil && payment.returns.omitsDisputes
	var ended stake
	if hasNewRate {
		ended = u.restoreRate(payment, disputes)
	}
	var lacking int64
	for _, v := range disputes { // first, so that the reversal's own entry names them
		if g := u.grantOf(v, t); g != nil {
			g.revoked -= v.left + v.waiting
			g.waiting += v.waiting
			breakage, lacks := v.restoreStake(g)
			e.Extension.Chargeback.Breakage += breakage - v.breakage
			lacking += lacks
			g.price.unpaid -= v.debt
			u.giveBack(f, g, v.left)
			e.lastPart().ChargedBack = true
		}
	}
	for _, v := range slices.Backward(disputes) {
		u.refundDisputed(f, t, v, v.debt)
		if v.isOfCash() {
			u.collectCash(f, t, v.left, v.sequence, false)
		}
		if d := u.debtOf(t); d != nil {
			d.backing = saturatingAdd(d.backing, v.backing)
		}
		v.taken = taken{}
	}
	if t.debt != nil {
		u.noteDisputed(e, t.debt)
	}
	if hasNewRate {
		e.Extension.Chargeback.Breakage += u.spreadAgain(payment, ended)
		if payment.value() != payment.price.value {
			u.revokeAutomatically(payment, 0).describeReturn(payment, 0)
		}
	}
	if lacking > 0 {
		pool, own := u.beginWithdrawal(payment), min(lacking, payment.price.expired)
		payment.price.expired -= own
		pool.takeLacking(payment, lacking-own)
		pool.postValues()
		e.Extension.Chargeback.Breakage -= own + pool.loss().expired
	}
	if d := u.returnedTo; d != nil {
		d.sort()
		if _, open := d.activeGrants(u.now()); open > max(openBefore, MaxActiveGrants) {
			return CodeTooManyGrants
		}
	}
	return CodeApplied
}

// restoreRate adds a chargeback's money and credit to a rate that omits them. It returns what the
// payment's endedStake is once the disputes have given theirs back.
func (u *unit) restoreRate(g *grantDraft, disputes []*disputeDraft) stake {
	ended := u.endedStake(g)
	for _, v := range disputes {
		if v.isOn(g) {
			ended.expired += v.breakage
		} else {
			ended.paid += v.atFirstRate(u.grantOf(v, g.wallet.owner)) + v.repriced + v.breakage
		}
		g.setRate(saturatingAdd(g.price.kept, v.money), saturatingAdd(g.price.keptCredit, v.credit()))
	}
	return ended
}

// grantOf opens the grant that a dispute of an account took from, or returns nil.
func (u *unit) grantOf(v *disputeDraft, t *accountDraft) *grantDraft {
	if v.grant == 0 {
		return v.draft
	}
	return u.openGrantAt(u.openWallet(t), v.grant-1)
}

// isOfCash reports whether the dispute took from the plain balance.
func (v *disputeDraft) isOfCash() bool { return v.grant == 0 && v.draft == nil }

// refundDisputed refunds the end of a dispute's debt. Cash that has paid it comes back with that.
func (u *unit) refundDisputed(f *refund, t *accountDraft, v *disputeDraft, amount int64) {
	if amount == 0 {
		return
	}
	without, _ := u.cashBefore(t, -amount)
	v.debt -= amount
	u.refundDebt(f, u.openDebt(t), v.from+v.debt, v.from+v.debt+amount, v.isDisputed())
	cash, _ := u.cashBefore(t, 0)
	u.collectCash(f, t, cash-without, v.sequence, v.isDisputed())
}

// collectUnpaid lets chargebacks collect what has come back to their grants. A debt that it refunds
// may bring credit back to another such grant.
func (u *unit) collectUnpaid(d *walletDraft) {
	for {
		i := slices.IndexFunc(d.grants, func(g *grantDraft) bool { return g.left > 0 && g.unpaid() > 0 })
		if i < 0 {
			return
		}
		g := d.grants[i]
		amount := min(g.left, g.unpaid())
		g.left -= amount
		g.revoked += amount
		g.price.unpaid -= amount
		e := u.addDebtEntry(d.owner)
		e.addPart(g, amount, false)
		e.lastPart().ChargedBack = true
		f := &refund{entry: e, unrefusable: true}
		for _, v := range slices.Backward(u.disputesNaming(g)) {
			if v.isOn(g) {
				amount = u.collect(f, d.owner, v, amount)
			}
		}
		u.noteDisputed(e, d.owner.debt)
		u.mayPayDebt(d.owner)
	}
}

// collect refunds a dispute's debt for an amount that has come back, and returns the rest.
func (u *unit) collect(f *refund, t *accountDraft, v *disputeDraft, amount int64) int64 {
	n := min(amount, v.debt)
	v.left += n
	u.refundDisputed(f, t, v, n)
	if n > 0 && t.wallet != nil {
		t.wallet.sort()
	}
	return amount - n
}

// collectCash lets the chargebacks of credits and the write-offs collect cash that has come back,
// if they are later than the entry by which it left. The oldest is first, because cash that left
// after it can only go to the later ones. isDisputed means that the cash had paid for a chargeback.
func (u *unit) collectCash(f *refund, t *accountDraft, cash int64, leftBy uint64, isDisputed bool) {
	if cash <= 0 {
		return
	}
	for _, v := range u.cashDisputesAfter(t, leftBy) {
		switch {
		case cash == 0, !v.isOfCash(), v.sequence <= leftBy:
		case v.isWriteOff():
			cash -= u.cancelWriteOff(f, t, v, cash, isDisputed)
		case v.writeOff == 0 || uint64(v.writeOff) > leftBy:
			cash = u.collect(f, t, v, cash)
		}
	}
}

// collectReversed collects the cash that a reversal has brought back. without is the cash that the
// account had before. Unless that is a refund, it first cancels other debt, which it may have made.
// unpaid is as in refund.
func (u *unit) collectReversed(e *entryDraft, mv movement, without, unpaid int64) {
	t := mv.to
	if !u.hasDisputes(t) {
		return
	}
	cash, _ := u.cashBefore(t, 0)
	if !u.isCharge(mv.from.payer()) {
		without = max(0, without)
	}
	f := &refund{unrefusable: true, unpaid: unpaid, eventTime: e.Op.EventTime}
	u.collectCash(f, t, saturatingSub(cash, without), e.Op.Entry, false)
	if t.debt != nil {
		u.noteDisputed(e, t.debt)
	}
}
