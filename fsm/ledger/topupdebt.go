package ledger

// One wrong charge must not empty a card. So no top-up opens for a debt that would take many
// top-ups to pay, unless staff have approved that debt, or the account's own debt limit allows it.
//
// A smaller debt alone does not end the wait, because the rest of a refund may still come. Only the
// customer's next attempt to spend does.

// topUpsPerDebt is how many top-ups in a row may go into one debt.
const topUpsPerDebt = 3

// debt returns how far the available balance of the policy's account is below 0.
func (p *policyDraft) debt() int64 { return max(0, saturatingSub(0, p.owner.general().available())) }

// owesTooMuch reports whether an account's debt holds its top-ups back. A top-up to a target counts
// as that target.
func (u *unit) owesTooMuch(p *policyDraft) bool {
	t, debt := p.owner, p.debt()
	if debt == 0 || !u.follows(debtsHoldTopUpsBack) || u.state.onStandby(t) {
		return false
	}
	each := max(p.amount, p.target)
	isLarge := func(debt int64) bool { return (debt-1)/topUpsPerDebt >= each }
	return isLarge(debt) && debt > u.ownDebtLimit(t).amount && isLarge(debt-u.memoryOf(p).approvedDebt)
}

// approveDebt lets top-ups pay the account's present debt, and makes one due.
func (u *unit) approveDebt(p *policyDraft) {
	u.memoryOf(p).approvedDebt = p.debt()
	p.owner.used = true
}

// wasInDebt reports whether the unit may have paid a debt that an approval or a top-up covers.
func (s *State) wasInDebt(t *accountDraft) bool {
	return s.follows(topUpsFollowTheDebt) && new(s.storedGeneral(t.slot)).available() < 0
}

// trackDebt keeps an expiry from making a top-up due after the wait. It also ends the stretch of
// waiting once the debt is smaller, so that the next large debt gets an entry too. An approval
// shrinks with its debt, so that it covers no later one.
func (u *unit) trackDebt(p *policyDraft) {
	m := u.memoryOf(p)
	m.approvedDebt = min(m.approvedDebt, p.debt())
	switch {
	case u.owesTooMuch(p):
		p.owner.flags &^= flagCharged
	case p.wait == waitsForDebt:
		p.wait = waitsNot
	}
}

// paysVanishedDebt reports whether the open top-up to a target includes a debt that the account no
// longer has, as after the refund of a wrong charge.
func (u *unit) paysVanishedDebt(p *policyDraft) bool {
	if p.open == 0 || p.target == 0 || !u.follows(topUpsFollowTheDebt) {
		return false
	}
	most := saturatingSub(p.target, min(0, p.owner.general().watched(flagTopUpIgnoresHolds)))
	return u.openTopUpAt(p.open-1).amount-u.unitOf(p, p.owner.ledger) >= most
}
