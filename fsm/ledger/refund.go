package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A reversal gives money back to where it came from, the part that was drawn last first: the debt,
// the plain balance, then the grants in reverse order. Parts that earlier refunds of the same entry
// have covered are passed over. debt.go says where the refund of a debt goes.

// refund is a reversal whose amount is on its way back.
type refund struct {
	// entry names the grants that get money back. It is the reversal's until that is full. If it is
	// nil, the first such grant begins one.
	entry  *entryDraft
	before int64 // what earlier refunds have covered of the parts that follow
	amount int64 // what is still to do
	// unrefusable is set if nothing can refuse the refund. It then fills no more grants than an
	// account may have, and the rest stays plain balance.
	unrefusable bool
	// unpaid is what is still to refund of the unpaid debt that the charge had made.
	unpaid int64
	// eventTime is that of the operation, for the entries that cancel write-offs.
	eventTime int64
}

// take returns the share of the refund in the next part that was drawn.
func (f *refund) take(part int64) int64 {
	passed := min(f.before, part)
	n := min(f.amount, part-passed)
	f.before -= passed
	f.amount -= n
	return n
}

// newRefund begins the refund of a reversal's entry. before is the sum of earlier refunds of the
// same entry.
func newRefund(e *entryDraft, before int64) refund {
	unpaid := max(0, min(e.Amount, e.Op.GetSource().Unpaid-before)) // it was drawn last
	return refund{entry: e, before: before, amount: e.Amount, unpaid: unpaid, eventTime: e.Op.EventTime}
}

// sendBack sends a reversal's amount back to the grants and caps of the credited account. It
// returns CodeApplied, or the reason to refuse the reversal.
func (u *unit) sendBack(f *refund, mv movement) Code {
	e := f.entry
	op, source := e.Op, e.Op.GetSource()
	spender := mv.to
	if len(source.Levels) > 0 && uint64(source.Levels[0].Slot) < u.state.accounts.Len() {
		spender = u.open(source.Levels[0].Slot)
	}
	paid := u.levelsOf(spender)
	e.linkLevels(paid)
	if !source.OpeningBalance { // which no cap has counted
		for _, d := range u.budgetsFor(paid, source.CountedCode) {
			d.uncount(source.CountedAt, source.CountedBy, e.Amount)
		}
	}

	if !u.hasHadWallet(mv.to) {
		u.refundOwed(f, op, mv)
		return CodeApplied
	}
	d := u.openWallet(mv.to)
	left, held := d.totals()
	if _, fits := add(left+held, f.amount); !fits {
		return CodeOverflow
	}
	_, openBefore := d.activeGrants(u.now())
	u.refundOwed(f, op, mv)
	plain := op.Original.Amount - source.Overdraft
	for _, p := range source.Parts {
		plain -= p.Amount
	}
	f.take(plain)
	for _, p := range slices.Backward(source.Parts) {
		n := f.take(p.Amount)
		if n == 0 {
			continue
		}
		g := u.grantOfPart(d, &p, n)
		u.refundTo(f, g, n)
		if !u.isCharge(mv.from.payer()) && !g.hasFirstRate() && u.follows(creditReturnsAtItsValue) {
			f.entry.revaluePart(g, valueOfPart(&p, n))
			if g.value() != g.price.value {
				u.writeDownBy(g, 0, 0)
			}
		}
	}
	_, open := d.activeGrants(u.now())
	if u.returnedTo != nil && (open > max(openBefore, MaxActiveGrants) || len(f.entry.extend().Parts) > u.maxParts()) {
		return CodeTooManyGrants
	}
	return CodeApplied
}

// refundOwed refunds the part of an entry that was debt.
func (u *unit) refundOwed(f *refund, op *Operation, mv movement) {
	source := op.GetSource()
	end, whole := source.DebtEnd-f.before, f.amount
	amount := f.take(source.Overdraft)
	switch {
	case amount == 0:
		return
	case !u.follows(debtsAreTraced):
		plain, _ := u.plainBalance(mv.to)
		u.refundUntraced(f, mv.to, op.Entry, amount, max(0, saturatingSub(whole, plain)))
		return
	case !u.isCharge(mv.from.payer()): // what a grant has paid of other debt counts as cash
		return
	case source.DebtEnd != 0:
		u.refundDebt(f, u.openDebt(mv.to), end-amount, end, false)
	default: // the charge is from before cluster version 4
		u.refundUntraced(f, mv.to, op.Entry, amount-u.refundOldDebt(f, mv.to, amount), 0)
	}
	if d := u.returnedTo; d != nil {
		d.sort()
	}
}

// grantOfPart returns the grant that paid a part. If its record was freed, it has ended long ago,
// and a stand-in takes the amount on its way to expiry, or to a debt.
func (u *unit) grantOfPart(d *walletDraft, p *Part, amount int64) *grantDraft {
	traced := u.follows(debtsAreTraced)
	var g *grantDraft
	if slot, ok := u.state.grants.find(p.Grant, p.First); ok {
		g = u.openGrantAt(d, slot)
	} else if i := slices.IndexFunc(d.grants, func(g *grantDraft) bool { return g.first == p.First }); i >= 0 && traced {
		g = d.grants[i]
	} else {
		g = u.addGrantDraft(d)
		g.grant = grant{first: p.First, free: p.Free, restricted: p.Restricted, account: d.account, standIn: true}
		d.owner.flags |= flagRestricted * uint32(bit(p.Restricted))
		g.id = p.Grant
		g.created = true
	}
	if g.standIn {
		g.spent += amount
	}
	if g.standIn && traced {
		g.amount += amount
		g.origin = originOf(p.Grant, d.account)
		u.priceStandIn(g, p, amount)
	}
	return g
}

// refundTo gives an amount back to a grant. If the reversal's entry cannot name more grants,
// entries about debt follow it, whose parts are negative.
func (u *unit) refundTo(f *refund, g *grantDraft, amount int64) {
	if at := cmp.Or(u.due, u.now()) - 1; f.unrefusable && !g.active() && g.expires > at {
		if _, open := g.wallet.activeGrants(at); open >= MaxActiveGrants {
			return
		}
	}
	g.spent -= amount
	u.giveBack(f, g, amount)
}

// giveBack adds an amount to what is left of a grant, and names the grant in the refund's entry.
func (u *unit) giveBack(f *refund, g *grantDraft, amount int64) {
	if u.due != 0 && !slices.Contains(g.wallet.grants, g) { // passTime keeps only active ones
		g.wallet.grants = append(g.wallet.grants, g)
	}
	g.left += amount
	if f.entry == nil || u.follows(debtsAreTraced) && f.entry.isFullOfParts() {
		f.entry = u.addDebtEntry(g.wallet.owner)
	}
	if f.entry.Kind == EntryDebtPaid {
		amount = -amount
	}
	f.entry.addPart(g, amount, false)
	u.returnedTo = g.wallet
	u.mayBeOvervalued(g)
}
