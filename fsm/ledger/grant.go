package ledger

import (
	"cmp"
	"crypto/sha256"
	"math"

	. "github.com/ballastdb/ballast/fsm/format"
)

// A grant is credit with terms: an end, a priority, and whether it was free. This file has the
// operations that make, extend and revoke one. draw.go says how grants are spent, and due.go how
// they end. restricted.go and scheduled.go have the terms that few grants have.

// grantTerms is what a new grant is made with.
type grantTerms struct {
	grant
	grantExtras
	paid optionalPrice
	// covered is as in returns.
	covered int64
	// used is the credit that another system has spent. It pays no debt: see openingplan.go.
	used int64
}

// endOfTerms returns the end that an operation asks for. A lifetime counts from an instant.
func endOfTerms(t *Terms, from int64) int64 {
	if t.Lifetime != 0 {
		return saturatingAdd(from, t.Lifetime)
	}
	return cmp.Or(t.Expires, never)
}

func (u *unit) evaluateGrant(r *request) {
	t := u.openOwnMoney(r)
	if t == nil {
		return
	}
	asked, id := r.op.GetTerms(), u.textOf(r.op)
	paid, isExact := u.moneyOf(r, t, asked.Price)
	terms := grantTerms{
		amount: r.op.Amount, expires: endOfTerms(asked, cmp.Or(asked.Starts, u.now())), origin: OriginCaller,
		priority: asked.Priority, free: asked.Free,
		only: asked.Only, warn: asked.Warn,
		paid: optionalPrice{paid, asked.HasPrice},
	}
	d := u.openWallet(t)
	active, open := d.activeGrants(u.now())
	if u.follows(periodsHaveBills) {
		open -= d.supplements(u.now())
	}
	switch {
	case t.flags&flagFrozenCredits != 0:
		r.refuse(CodeAccountFrozen, SideCredit)
	case !isExact || !u.guardCurrency(r, t, paid):
	case u.grantExists(id):
		r.refuse(CodeGrantExists, SideCredit)
	case terms.expires <= u.now():
		r.refuse(CodeGrantEnded, SideCredit)
	case open >= MaxOpenGrants || active >= MaxActiveGrants:
		r.refuse(CodeTooManyGrants, SideCredit)
	case !u.checkLedgerRoom(r, t, max(terms.amount, paid.amount), 1) || !u.prepareForGrants(r, t):
	case asked.Starts > u.now():
		terms.starts = asked.Starts
		u.schedule(r, d, id, &terms)
	default:
		if e := u.move(r, EntryGrantCreated, u.fromCredits(t), terms.amount); e != nil {
			u.warnOfEnd(u.addCredited(e, d, id, &terms), u.now())
		}
	}
}

// addCredited turns the amount that an entry credited into a new grant.
func (u *unit) addCredited(e *entryDraft, d *walletDraft, id []byte, terms *grantTerms) *grantDraft {
	plain := saturatingSub(d.plain(), terms.amount)
	g := u.newGrant(e, d, id, terms)
	u.fillGrant(e, g, plain, e.Amount-terms.used)
	e.Extension.WhollyOpening = e.Extension.OpeningBalance && u.follows(grantsAreWhollyOpening)
	d.sort()
	return g
}

// fillGrant puts the amount that an entry credited into an empty grant. That first pays the
// account's debts with up to spendable, so that only the rest can expire. plain is the plain
// balance before the entry.
func (u *unit) fillGrant(e *entryDraft, g *grantDraft, plain, spendable int64) {
	switch {
	case g.restricted:
	case u.follows(debtsAreTraced):
		u.payFromNewGrant(e, g, plain, spendable)
	default:
		g.payUntraced(plain)
	}
	g.left = e.Amount - g.spent
	e.describeGrant(g)
}

// newGrant begins a grant that an entry makes. The caller gives it its credit, describes it and
// sorts the wallet.
func (u *unit) newGrant(e *entryDraft, d *walletDraft, id []byte, terms *grantTerms) *grantDraft {
	g := u.addGrantDraft(d)
	g.grant = terms.grant
	g.grantExtras = terms.grantExtras
	g.id = id
	g.created = true
	g.account = d.account
	g.grant.created = cmp.Or(u.due, u.now())
	g.first = e.sequence
	if terms.paid.set {
		u.addPrice(g, terms.paid.money)
	}
	g.returns.covered = terms.covered
	if terms.covered > 0 && g.priced {
		u.spreadPrice(g)
	}
	if g.restricted = !g.only.IsAll(); g.restricted {
		d.owner.flags |= flagRestricted
	}
	return g
}

