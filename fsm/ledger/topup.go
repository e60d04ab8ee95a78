package ledger

import (
	"cmp"
	"math"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// topUpDraft is the unit's working copy of a top-up.
type topUpDraft struct {
	topUp
	slot   uint32
	holder []byte // holder of the newest lease, if this unit leased it
	before topUp  // value in the record
	price  money  // the policy's value at creation
}

// describeTopUp records the top-up, as it is now, and makes the entry the top-up's newest.
func (e *entryDraft) describeTopUp(d *topUpDraft, until int64) {
	e.describe().TopUp = TopUpDetails{
		ID: d.id, Previous: d.last, Amount: d.amount, Lease: d.lease, Until: until,
		LookupOnly: d.lease > 0 && !d.mayCharge(), Ended: d.state != TopUpOpen,
	}
	if d.priced {
		e.extend().Terms = &Terms{}
		d.price.addTo(e.Extension.Terms)
	}
	d.first = cmp.Or(d.first, e.sequence)
	d.last = e.sequence
}

// caused returns the request for an entry that no caller asked for. It carries the top-up's id.
func (u *unit) caused(d *topUpDraft) *request {
	r := u.automatic(d.id[:])
	r.op.UUID = true
	return r
}

// mostAtOnce returns the largest top-up that the cap on the sum can ever allow.
func (p *topUpPolicy) mostAtOnce() int64 {
	if c := &p.caps[CapSum]; c.Window != 0 {
		return c.Limit
	}
	return math.MaxInt64
}

// count adds a new top-up to the caps.
func (p *topUpPolicy) count(amount int64) {
	for i, n := range [MaxCaps]int64{CapCount: 1, CapSum: amount} {
		if c := &p.caps[i]; c.Window != 0 {
			c.add(n)
		}
	}
}

// uncount removes a top-up from a cap, if it still counts there. The cap may have been set after
// the top-up was created.
func (p *topUpPolicy) uncount(d *topUp, cap int, n int64, now int64) {
	if c := &p.caps[cap]; c.Window != 0 && d.first > c.since {
		c.pass(now)
		c.giveBack(d.created, n)
	}
}

// recountTopUp makes a successful top-up count from now instead of from its creation, because the
// charge may have happened as late as now. Before cluster version 13, caps that were set since its
// creation do not count it.
func (u *unit) recountTopUp(p *policyDraft, d *topUp) {
	for i, n := range [MaxCaps]int64{CapCount: 1, CapSum: d.amount} {
		if c := &p.caps[i]; c.Window != 0 && (d.first > c.since || u.follows(policiesRememberTopUps)) {
			p.uncount(d, i, n, u.now())
			c.pass(u.now())
			c.add(n)
		}
	}
}

// next returns when the oldest counted amount stops counting, or 0 if nothing counts.
func (c *capState) next() int64 {
	for n := max(0, c.newest-bucketsPerWindow); n <= c.newest; n++ {
		if c.sums[n%capBuckets] != 0 {
			return (n + capBuckets) * c.width()
		}
	}
	return 0
}

// openTopUp returns the top-up with this id, or nil.
func (u *unit) openTopUp(id []byte) *topUpDraft {
	key, ok := ParseUUID(id)
	if !ok {
		return nil
	}
	slot, ok := u.state.topUps.find(key[:], u.state.topUpHorizon)
	if !ok {
		return nil
	}
	return u.openTopUpAt(slot)
}

func (u *unit) openTopUpAt(slot uint32) *topUpDraft {
	for _, d := range u.topUps {
		if d.slot == slot {
			return d
		}
	}
	stored, d := decodeTopUp(u.state.topUps.table.Get(uint64(slot))), reuse(&u.topUps)
	*d = topUpDraft{topUp: stored, before: stored, slot: slot, price: u.state.prices.topUpPrice(priceOfTopUp, slot)}
	return d
}

// evaluateTopUp decides operations on an existing top-up.
func (u *unit) evaluateTopUp(r *request) {
	f := r.op.GetTopUp()
	d := u.openTopUp(f.ID)
	if d == nil {
		r.refuse(CodeUnknownTopUp, SideNone)
		return
	}
	t := u.open(d.account)
	r.sides[SideNone] = t
	r.sides[SideCredit] = t
	switch isLeased := d.leased > u.now(); {
	case d.state != TopUpOpen:
		r.refuse(CodeTopUpEnded, SideNone)
	case !u.checkConditions(r, t, SideCredit):
	case r.op.Kind == KindLeaseTopUp && d.priced && !r.op.GetTerms().HasPrice:
		r.refuse(CodePriceNeeded, SideNone) // this worker would charge the amount
	case r.op.Kind == KindLeaseTopUp && isLeased, f.Lease != 0 && f.Lease != d.lease:
		r.refuse(CodeTopUpLeased, SideNone)
	case f.Outcome == OutcomeDeclined && f.Lease == 0 && isLeased:
		// The holder of the lease may be charging right now, and must then find the top-up open.
		r.refuse(CodeTopUpLeased, SideNone)
	case r.op.Kind == KindLeaseTopUp:
		u.leaseTopUp(r, t, d)
	case f.Outcome == OutcomeSucceeded:
		u.creditTopUp(r, t, d)
	case f.Outcome != OutcomeDeclined || u.mayStillSucceed(r.op, d):
		d.unknown = true
		u.acceptTopUp(r, EntryTopUpUnknown, t, d, d.leased)
	case u.wasNeverTried(r.op, d):
		u.acceptTopUp(r, EntryTopUpUnknown, t, d, d.leased)
		u.endUncharged(u.openPolicy(t), d)
	default:
		u.declineTopUp(r, t, d)
	}
}

func (u *unit) leaseTopUp(r *request, t *accountDraft, d *topUpDraft) {
	d.lease++
	d.leasedAt = u.now()
	d.leased = u.state.expiry(r.op.Timeout)
	d.holder = r.op.Reference
	if by := d.chargeBy(); d.leased > by && by-d.leasedAt >= MinLease {
		d.leased = by // end the lease earlier, so that its holder may still charge
	}
	isTooLate := d.leased > d.chargeBy()
	d.stopped = u.forbidsCharge(t, d) || d.stopped && isTooLate
	u.acceptTopUp(r, EntryTopUpLeased, t, d, d.leased)
	r.res.Amount = d.amount
}

// payTopUp moves the amount of a top-up without a price. This is a normal movement, so the account
// must have room for it. If it has not, the top-up stays open.
func (u *unit) payTopUp(r *request, mv movement, d *topUpDraft) *entryDraft {
	r.sides[SideDebit] = mv.from.payer()
	if !u.checkOpen(r, mv) || d.grantLifetime != 0 && !u.prepareForGrants(r, mv.to) {
		return nil
	}
	return u.move(r, EntryTopUpSucceeded, mv, d.amount)
}

// creditTopUp credits the account with what its card has paid for.
func (u *unit) creditTopUp(r *request, t *accountDraft, d *topUpDraft) {
	p := u.openPolicy(t)
	var mv movement
	var e *entryDraft
	if d.priced {
		mv = u.fromCredits(t)
		e = u.payPricedTopUp(r, mv, d.amount)
	} else {
		mv = movement{from: u.levelsOf(u.open(p.source)), to: t, side: SideCredit}
		e = u.payTopUp(r, mv, d)
	}
	if e == nil {
		return
	}
	u.recountTopUp(p, &d.topUp)
	p.closeTopUp()
	p.declines = 0
	u.rememberPayment(p, d.amount)
	if u.follows(onlyUseChargesCards) {
		p.need = max(p.need, needMore)
		t.flags &^= flagCharged
	}
	if u.follows(topUpsOutliveTheirEntries) {
		d.source = mv.from.payer().slot + 1
	}
	d.end(TopUpSucceeded, u.now())
	e.describeTopUp(d, 0)
	r.tellAmount(d.amount)
	u.buyGrant(e, mv, d)
}

// buyGrant turns the amount that a top-up's entry has credited into a grant with the top-up's id,
// if the top-up has a lifetime for it or a price. The card is charged already, so if a top-up
// without a price finds no room for another grant, the amount stays plain balance.
func (u *unit) buyGrant(e *entryDraft, mv movement, d *topUpDraft) {
	if !d.priced && d.grantLifetime == 0 {
		return
	}
	wallet := u.openWallet(mv.to)
	if !d.priced && !u.hasRoomForGrant(mv.to) {
		return
	}
	terms := grant{amount: d.amount, expires: never, origin: OriginTopUp, priority: limits.DefaultPriority}
	if d.grantLifetime != 0 {
		terms.expires = u.state.expiry(d.grantLifetime)
	}
	if u.follows(revokedStaysRevoked) {
		terms.source = mv.from.payer().slot + 1
	}
	u.addCredited(e, wallet, AppendUUID(nil, d.id[:]), &grantTerms{grant: terms, paid: optionalPrice{d.price, d.priced}})
}

// closeTopUp lets go of the policy's open top-up, and of the room for its grant.
func (p *policyDraft) closeTopUp() {
	p.open = 0
	p.owner.flags &^= flagAwaitsGrant
}

func (d *topUp) end(state TopUpState, now int64) { d.state, d.ended = state, now }

// cancelTopUp cancels a top-up that was never leased, so it cannot have been charged.
func (u *unit) cancelTopUp(p *policyDraft) {
	if d := u.openTopUpAt(p.open - 1); d.lease == 0 {
		u.endUncharged(p, d)
	}
}

// endUncharged cancels a top-up for which the processor has no charge. If workers have tried in
// vain until its key expired, a look-up may be missing their charges. So the card then waits as it
// does after a decline.
func (u *unit) endUncharged(p *policyDraft, d *topUpDraft) {
	var until int64
	var needsCharge bool
	switch {
	case d.lease == 0 || d.stopped:
		p.uncount(&d.topUp, CapCount, 1, u.now())
	case d.lease > 1:
		until, needsCharge = u.countFailure(p, d, &Terms{})
	}
	p.uncount(&d.topUp, CapSum, d.amount, u.now())
	p.closeTopUp()
	d.end(TopUpCancelled, u.now())
	u.acceptTopUp(u.caused(d), EntryTopUpCancelled, p.owner, d, until).Details.TopUp.NeedsCharge = needsCharge
	if until != 0 && p.on && p.isBelow(p.owner.general()) { // no top_up_declined tells of this wait
		u.addHeldBack(p, ObstacleBackOff, until)
	}
}

// acceptTopUp accepts a change of a top-up that moves no amount. Its entry concerns the top-up's
// account.
func (u *unit) acceptTopUp(r *request, kind EntryKind, t *accountDraft, d *topUpDraft, until int64) *entryDraft {
	e := u.accept(r, kind, t)
	e.describeTopUp(d, until)
	r.res.DebitPosted = t.posted
	r.reported = t
	return e
}
