package ledger

import "slices"

// This file has the rules for debts that were made before cluster version 4. They have no place on
// the line of debt.go, so a refund has to guess what has paid them.
//
// A refund of an overdraft first pays what is still owed. The rest goes to the grants that have
// paid off debt since. If the refund has paid the debt of later debits, those grants count as
// having paid for these too.

// noteOverdraft records how much of what an entry took from the plain balance was not there.
func (u *unit) noteOverdraft(e *entryDraft, payer *accountDraft, fromPlain int64) {
	d := u.walletOf(payer)
	if d == nil {
		return
	}
	if overdraft := min(fromPlain, saturatingSub(0, d.plain())); overdraft > 0 {
		e.extend().Overdraft = overdraft
	}
}

// payUntraced lets a new grant pay off a negative plain balance.
func (g *grantDraft) payUntraced(plain int64) {
	g.paidOff = min(g.amount, max(0, saturatingSub(0, plain)))
	g.spent = g.paidOff
	g.paidBefore = g.first
}

// refundOldDebt refunds up to an amount of what an account owed when the cluster version was
// raised, and returns how much that was.
func (u *unit) refundOldDebt(f *refund, t *accountDraft, amount int64) int64 {
	if !u.hasOwed(t) {
		return 0
	}
	d := u.openDebt(t)
	amount = min(amount, d.old)
	d.old -= amount
	u.refundDebt(f, d, d.old, d.old+amount, false)
	return amount
}

// refundUntraced refunds the overdraft that an entry drew from an account. owed is the debt that
// the refund pays first. The rest goes to the grants that paid for the entry, newest first.
func (u *unit) refundUntraced(f *refund, t *accountDraft, entry uint64, amount, owed int64) {
	d := u.walletOf(t)
	if d == nil || amount == 0 {
		return
	}
	rest := amount - owed
	for _, g := range u.payoffsFor(d, entry) {
		if n := min(rest, g.paidOff); n > 0 {
			g.paidOff -= n
			rest -= n
			u.refundTo(f, g, n)
		}
		if owed > 0 {
			g.paidBefore = f.entry.sequence
		}
	}
}

// payoffsFor returns the grants that have paid off debt which may be an entry's, newest first.
// Before cluster version 4, it stops at more than an entry can name.
func (u *unit) payoffsFor(d *walletDraft, entry uint64) (grants []*grantDraft) {
	all := u.follows(debtsAreTraced)
	pays := func(g *grant) bool {
		return g.paidOff > 0 && g.paidBefore > entry && (all || len(grants) <= u.maxParts())
	}
	for _, g := range slices.Backward(u.grants) {
		if g.created && g.wallet == d && pays(&g.grant) {
			grants = append(grants, g)
		}
	}
	if d.created {
		return grants
	}
	before, opened := len(d.grants), u.openedBySlot()
	for _, slot := range slices.Backward(u.state.wallets.lists[d.slot].all) {
		switch g, stored := opened[slot], u.state.grants.at(slot); {
		case g == nil && pays(&stored):
			grants = append(grants, u.loadGrant(d, slot))
		case g != nil && pays(&g.grant):
			grants = append(grants, g)
		}
	}
	if len(d.grants) > before {
		d.sort()
	}
	return grants
}