// describeGrant records the grant, as it is now, in the entry.
func (e *entryDraft) describeGrant(g *grantDraft) {
	g.last = e.sequence
	e.grant = GrantChange{
		ID: g.id, First: g.first, Origin: g.origin, Priority: g.priority, Free: g.free,
		Amount: g.amount, Left: g.left, Held: g.held, Waiting: g.waiting, Expires: zeroIfNever(g.expires),
	}
	if g.grantExtras != (grantExtras{}) {
		e.grant.GrantExtras = g.grantExtras.shown()
	}
	if g.priced {
		e.grant.Price = g.price.shown()
		e.grant.Value = g.revalue()
	}
	e.extend().Grant = &e.grant
	e.noteRestricted(g.wallet.owner)
}

func zeroIfNever(at int64) int64 {
	if at == never {
		return 0
	}
	return at
}

// prepareForGrants makes sure that an account's ledger has its account for expired grants. That
// account is opened by an entry of its own, so that readers of the feed learn of it as of any
// other.
func (u *unit) prepareForGrants(r *request, t *accountDraft) bool {
	if u.nextAccount() >= maxAccounts || u.state.grants.table.Len()+uint64(len(u.grants)) >= maxGrants {
		r.refuse(CodeLimitReached, SideNone)
		return false
	}
	if u.expiredAccount(t.ledger) == nil {
		name := systemID(u.ledgerAt(t.ledger).name, expiredSuffix)
		expired := u.create(account{floor: math.MinInt64, ledger: t.ledger, flags: flagSystem}, name)
		opening := u.automatic(derivedID("expired", name))
		opening.op.Credit = name
		u.accept(opening, EntryAccountCreated, expired).describeAccount(expired)
	}
	return true
}

const expiredSuffix = "/expired"

// expiredAccount opens the account that receives a ledger's expired grants, or returns nil.
func (u *unit) expiredAccount(ledger uint32) *accountDraft {
	var buf [MaxAccountLen]byte
	return u.find(append(append(append(buf[:0], SystemPrefix), u.ledgerAt(ledger).name...), expiredSuffix...))
}

// derivedID returns the id of something that the state makes by itself, as the text of a UUID. The
// same purpose, name and numbers give the same id on every member, and after a restore.
func derivedID(purpose string, name []byte, numbers ...int64) []byte {
	return AppendUUID(make([]byte, 0, UUIDTextLen), derivedUUID(purpose, name, numbers...))
}

func derivedUUID(purpose string, name []byte, numbers ...int64) []byte {
	b := append(append(append(make([]byte, 0, 128), "ballast "...), purpose...), 0)
	for _, n := range numbers {
		b = le.AppendUint64(b, uint64(n))
	}
	sum := sha256.Sum256(append(b, name...))
	sum[6], sum[8] = sum[6]&0x0f|0x80, sum[8]&0x3f|0x80 // marks a UUID of version 8
	return sum[:16]
}

func (u *unit) grantExists(id []byte) bool {
	_, stored := u.state.grants.find(id, 0)
	return stored || u.createdGrant(id) != nil
}

// createdGrant returns the grant with this id that the unit has made, or nil.
func (u *unit) createdGrant(id []byte) *grantDraft {
	for _, g := range u.grants {
		if g.created && !g.standIn && SameOperationID(g.id, id) {
			return g
		}
	}
	return nil
}

// openGrant returns the unit's copy of the grant with this id, or nil.
func (u *unit) openGrant(id []byte) *grantDraft {
	if slot, ok := u.state.grants.find(id, 0); ok {
		return u.openGrantAt(u.openWallet(u.open(u.state.grants.at(slot).account)), slot)
	}
	if account, ok := u.state.dueAccountOf(id); ok {
		u.open(account) // the unit then catches it up and starts again: see catchUpTouched
	}
	return u.createdGrant(id)
}

// openGrantToChange opens the grant that an operation names. It refuses and returns nil if the
// grant is unknown or has ended, or if its account has another version or is closed.
func (u *unit) openGrantToChange(r *request) *grantDraft {
	g := u.openGrant(r.op.GetTerms().Grant)
	if g == nil {
		r.refuse(CodeUnknownGrant, SideNone)
		return nil
	}
	t := g.wallet.owner
	r.sides[SideNone] = t
	r.sides[SideDebit] = t
	switch {
	case g.expires <= u.now() && !r.op.GetTerms().HasRefund:
		r.refuse(CodeGrantEnded, SideNone)
	case !u.checkConditions(r, t, SideDebit):
	case t.flags&flagClosed != 0:
		r.refuse(CodeAccountClosed, SideDebit)
	default:
		return g
	}
	return nil
}

