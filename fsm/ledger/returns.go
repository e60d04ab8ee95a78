package ledger

import "github.com/ballastdb/ballast/fsm/format"

// This file decides how much money goes back when credit is revoked.

// returns is what changes of plan and refunds have done to a grant. Few grants have such a record:
// fsm/ledger/README.md has the table.
type returns struct {
	// taken and money are what changes of plan took back.
	taken, money int64
	// start and end name its period, while credit that comes back matters for the bill.
	// hasExcess means that the period has more credit than that.
	start, end int64
	hasExcess  bool

	// refunded means that it was revoked with a refund, and fromPool is the credit that this took
	// from rollovers.
	refunded bool
	fromPool int64
	// claimed is the credit of a rollover that such refunds found held or spent, and lapsed what
	// they found expired. Neither has a value any more.
	claimed, lapsed int64
	// ahead is money that has gone back for credit that is held, spent or about to expire. It is
	// no part of the value.
	ahead int64
	// covered is spent credit of payments that went back, which this grant has bought again.
	// regained is what has come back of that, and is a part of its amount instead.
	covered, regained int64
	// isCovered means that its own payment went back, and that its spent credit was bought again.
	isCovered bool
	// omitsDisputes means that its rate was set without what chargebacks had taken.
	omitsDisputes bool
}

func (v *returns) code(c *fieldCoder) {
	c.flags(&v.refunded, &v.hasExcess, &v.isCovered, &v.omitsDisputes)
	c.ints(&v.taken, &v.money, &v.start, &v.end, &v.fromPool, &v.claimed, &v.ahead, &v.covered, &v.lapsed, &v.regained)
}

// returnsOf returns the returns of the grant at a slot.
func (s *State) returnsOf(grant uint32) (v returns) {
	if c, ok := s.returns.reader(grant); ok {
		v.code(&c)
	}
	return v
}

// commitReturns writes back a grant's returns, payoffs, unpaid days and bill. The grant must have
// its slot.
func (s *State) commitReturns(g *grantDraft) {
	if g.standIn {
		return
	}
	if g.returns != s.returnsOf(g.slot) {
		s.returns.write(g.slot, s.index, g.returns.code)
	}
	if _, stored := s.payoffs.slotOfGrant(g.slot); stored || g.payoffs != (payoffs{}) {
		s.payoffs.write(g.slot, s.index, g.payoffs.code)
	}
	if _, stored := s.unpaidDays.slotOfGrant(g.slot); stored || g.unpaidDays != (unpaidDays{}) {
		s.unpaidDays.write(g.slot, s.index, g.unpaidDays.code)
	}
	if g.bill != nil {
		s.bills.write(g.slot, s.index, g.bill.code)
		if g.bill.undisputed != nil {
			s.undisputed.write(g.slot, s.index, g.bill.undisputed.code)
		} else {
			s.undisputed.forgetGrant(g.slot, s.index)
		}
	}
}

// isClaimed reports whether credit that comes back to the grant may be taken at once.
func (g *grantDraft) isClaimed() bool {
	return g.unpaid() > 0 || g.returns.hasExcess || g.returns.claimed > 0
}

// awaitRelease makes passTime find the instant at which a hold on a claimed grant times out.
func (u *unit) awaitRelease(g *grantDraft) {
	if g.held > 0 {
		g.wallet.holdDue = min(g.wallet.holdDue, u.now()+1)
	}
}

// restOfPrice returns how much of a paid grant's price has not gone back.
func (u *unit) restOfPrice(g *grantDraft) int64 {
	if !g.priced {
		return g.amount - g.revoked
	}
	return max(0, g.price.amount-g.price.revoked-u.chargedBack(g.wallet.owner, g.first).money)
}

// revokeAutomatically takes credit from what a grant has left. The caller describes the grant.
func (u *unit) revokeAutomatically(g *grantDraft, credit int64) *entryDraft {
	g.left -= credit
	g.revoked += credit
	id := derivedID("revoked", g.id, int64(u.newestSequence()))
	mv := movement{from: u.levelsOf(g.wallet.owner), to: u.creditsAccount(g.wallet.owner.ledger), side: format.SideDebit}
	return u.post(u.automatic(id), format.EntryGrantRevoked, mv, credit)
}

// describeRevoked records a grant in an entry that has revoked some of it, if no caller and no bill
// says what goes back. That is then the credit's value.
func (u *unit) describeRevoked(e *entryDraft, g *grantDraft) {
	switch {
	case g.returns.refunded:
		e.describeForfeit(g)
	case !g.hasPrice() || g.standIn || !u.follows(returnsAreMoney):
		e.describeLoss(g)
	default:
		t, p := g.wallet.owner, g.price
		lost := u.wholeCoins(t, money{p.value, p.currency}) - u.wholeCoins(t, money{g.value(), p.currency})
		amount := min(lost, u.wholeCoins(t, money{u.returnable(g), p.currency}))
		p.revoked += amount
		u.mayBeOvervalued(g)
		e.describeGrant(g)
		if amount != e.returned() {
			e.grant.HasReturned = true
			e.grant.Returned = amount
		}
	}
}

// describeReturn records a grant in a revocation, with the money that goes back.
func (e *entryDraft) describeReturn(g *grantDraft, amount int64) {
	e.describeGrant(g)
	e.grant.HasReturned = true
	e.grant.Returned = amount
}

// returned returns the money that has gone back in the revocation of a priced grant.
func (e *entryDraft) returned() int64 {
	if e.grant.HasReturned {
		return e.grant.Returned
	}
	return -e.grant.Value.Change
}
