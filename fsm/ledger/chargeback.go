package ledger

import (
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A chargeback takes back the credit that a disputed payment bought. It takes what is left, then
// what has expired, and then what is held or spent. That last part becomes debt from charges,
// whatever floors, debt limits and freezes say. So it lies on the line of debt.go, and is paid and
// refunded as that of a charge is.
//
// A chargeback leaves a *dispute* for each grant that it took from, or one for a credit.
// chargebackundo.go has what happens to these later.

// payment is what a chargeback is about: a paid grant, or else an entry. That has credited the
// plain balance, or made a grant that is forgotten.
type payment struct {
	account  *accountDraft
	sequence uint64
	grant    *grantDraft
	price    money
	moved    Original // by the entry
}

func (u *unit) evaluateChargeback(r *request) {
	p, code := u.openPayment(r.op)
	r.sides = [3]*accountDraft{SideNone: p.account, SideDebit: p.account}
	if code != CodeNone {
		r.refuse(code, SideNone)
		return
	}
	t := p.account
	if !u.checkConditions(r, t, SideDebit) || r.refusedBy(u.levelsOf(t), flagClosed, CodeAccountClosed) {
		return
	}
	if p.grant != nil {
		u.chargeBackGrant(r, p)
	} else {
		u.chargeBackCredit(r, p)
	}
}

// openPayment opens what a chargeback names. It returns the reason to refuse, or CodeNone.
func (u *unit) openPayment(op *Operation) (p payment, refusal Code) {
	if id := op.GetTerms().Payment; len(id) > 0 {
		p.grant = u.openGrant(id)
	}
	if p.grant == nil {
		p.sequence, p.moved = op.PaymentEntry(), op.Original
		// The top-up's entry may have expired. If it has a price, only its grant can be charged
		// back.
		if d := u.openTopUp(op.GetTerms().Payment); d != nil && !d.priced && d.source != 0 && d.last == p.sequence {
			p.moved = Original{Kind: EntryTopUpSucceeded, Debit: d.source - 1, Credit: d.account, Amount: d.amount}
		} else if code := u.state.checkEntry(p.sequence, &p.moved); code != CodeNone {
			return p, code
		}
		p.account = u.open(p.moved.Credit)
		p.price = money{amount: p.moved.Amount}
		switch kind := p.moved.Kind; {
		case op.GetSource().WriteOff:
			return p, CodeNotAPayment
		case kind == EntryCredit, kind == EntryTopUpSucceeded:
			return p, CodeNone
		case op.GetSource().Grant == nil:
			return payment{}, CodeNotAPayment
		}
		p.grant = u.grantMadeBy(p.account, op.GetSource().Grant.First)
		if p.grant == nil {
			return p.ofForgottenGrant(op)
		}
	}
	p.account = p.grant.wallet.owner
	p.sequence = p.grant.first
	if p.grant.free || p.grant.origin == OriginRollover || p.grant.priced && p.grant.price.amount == 0 {
		return p, CodeNotAPayment
	}
	return p, CodeNone
}

// ofForgottenGrant takes a payment's price from the entry that made its grant. That does not say
// what has expired or was revoked, so all counts as spent. A caller accepts that by naming the
// entry and an amount.
func (p payment) ofForgottenGrant(op *Operation) (_ payment, refusal Code) {
	g := op.GetSource().Grant
	p.price = priceOfEntry(op)
	switch {
	case g.Free || g.Origin == OriginRollover || p.price.amount == 0:
		return p, CodeNotAPayment
	case op.Entry == 0 || op.Amount == 0:
		return p, CodeUnknownGrant
	}
	return p, CodeNone
}

// priceOfEntry returns what was paid in the entry of a grant that a chargeback names.
func priceOfEntry(op *Operation) money {
	if g := op.GetSource().Grant; g.Value.Priced {
		return money{g.Price, g.Value.Currency}
	}
	return money{amount: op.Original.Amount}
}

// grantMadeBy opens the account's grant that an entry made. It returns nil if that is forgotten.
func (u *unit) grantMadeBy(t *accountDraft, first uint64) *grantDraft {
	slots := u.state.grantsFrom(t.slot, first)
	if len(slots) == 0 || u.state.grants.at(slots[0]).first != first {
		return nil
	}
	return u.openGrantAt(u.openWallet(t), slots[0])
}

// grantsFrom returns the slots of an account's grants that an entry or a later one made, oldest
// first.
func (s *State) grantsFrom(account uint32, first uint64) []uint32 {
	wallet, ok := s.wallets.byAccount.get(account)
	if !ok {
		return nil
	}
	all := s.wallets.lists[wallet].all
	at, _ := slices.BinarySearchFunc(all, first, func(slot uint32, first uint64) int { return cmp.Compare(s.grants.at(slot).first, first) })
	return all[at:]
}

// disputedMoney returns a chargeback's amount. rest is what can still be charged back of the
// payment.
func (u *unit) disputedMoney(r *request, t *accountDraft, rest money) (amount int64, ok bool) {
	asked, ok := u.moneyOf(r, t, r.op.Amount)
	namesMoney := r.op.Amount != 0 || r.op.GetTerms().Currency != ""
	switch {
	case !ok:
	case namesMoney && asked.currency != rest.currency:
		r.refuse(CodeCurrencyMismatch, SideNone)
	case rest.amount <= 0 || asked.amount > rest.amount:
		r.refuse(CodeExceedsPayment, SideNone)
	default:
		return cmp.Or(asked.amount, rest.amount), true
	}
	return 0, false
}

// chargeBackCredit takes a credit, or a forgotten grant, back from the plain balance. If it takes
// cash that a hold has set aside, that hold is on the overdraft until the chargeback is reversed.
func (u *unit) chargeBackCredit(r *request, p payment) {
	t, of := p.account, &p.moved
	earlier, reversed := u.chargedBack(t, p.sequence), u.reversed(p.sequence)
	restOfMoney := p.price.amount - reversed - earlier.money
	amount, ok := u.disputedMoney(r, t, money{restOfMoney, p.price.currency})
	if !ok {
		return
	}
	credit := shareOf(of.Amount-reversed-earlier.credit(), amount, restOfMoney)
	cash, backing := u.cashBefore(t, 0)
	cash = max(0, cash)
	v := u.addDispute(t, p.sequence, nil)
	v.money = amount
	v.left = min(credit, cash)
	v.debt = credit - v.left
	v.backing = max(0, backing-(cash-v.left))
	to := u.open(of.Debit)
	if !to.takesBack(credit) {
		to = u.creditsAccount(t.ledger)
	}
	u.postChargeback(r, p, to, backing-v.backing)
}

// chargeBackGrant takes the share of a grant's credit that the money has bought.
func (u *unit) chargeBackGrant(r *request, p payment) {
	t, g := p.account, p.grant
	u.priceAtFace(g)
	p.price = g.price.money
	_, backing := u.cashBefore(t, 0)
	c := &claim{unit: u, payment: g}
	take := c.takeFor
	if !u.follows(rolloversArePools) {
		take = c.takeByGuess
	}
	if !take(r) {
		return
	}
	moved := int64(0)
	for _, v := range c.disputes {
		moved += v.left + v.debt
	}
	u.postChargeback(r, p, u.giverOf(g, moved), backing)
}

// revokedByCallers returns what was revoked of a grant, without what chargebacks took.
func (u *unit) revokedByCallers(g *grantDraft) int64 {
	taken := u.takenFrom(g)
	return g.revoked - taken.left - taken.waiting
}

// restOfCredit returns the credit that restOfPrice has bought.
func (u *unit) restOfCredit(g *grantDraft) int64 {
	disputed := u.chargedBack(g.wallet.owner, g.first)
	return max(0, g.amount-u.revokedByCallers(g)-g.returns.fromPool-disputed.credit())
}

// claim is a chargeback of a grant while it takes its credit.
type claim struct {
	*unit
	payment *grantDraft
	// credit is what is still to take. At most carried of it may come from the grant's heirs.
	credit, carried int64
	disputes        []*disputeDraft
}

// takeFor takes the credit that a chargeback's money has bought. What the pool does not have any
// more has gone back already, so it is not owed.
func (c *claim) takeFor(r *request) bool {
	g, t := c.payment, c.payment.wallet.owner
	most, rest := c.returnable(g), c.restOfPrice(g)
	before := g.stake()
	if added := r.op.GetSource().Grant; added != nil && r.op.Entry > g.first { // the entry has added to the grant
		most = min(most, priceOfEntry(r.op).amount)
	}
	amount, ok := c.disputedMoney(r, t, money{most, g.price.currency})
	if !ok {
		return false
	}
	c.credit = shareOf(c.unrefunded(g, c.restOfCredit(g), rest), amount, rest)
	inPool := c.creditInPool(g)
	c.carried = inPool
	pool := c.beginWithdrawal(g)
	v := c.disputeOn(g)
	v.money = amount
	c.takeFrom(append([]*grantDraft{g}, pool.heirs...))
	c.takeFrom(pool.others)
	pool.settle(min(amount, g.worthOf(inPool-max(0, c.carried-c.credit))))
	if g.returns.refunded {
		v.takeFromRefunded(g, before, max(0, amount-pool.loss().sum()))
	}
	found := saturatingAdd(g.worthOf(v.waiting+v.left+v.debt)+v.repriced, saturatingAdd(v.breakage, pool.loss().sum()))
	lacking := c.goneWithRollovers(g, saturatingSub(amount, found))
	own := min(lacking, g.price.expired)
	v.breakage += own
	g.price.expired -= own
	pool.takeLacking(g, lacking-own)
	if c.follows(overvalueIsWrittenDown) {
		c.takeOvervalue(v, pool)
	}
	c.noteLosses(pool)
	return true
}

// takeFromRefunded books a dispute's amount on a grant that was revoked with a refund. The dispute
// has taken its credit already, but after a refund that credit's worth differs from the amount. So
// the amount comes off that worth, then off the breakage, and returns.ahead takes the difference.
func (v *disputeDraft) takeFromRefunded(g *grantDraft, before stake, amount int64) {
	worth := before.paid - g.stake().paid
	paid := max(0, before.paid-g.returns.ahead)
	v.breakage = min(max(0, amount-min(worth, paid)), before.expired)
	v.repriced = max(min(amount-v.breakage, paid)-worth, -g.returns.ahead)
	g.returns.ahead += v.repriced
	g.price.expired = before.expired - v.breakage
}

// noteLosses records in the disputes what each grant has lost, for the entry and its reversal.
func (c *claim) noteLosses(pool *withdrawal) {
	for i, g := range pool.all {
		lost := pool.lossOf(i)
		if lost == (stake{}) && !slices.ContainsFunc(c.disputes, func(v *disputeDraft) bool { return v.draft == g }) {
			continue
		}
		v := c.disputeOn(g)
		v.breakage = lost.expired
		v.repriced = lost.paid - v.atFirstRate(g)
	}
}

// takeFrom takes as much of the credit as it finds in some grants.
func (c *claim) takeFrom(grants []*grantDraft) {
	if g := c.payment; g.waiting > 0 && c.credit > 0 {
		n := c.take(g, g.waiting)
		c.disputeOn(g).waiting = n
		g.waiting -= n
		g.revoked += n
	}
	for _, g := range grants {
		if n := c.take(g, g.left); n > 0 {
			c.disputeOn(g).left = n
			g.left -= n
			g.revoked += n
		}
	}
	for _, g := range grants {
		expired := c.expiredCredit(g)
		if n := c.take(g, c.unrefunded(g, expired, g.stake().expired)); n > 0 {
			v := c.disputeOn(g)
			v.expired = n
			v.breakage = shareOf(g.price.expired, n, expired)
			g.price.expired -= v.breakage
		}
	}
	for _, g := range grants {
		used := max(0, g.held+g.spent-g.unpaid()-g.returns.claimed)
		c.leaveUnpaid(g, c.take(g, c.unrefunded(g, used, g.stake().paid-g.returns.ahead)))
	}
}

// unrefunded returns how much of some credit of a grant the claim may take. stays is the money that
// is left for that credit. A refund of the payment has settled the rest: if that was spent, it is
// forgiven, so a chargeback must not make debt of it.
func (c *claim) unrefunded(g *grantDraft, credit, stays int64) int64 {
	if g != c.payment || !g.returns.refunded || !c.follows(forgivenCreditIsNotOwed) {
		return credit
	}
	if worth := g.worthOf(credit); max(0, stays) < worth {
		return shareOf(credit, max(0, stays), worth)
	}
	return credit
}

// take returns how much the claim takes of an amount that a grant has.
func (c *claim) take(g *grantDraft, amount int64) int64 {
	n := min(amount, c.credit)
	if g != c.payment {
		n = min(n, c.carried)
		c.carried -= n
	}
	c.credit -= n
	return n
}

// leaveUnpaid makes debt of an amount that a grant has spent or holds.
func (c *claim) leaveUnpaid(g *grantDraft, amount int64) {
	if amount == 0 {
		return
	}
	c.disputeOn(g).debt += amount
	g.price.unpaid += amount
	c.awaitRelease(g)
}

// disputeOn returns the claim's dispute on a grant. The first call for a grant must come before the
// grant changes.
func (c *claim) disputeOn(g *grantDraft) *disputeDraft {
	if i := slices.IndexFunc(c.disputes, func(v *disputeDraft) bool { return v.draft == g }); i >= 0 {
		return c.disputes[i]
	}
	c.priceAtFace(g)
	g.kept = true
	v := c.addDispute(g.wallet.owner, c.payment.first, g)
	c.disputes = append(c.disputes, v)
	return v
}

// postChargeback writes the entry for the disputes that the operation has added. backing is the
// cash that the account's holds keep.
func (u *unit) postChargeback(r *request, p payment, to *accountDraft, backing int64) {
	t, sequence := p.account, u.newestSequence()+1
	sum := sumTaken(t.disputes, func(v *disputeDraft) bool { return v.sequence == sequence })
	mv := movement{from: u.levelsOf(t), to: to, side: SideDebit}
	plain, held := u.plainBalance(t)
	amount := sum.left + sum.debt
	if !r.checkRange(mv, min(saturatingSub(t.posted, t.held), saturatingSub(plain, held)), amount) {
		return
	}
	e := u.post(r, EntryChargeback, mv, amount)
	e.extend().Chargeback = &Chargeback{
		Payment: p.sequence, Amount: sum.money, Currency: p.price.currency, Expired: sum.expired, Breakage: sum.breakage,
	}
	r.tellAmount(amount)
	hasDebt := sum.debt > 0 || u.debtOf(t) != nil
	if hasDebt && !u.addDebt(r, e, t, sum.debt, backing) {
		return
	}
	from := e.Extension.DebtEnd - sum.debt
	for _, v := range u.disputesBy(t, sequence) {
		v.from = from
		from += v.debt
		if v.draft != nil {
			e.addPart(v.draft, v.left, false)
			e.lastPart().ChargedBack = true
		}
	}
	if hasDebt {
		u.noteDisputed(e, t.debt)
	}
}

// disputedOn returns how much of what an account owes is debt from chargebacks.
func (u *unit) disputedOn(d *debtDraft) int64 { return u.disputedBeyond(d, d.paid) }

// disputedBeyond returns how much debt from chargebacks lies beyond a position on the line.
func (u *unit) disputedBeyond(d *debtDraft, at int64) int64 {
	owed := u.state.disputes.debts[d.account].beyond(at)
	for _, v := range u.disputes {
		if v.account == d.account {
			owed += v.owedBeyond(at) - v.before.owedBeyond(at)
		}
	}
	return owed
}

// noteDisputed records in an entry how the account's debt from chargebacks has changed. Reports
// need that, because such debt is earned only when it is paid.
func (u *unit) noteDisputed(e *entryDraft, d *debtDraft) {
	if owed := u.disputedOn(d); owed != d.disputed {
		e.extend().Disputed += owed - d.disputed
		d.disputed = owed
	}
}
