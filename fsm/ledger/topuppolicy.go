package ledger

import (
	"bytes"
	"cmp"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// topUpPolicy is an account's top-up policy, with the state of its top-ups. Its record is
// policyBytes long. fsm/ledger/README.md has the table.
type topUpPolicy struct {
	account, source      uint32 // slots
	threshold            int64
	amount, target       int64 // one of them is 0
	backOff, keyLifetime int64
	since                int64  // log time at which its series of ids began
	made                 uint64 // number of top-ups so far
	rest                 int64  // after a decline: log time until which none is created
	// Log time at which to check again; 0: only when the account changes.
	look       int64
	open       uint32 // slot + 1 of the open top-up; 0: none
	declines   uint32 // number of consecutive declines
	on         bool   // the policy is active
	pause      topUpPause
	need       topUpNeed
	wait       topUpWait
	caps       [MaxCaps]capState
	unit       int64 // every charge is a multiple of it; 0: the currency's usual unit
	payment    [MaxPaymentLen]byte
	paymentLen uint8
	// grantLifetime is how long the grant lasts that a top-up buys, in whole seconds as
	// nanoseconds. 0: a top-up credits the plain balance, or with a price a grant that never ends.
	grantLifetime int64
	// price is in the table of prices, so only openPolicy sets it.
	price money
}

// Places in a policy's record. The first ones are read at every change of the account.
const (
	offPolicyThreshold = 16
	offPolicyLook      = 80
	offPolicyOpen      = 88
	offPolicyOn        = 96
	offPolicyPaused    = 98
	offPolicyNeed      = 99
	offPolicyPayment   = 104
	offPolicyCaps      = offPolicyPayment + MaxPaymentLen
	offPolicyUnit      = policyBytes - 8
)

// policyWaitShift is the place of the wait in the byte at offPolicyNeed.
const policyWaitShift = 4

func decodePolicy(rec []byte) (p topUpPolicy) {
	_ = rec[policyBytes-1]
	p = topUpPolicy{
		account: le.Uint32(rec[8:]), source: le.Uint32(rec[12:]),
		threshold: i64(rec[offPolicyThreshold:]), amount: i64(rec[24:]), target: i64(rec[32:]), backOff: i64(rec[40:]),
		keyLifetime: i64(rec[48:]),
		since:       i64(rec[56:]), made: le.Uint64(rec[64:]), rest: i64(rec[72:]), look: i64(rec[offPolicyLook:]),
		open: le.Uint32(rec[offPolicyOpen:]), declines: le.Uint32(rec[92:]), on: rec[offPolicyOn] != 0, unit: i64(rec[offPolicyUnit:]),
		paymentLen: rec[97], grantLifetime: int64(le.Uint32(rec[100:])) * int64(time.Second),
		pause: topUpPause(rec[offPolicyPaused]), need: topUpNeed(rec[offPolicyNeed] % (1 << policyWaitShift)),
		wait: topUpWait(rec[offPolicyNeed] >> policyWaitShift),
	}
	copy(p.payment[:], rec[offPolicyPayment:])
	decodeCaps(rec[offPolicyCaps:], &p.caps)
	return p
}

func (p *topUpPolicy) encode(rec []byte) {
	_ = rec[policyBytes-1]
	le.PutUint32(rec[8:], p.account)
	le.PutUint32(rec[12:], p.source)
	putI64(rec[offPolicyThreshold:], p.threshold)
	putI64(rec[24:], p.amount)
	putI64(rec[32:], p.target)
	putI64(rec[40:], p.backOff)
	putI64(rec[48:], p.keyLifetime)
	putI64(rec[56:], p.since)
	le.PutUint64(rec[64:], p.made)
	putI64(rec[72:], p.rest)
	putI64(rec[offPolicyLook:], p.look)
	le.PutUint32(rec[offPolicyOpen:], p.open)
	le.PutUint32(rec[92:], p.declines)
	rec[offPolicyOn], rec[97] = bit(p.on), p.paymentLen
	rec[offPolicyPaused], rec[offPolicyNeed] = byte(p.pause), byte(p.need)|byte(p.wait)<<policyWaitShift
	le.PutUint32(rec[100:], uint32(p.grantLifetime/int64(time.Second)))
	copy(rec[offPolicyPayment:], p.payment[:])
	encodeCaps(rec[offPolicyCaps:], &p.caps)
	putI64(rec[offPolicyUnit:], p.unit)
}

// policyTable is the table of policies. An account gets a record with its first policy or
// chargeback, and keeps it forever.
type policyTable struct {
	table  *page.Table
	byUser map[uint32]uint32 // account's slot -> policy's slot
	looks  timers            // policies to check again
}

func (b *policyTable) forgetDerived() {
	b.byUser = map[uint32]uint32{}
	b.looks.reset()
}

// lookAt sets the time at which a policy is checked again; 0 removes it.
func (b *policyTable) lookAt(slot uint32, at int64) { b.looks.set(slot, cmp.Or(at, never)) }

// policyDraft is the unit's working copy of a policy.
type policyDraft struct {
	topUpPolicy
	slot    uint32
	created bool
	owner   *accountDraft
	before  topUpPolicy // value in the record
	// memory is nil until memoryOf has loaded it.
	memory *topUpMemory
}

// openPolicy returns an account's policy, or nil if it never had one.
func (u *unit) openPolicy(t *accountDraft) *policyDraft {
	if t.policy != nil {
		return t.policy
	}
	if slot, ok := u.state.policies.byUser[t.slot]; ok {
		stored := decodePolicy(u.state.policies.table.Get(uint64(slot)))
		stored.price = u.state.prices.topUpPrice(priceOfPolicy, t.slot)
		t.policy = reuse(&u.policies)
		*t.policy = policyDraft{topUpPolicy: stored, before: stored, slot: slot, owner: t}
		u.limitOldPolicy(t.policy)
	}
	return t.policy
}

// createPolicy gives an account a policy that is off and has no terms.
func (u *unit) createPolicy(t *accountDraft) *policyDraft {
	credits, _ := u.systemAccounts(t.ledger)
	t.policy = reuse(&u.policies)
	*t.policy = policyDraft{created: true, owner: t, account: t.slot, source: credits, since: u.now()}
	return t.policy
}

// hasTerms reports whether a policy was ever set. If not, its record only keeps a pause.
func (p *topUpPolicy) hasTerms() bool { return p.keyLifetime != 0 }

// hasPolicyThatIsOff reports whether an account's policy was set, and then removed.
func (u *unit) hasPolicyThatIsOff(t *accountDraft) bool {
	p := u.openPolicy(t)
	return p != nil && p.hasTerms() && !p.on
}

// evaluateSetTopUp sets, replaces, resumes or removes an account's policy.
func (u *unit) evaluateSetTopUp(r *request) {
	switch t := u.openOwnMoney(r); {
	case t == nil:
	case r.op.GetTopUp().Off:
		u.acceptChange(r, EntryTopUpPolicySet, t).describe().Policy = &TopUpTerms{}
		u.dropPolicy(t)
		if p := u.openPolicy(t); p != nil {
			u.tellObstacle(r, p)
		}
	case r.op.SetsPolicy() && u.isGuardedMerge(r) && u.hasPolicyThatIsOff(t):
		r.refuse(CodeTopUpPolicyOff, SideCredit)
	case r.op.SetsPolicy():
		u.changePolicy(r, t)
	default:
		u.resumePolicy(r, t)
	}
}

// changePolicy sets or merges terms, and names those that it has removed.
func (u *unit) changePolicy(r *request, t *accountDraft) {
	keepsCount, was := r.op.Keeps(TermCountCap), u.policyTermsOf(t)
	if !u.mergePolicy(r, &was) {
		return
	}
	looksDefault := u.follows(mistakesAreRefused) && isDefaultLimit(was.CountCap, was.SumCap)
	hadDefault := looksDefault && !u.memoryOf(t.policy).statesCount
	u.setPolicy(r, t, keepsCount && hadDefault)
	if r.res.Code != CodeApplied {
		return
	}
	if !keepsCount {
		u.noteStatedCount(r, t.policy)
	}
	is := u.policyTermsOf(t)
	if hadDefault || is.CountCap == was.CountCap && looksDefault { // the caller loses no term of its own
		was.CountCap = Cap{}
	}
	is.CountCap = r.op.Caps[CapCount]
	u.tellRemoved(r, was.removedIn(&is))
}

// resumePolicy ends obstacles of a policy, and keeps its terms. One that is off stays off.
func (u *unit) resumePolicy(r *request, t *accountDraft) {
	p := u.openPolicy(t)
	if p == nil || !p.on && !p.isPaused() && !u.hasDeadCard(p) {
		r.refuse(CodeUnknownTopUp, SideCredit)
		return
	}
	if !u.checkCanResume(r, p) {
		return
	}
	u.acceptPolicy(r, p)
	u.tellObstacle(r, p)
}

// setPolicy gives an account the operation's terms. keepsDefault means that their count is the
// default one, which a merge has kept.
func (u *unit) setPolicy(r *request, t *accountDraft, keepsDefault bool) {
	source, ok := u.sourceOf(r, t)
	if !ok {
		return
	}
	p := u.openPolicy(t)
	if p == nil {
		p = u.createPolicy(t)
	} else if !p.on && u.follows(topUpIDsAreRenewed) {
		p.beginSeries(u.now())
	}
	before, flagsBefore := p.topUpPolicy, t.flags
	if !u.takeTopUpPrice(r, p) || !u.checkTopUpsInARow(r, p, keepsDefault) {
		return
	}
	u.takeTerms(r, p, source)
	t.flags |= flagTopUp
	t.setFlag(flagTopUpIgnoresHolds, r.op.GetTerms().IgnoreHolds)
	changed := p.topUpPolicy != before || t.flags != flagsBefore
	if changed && u.follows(topUpsFitTheirLimits) && !u.checkCanTopUp(r, p) {
		return
	}
	if !u.checkCanResume(r, p) {
		return
	}
	u.restartTries(r, p, before, flagsBefore)
	u.acceptPolicy(r, p)
	if changed && p.open != 0 && u.follows(topUpsFollowTheirPolicy) {
		u.cancelTopUp(p) // considerTopUps opens the one that the new terms ask for
	}
	u.tellObstacle(r, p)
}

// takeTerms copies an operation's terms into the policy.
func (u *unit) takeTerms(r *request, p *policyDraft, source uint32) {
	op, f := r.op, r.op.GetTopUp()
	if !bytes.Equal(f.Payment, p.card()) {
		u.uncountTries(p)
	}
	u.takeLimits(p, u.limitsOf(r, p))
	p.on = true
	p.source = source
	p.threshold = f.Threshold
	p.amount = op.Amount
	p.target = f.Target
	p.backOff, p.keyLifetime, p.unit, p.grantLifetime = f.BackOff, f.KeyLifetime, f.RoundTo, op.GetTerms().Lifetime
	p.payment, p.paymentLen = [MaxPaymentLen]byte{}, uint8(len(f.Payment))
	copy(p.payment[:], f.Payment)
}

// startAfresh ends a back-off, and makes a top-up due if the account is below its threshold.
func (p *topUpPolicy) startAfresh(t *accountDraft) {
	p.rest, p.look, p.declines = 0, 0, 0
	t.used = true
}

// acceptPolicy accepts an operation that sets or resumes a policy. Its entry has all terms, unless
// the policy is off.
func (u *unit) acceptPolicy(r *request, p *policyDraft) {
	t, asked := p.owner, r.op.GetTerms()
	more := Terms{Resume: asked.Resume, RetryCard: asked.RetryCard, CollectDebt: asked.CollectDebt}
	if p.on {
		more.IgnoreHolds = t.flags&flagTopUpIgnoresHolds != 0
		more.Lifetime = p.grantLifetime
		p.price.addTo(&more)
	}
	more.HasPrice = more.HasPrice || asked.HasPrice // a restore must be able to repeat a removal
	u.endObstacles(p, asked)
	e := u.acceptChange(r, EntryTopUpPolicySet, t)
	e.describe().Policy = new(u.policyTermsOf(t).TopUpTerms)
	if !more.Empty() {
		e.extend().Terms = new(more)
	}
}

// sourceOf returns the account that the top-ups debit: the named one, or otherwise the ledger's
// system account.
func (u *unit) sourceOf(r *request, t *accountDraft) (slot uint32, ok bool) {
	if len(r.op.Debit) == 0 {
		credits, _ := u.systemAccounts(t.ledger)
		return credits, true
	}
	switch source := u.openNamed(r, SideDebit); {
	case source == nil:
	case source.ledger != t.ledger:
		r.refuse(CodeLedgerMismatch, SideDebit)
	case source.flags&flagClosed != 0:
		r.refuse(CodeAccountClosed, SideDebit)
	case r.checkOwnMoney(source, SideDebit):
		return source.slot, true
	}
	return 0, false
}

// dropPolicy ends the account's policy, if it has one.
func (u *unit) dropPolicy(t *accountDraft) {
	p := u.openPolicy(t)
	if p == nil {
		return
	}
	t.flags &^= flagTopUp
	p.on = false
	p.look = 0
	p.wait = waitsNot
	u.memoryOf(p).approvedDebt = 0
	if !u.pauseOutlastsPolicy(p) {
		u.endPause(p)
	}
	if !u.follows(declinesOutlastThePolicy) { // asksTheSameAgain needs both
		t.flags &^= flagTopUpIgnoresHolds
		p.rest = 0
	}
}

// topUpOpen reports whether the account has a top-up that is not settled.
func (u *unit) topUpOpen(t *accountDraft) bool {
	p := u.openPolicy(t)
	return p != nil && p.open != 0
}

func (s *State) commitPolicies(u *unit) {
	b := &s.policies
	for _, d := range u.policies {
		if d.memory != nil {
			s.memories.put(d.account, d.memory, s.index)
		}
		switch {
		case d.created:
			slot, rec := b.table.Append(s.index)
			d.encode(rec)
			b.table.End(slot, s.index)
			d.slot = uint32(slot)
			b.byUser[d.account] = d.slot
		case d.topUpPolicy != d.before:
			d.encode(b.table.Begin(uint64(d.slot)))
			b.table.End(uint64(d.slot), s.index)
		default:
			continue
		}
		if d.price != d.before.price {
			s.prices.forgetTopUpPrice(priceOfPolicy, d.account, s.index)
			s.prices.addTopUpPrice(&price{money: d.price, of: priceOfPolicy, account: d.account, grantSlot: d.account}, s.index)
		}
		if d.look != d.before.look {
			b.lookAt(d.slot, d.look)
		}
	}
}

func (s *State) rebuildPolicies(pause *yielder) error {
	b := &s.policies
	for slot := range b.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		p := decodePolicy(b.table.Get(slot))
		if _, twice := b.byUser[p.account]; twice || uint64(max(p.account, p.source)) >= s.accounts.Len() || p.paymentLen > MaxPaymentLen {
			return stateError("policy %d (account %d, debits account %d) is a duplicate, has an overlong payment reference, "+
				"or names an account that is not among the %d accounts",
				slot, p.account, p.source, s.accounts.Len())
		}
		if err := checkCaps(&p.caps); err != nil {
			return stateError("policy %d: %v", slot, err)
		}
		if p.unit < 0 {
			return stateError("policy %d rounds to %d minor units", slot, p.unit)
		}
		b.byUser[p.account] = uint32(slot)
		if p.look != 0 {
			b.lookAt(uint32(slot), p.look)
		}
	}
	return nil
}