// evaluateExtendGrant moves a grant's end, unless it already ends later.
func (u *unit) evaluateExtendGrant(r *request) {
	g := u.openGrantToChange(r)
	if g == nil {
		return
	}
	end := max(g.expires, endOfTerms(r.op.GetTerms(), max(g.starts, u.now())))
	if g.isOfAllowance() && u.outlastsRenewal(g, end) && u.state.isFullOfGrants(g.wallet) {
		r.refuse(CodeTooManyGrants, SideNone)
		return
	}
	g.expires = end
	g.wallet.sort()
	u.acceptChange(r, EntryGrantExtended, g.wallet.owner).describeGrant(g)
}

// outlastsRenewal reports whether its allowance's next renewal would have replaced a grant, and
// adds to it if it gets a new end.
func (u *unit) outlastsRenewal(g *grantDraft, end int64) bool {
	a := u.findAllowance(g.wallet, g.allowance)
	return a != nil && g.expires <= a.nextRenewal() && end > a.nextRenewal()
}

// evaluateRevokeGrant returns what is left of a grant to where it came from, and ends the grant.
// With an amount it returns only that, and the grant goes on. That is no spending, so freezes and
// caps do not apply. Credit that is still waiting is in no balance, so nothing moves.
func (u *unit) evaluateRevokeGrant(r *request) {
	g := u.openGrantToChange(r)
	if g == nil {
		return
	}
	if r.op.GetTerms().HasRefund {
		u.refundGrant(r, g)
		return
	}
	rest := g.left + g.waiting // one of them is 0
	credit := cmp.Or(r.op.Amount, rest)
	if credit > rest {
		r.refuseAmount(CodeExceedsGrant, SideNone, credit, rest)
		return
	}
	amount := min(credit, g.left)
	mv := movement{from: u.levelsOf(g.wallet.owner), to: u.giverOf(g, amount), side: SideDebit}
	if _, fits := add(mv.to.posted, amount); !fits {
		r.refuseAmount(CodeOverflow, SideNone, amount, 0)
		return
	}
	g.left -= amount
	g.waiting -= credit - amount
	g.revoked += credit
	if r.op.Amount == 0 {
		u.endRevoked(g)
	}
	u.describeRevoked(u.post(r, EntryGrantRevoked, mv, amount), g)
	r.tellAmount(amount)
	u.tellUnstarted(r, credit-amount)
}

func (u *unit) endRevoked(g *grantDraft) {
	g.expires = min(g.expires, u.now())
	g.wasRevoked = true
	if u.follows(revokedStaysRevoked) {
		g.wallet.holdDue = min(g.wallet.holdDue, u.now()+1) // passTime then finds the instant
	}
	g.wallet.sort()
}

// giverOf opens the account that an amount of a revoked grant returns to. That is the ledger's
// account of credits, unless a top-up bought the grant from an account that still has room for it.
func (u *unit) giverOf(g *grantDraft, amount int64) *accountDraft {
	if g.source != 0 {
		if source := u.open(g.source - 1); source.takesBack(amount) {
			return source
		}
	}
	return u.creditsAccount(g.wallet.owner.ledger)
}

// takesBack reports whether a top-up's source can take an amount of a revoked grant.
func (a *account) takesBack(amount int64) bool {
	return a.flags&flagClosed == 0 && amount <= a.ceilingRoom()
}

// repayment is money that came back to a revoked grant, which a top-up had bought from a source.
type repayment struct {
	source uint32 // slot
	amount int64
	cause  task
}

// addRepayment leaves a repayment to the end of the call. A source that is due must then catch up
// at once, so it takes what is left of the call's budget.
func (s *State) addRepayment(source uint32, amount int64) {
	s.repayments = append(s.repayments, repayment{source: source, amount: amount, cause: s.task})
	if s.isDue(source) {
		s.work = max(s.work, workPerCall)
	}
}

// repaySources passes repayments on from the ledger's account of credits, at the end of a call. It
// cannot go to the source directly: its entry may count from a past instant, and catching up one
// account must not change the past of another.
func (s *State) repaySources(out *Output) {
	for n := 0; n < len(s.repayments); n++ { // catching up a source may add more
		r := s.repayments[n]
		if s.isDue(r.source) {
			s.catchUp(r.source, math.MaxInt, out) // a repayment has no record, so it cannot wait
		}
		s.task = r.cause
		u := s.newUnit()
		source := u.open(r.source)
		mv := u.fromCredits(source)
		_, fits := add(source.posted, r.amount)
		if mv.from.payer() == source || !fits || !source.takesBack(r.amount) {
			continue
		}
		id := derivedID("repaid", source.id, int64(u.newestSequence()))
		u.post(u.automatic(id), EntryCredit, mv, r.amount)
		u.settle()
		s.commit(u, out)
	}
	s.repayments = s.repayments[:0]
}
