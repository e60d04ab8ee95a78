package ledger

import (
	"cmp"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file decides when a top-up opens. Only use charges a card: a low balance alone does not.
//
// A top-up becomes *due* when a unit leaves the account below its threshold, and the unit spent,
// tried to spend (topuprefusal.go), or changed the policy. An expiry does the same only if the
// account was charged since its last top-up or payout. A top-up that is due opens as soon as no
// Obstacle stands in its way.

// topUpNeed says whether an account that is below its threshold gets a top-up. It means nothing
// while the account is not below. The numbers are stored, so they never change.
type topUpNeed uint8

const (
	needNow topUpNeed = 0
	// needMore: the top-up for the last use has succeeded, and was not enough.
	needMore topUpNeed = 1
	// needAfterUse: the next use makes one due.
	needAfterUse topUpNeed = 2
)

// Obstacle is the reason why an account that is below its threshold has no open top-up. The numbers
// are those of ballast.v1.TopUpObstacle and never change.
type Obstacle uint8

// Obstacles. If there are several, the first of these counts.
const (
	ObstacleNone     Obstacle = 0
	ObstaclePaused   Obstacle = 1
	ObstacleUnused   Obstacle = 2
	ObstacleFrozen   Obstacle = 3
	ObstacleCeiling  Obstacle = 4
	ObstacleBackOff  Obstacle = 5
	ObstacleCountCap Obstacle = 6
	ObstacleSumCap   Obstacle = 7
	// ObstacleGrants counts right after ObstacleCeiling.
	ObstacleGrants Obstacle = 8
	// ObstacleSource counts right after ObstaclePaused.
	ObstacleSource Obstacle = 9
	// ObstacleDebt counts right after ObstacleSource: see topupdebt.go.
	ObstacleDebt Obstacle = 10
	// ObstacleFinalDecline counts right after ObstaclePaused, and before ObstacleSource.
	ObstacleFinalDecline Obstacle = 11
)

// noteOutflow records what an amount that leaves an account means for its top-ups.
func (u *unit) noteOutflow(op *Operation, e *entryDraft, t *accountDraft) {
	if t.flags&flagSystem != 0 || !u.follows(onlyUseChargesCards) {
		return
	}
	switch kind := e.Kind; {
	case op.GetTerms().OpeningBalance:
	case kind == EntryDebit, kind == EntryTransfer, kind == EntryUpTo, kind == EntryHoldCaptured, kind == EntryTopUpSucceeded:
		t.used = true
		t.flags |= flagCharged
	case kind == EntryGrantExpired:
		t.expired = true
	case kind == EntryPayout:
		t.flags &^= flagCharged
		if t.flags&flagTopUp != 0 {
			u.openPolicy(t).need = needAfterUse
		}
	case kind == EntryChargeback:
		u.pauseTopUps(e, t, pausedByChargeback)
	case t.flags&flagTopUp != 0 && u.takesBackTopUp(op):
		u.pauseTopUps(e, t, pausedByRefund)
	}
}

func (u *unit) takesBackTopUp(op *Operation) bool {
	if op.Kind == KindRevokeGrant {
		return u.openGrant(op.GetTerms().Grant).origin == OriginTopUp
	}
	return op.Kind == KindReverse && op.Original.Kind == EntryTopUpSucceeded
}

// considerTopUps creates the top-ups that the unit makes necessary, and cancels those that are no
// longer allowed. It runs last, so that a group counts as a whole.
//
// A card is never charged twice, because the top-up is created in the same step that crosses the
// threshold, before a worker can charge for it.
func (u *unit) considerTopUps() {
	for _, t := range u.accounts {
		if t.flags&flagTopUp != 0 && (len(u.policies) > 0 || u.state.mayChangeTopUp(t)) {
			u.considerTopUp(u.openPolicy(t))
		}
	}
	for _, p := range u.policies {
		if !p.on && p.open != 0 {
			u.cancelTopUp(p)
		}
	}
}

// mayChangeTopUp is a quick check that rules out most changes of an account with a policy. It reads
// only a few fields of the policy's record.
func (s *State) mayChangeTopUp(t *accountDraft) bool {
	rec := s.policies.table.Get(uint64(s.policies.byUser[t.slot]))
	below := t.watched(flagTopUpIgnoresHolds) < i64(rec[offPolicyThreshold:])
	mayCancel := t.flags&flagsStopped != 0 && le.Uint32(rec[offPolicyOpen:]) != 0
	wait := topUpWait(rec[offPolicyNeed] >> policyWaitShift)
	mayEndWait := wait == waitsForDebt || wait != waitsNot && s.endsWait(t)
	return below || mayCancel || mayEndWait || s.wasInDebt(t)
}

func (u *unit) considerTopUp(p *policyDraft) {
	t := p.owner
	frozen := t.flags&flagsStopped != 0
	u.updateNeed(t, p)
	u.trackDebt(p)
	if u.paysVanishedDebt(p) {
		u.cancelTopUp(p)
	}
	switch {
	case p.open != 0:
		if frozen || p.isPaused() {
			u.cancelTopUp(p)
		}
	case !p.isBelow(t.general()):
		if p.wait != waitsNot && (p.threshold != p.before.threshold || u.state.endsWait(t)) {
			p.wait = waitsNot
		}
	case !u.state.leavesToTimer(p, frozen):
		plan := u.planTopUp(t, p)
		p.look = plan.retry
		u.noticeHeldBack(p, plan)
		if plan.obstacle == ObstacleNone && !u.state.topUps.full() {
			u.makeTopUp(p, plan.amount)
		}
	}
}

// leavesToTimer reports whether the decision about a top-up waits for wakePolicies. It does if the
// timer has run out, because other things that fell due meanwhile may raise the balance.
func (s *State) leavesToTimer(p *policyDraft, frozen bool) bool {
	if !s.follows(topUpsFitTheirLimits) {
		return frozen || p.look > s.meta.logTime
	}
	return p.look != 0 && p.look <= s.meta.logTime
}

func (p *topUpPolicy) isBelow(a *account) bool { return a.watched(flagTopUpIgnoresHolds) < p.threshold }

// updateNeed decides from what the unit did whether a top-up is due.
func (u *unit) updateNeed(t *accountDraft, p *policyDraft) {
	switch s := u.state; {
	case !s.follows(onlyUseChargesCards) || !p.isBelow(t.general()):
	case s.onStandby(t), u.hasStoppedSource(p), u.owesTooMuch(p):
		p.need = needAfterUse
	case t.used, t.expired && t.flags&flagCharged != 0:
		p.need = needNow
	case t.expired && p.need == needMore, !s.wasBelow(t, p):
		p.need = needAfterUse
	}
}

// topUpPlan is the top-up that an account below its threshold would get now.
type topUpPlan struct {
	amount   int64
	obstacle Obstacle
	retry    int64 // log time at which the obstacle may have ended; 0: waiting does not help
	roomAt   int64 // log time from which both caps have room, if they are the obstacle
}

func (u *unit) planTopUp(t *accountDraft, p *policyDraft) topUpPlan {
	room := t.ceilingRoom()
	amount := u.topUpAmount(t, p, min(room, p.mostAtOnce()))
	switch {
	case p.isPaused():
		return topUpPlan{obstacle: ObstaclePaused}
	case u.hasDeadCard(p):
		return topUpPlan{obstacle: ObstacleFinalDecline}
	case u.hasStoppedSource(p):
		return topUpPlan{obstacle: ObstacleSource}
	case u.owesTooMuch(p):
		return topUpPlan{obstacle: ObstacleDebt}
	case p.need == needAfterUse:
		return topUpPlan{obstacle: ObstacleUnused}
	case t.flags&flagsStopped != 0:
		return topUpPlan{obstacle: ObstacleFrozen}
	case amount == 0 && p.mostAtOnce() < room:
		return topUpPlan{obstacle: ObstacleSumCap}
	case amount == 0 || amount > room:
		return topUpPlan{obstacle: ObstacleCeiling}
	case p.price.isPrice() && !u.hasRoomForGrant(t):
		return topUpPlan{obstacle: ObstacleGrants}
	case p.rest > u.now():
		return topUpPlan{obstacle: ObstacleBackOff, retry: p.rest}
	}
	return p.planWithinCaps(amount, u.now())
}

// topUpAmount returns what to charge, given the most that the ceiling and the cap on the sum allow.
// A fixed amount may be more than that.
func (u *unit) topUpAmount(t *accountDraft, p *policyDraft, most int64) int64 {
	amount := p.amount
	if amount == 0 {
		amount = saturatingSub(p.target, t.watched(flagTopUpIgnoresHolds))
		if u.follows(topUpsFitTheirLimits) {
			amount = min(amount, max(0, most))
		}
	}
	return roundToUnit(amount, most, u.unitOf(p, t.ledger))
}

// planWithinCaps checks that the policy's caps have room for a top-up of this amount.
func (p *topUpPolicy) planWithinCaps(amount, now int64) topUpPlan {
	plan := topUpPlan{amount: amount}
	for i, want := range [MaxCaps]int64{CapCount: 1, CapSum: amount} {
		c := &p.caps[i]
		if c.Window == 0 {
			continue
		}
		if c.pass(now); want > c.room() {
			plan.obstacle = cmp.Or(plan.obstacle, ObstacleCountCap+Obstacle(i))
			plan.retry = max(plan.retry, c.next())
			plan.roomAt = max(plan.roomAt, zeroIfNever(c.roomAt(want)))
		}
	}
	return plan
}

// checkCanTopUp refuses a policy whose smallest charge would never fit, even on an account that has
// spent all that it may. It also refuses one that could use up the ledger's account of credits.
func (u *unit) checkCanTopUp(r *request, p *policyDraft) bool {
	t := p.owner
	unit := u.unitOf(p, t.ledger)
	least := max(unit, p.amount-p.amount%unit)
	room := saturatingAdd(saturatingSub(t.ceiling, t.floor), u.debtLimitOf(t).amount)
	switch {
	case t.flags&flagCeiling != 0 && least > room:
		r.refuseAmount(CodeCeilingExceeded, SideCredit, least, room)
	case least > p.mostAtOnce():
		r.refuseAmount(CodeVelocityExceeded, SideCredit, least, p.mostAtOnce())
	default:
		credits, _ := u.systemAccounts(t.ledger)
		most := max(p.amount, p.price.amount, min(p.target, p.mostAtOnce()), unit, u.leasedAmount(p))
		return p.source != credits || u.checkLedgerRoom(r, t, most, 1)
	}
	return false
}

// leasedAmount returns the amount of the policy's open top-up if a worker has leased it, or 0. New
// terms do not replace such a top-up, but their source pays for it.
func (u *unit) leasedAmount(p *policyDraft) int64 {
	if p.open == 0 {
		return 0
	}
	if d := u.openTopUpAt(p.open - 1); d.lease != 0 {
		return d.amount
	}
	return 0
}

// makeTopUp opens a top-up. It writes the record at once, because the policy needs its slot. So
// only finish may call it, when nothing can refuse the unit any more.
func (u *unit) makeTopUp(p *policyDraft, amount int64) {
	t, now := p.owner, u.now()
	if preview := u.state.preview; preview != nil {
		preview.noteTopUp(t, amount, p.price)
		return
	}
	p.count(amount)
	p.made++
	p.wait = waitsNot
	slot, rec := u.state.topUps.next(u.state.index)
	d := topUpDraft{
		slot: slot, price: p.price, amount: amount, created: now, leased: now, keyLifetime: p.keyLifetime, account: t.slot,
		state: TopUpOpen, grantLifetime: p.grantLifetime, priced: p.price.isPrice(), id: topUpID(t.id, p.since, p.made),
	}
	p.open = slot + 1
	t.setFlag(flagAwaitsGrant, d.priced)
	u.acceptTopUp(u.caused(&d), EntryTopUpOpened, t, &d, 0)
	d.encode(rec)
	putTopUpPayment(rec, p.payment[:p.paymentLen])
	u.state.topUps.made(slot, rec, u.state.index)
	u.state.topUps.opened(slot, now)
	u.state.prices.addTopUpPrice(&price{money: d.price, of: priceOfTopUp, account: t.slot, grantSlot: slot}, u.state.index)
}

// unitOf returns the unit, in minor units, of which the policy's charges are multiples.
func (u *unit) unitOf(p *policyDraft, ledger uint32) int64 {
	switch {
	case p.unit != 0:
		return p.unit
	case p.price.isPrice(): // the card is not charged the amount
		return 1
	case u.state.HistoryLookupEnabled():
		return u.ledgerAt(ledger).coin()
	}
	return 1
}

// roundToUnit rounds an amount to a multiple of the unit. It rounds up, so that the account gets
// enough, or down if there is no room for that.
func roundToUnit(amount, room, unit int64) int64 {
	part := amount % unit
	if part != 0 && amount <= room && unit-part <= room-amount {
		return amount + unit - part
	}
	return amount - part
}

// wakesPerCall limits how many due policies one call checks; the next call continues.
const wakesPerCall = 1000

// wakePolicies checks policies for which the passing of time alone may require a top-up, earliest
// first.
func (s *State) wakePolicies(out *Output) {
	for range wakesPerCall {
		k, ok := s.policies.looks.first()
		if !ok || k.key > s.meta.logTime || s.room(workWithPolicies) <= 0 {
			return
		}
		account := le.Uint32(s.policies.table.Get(uint64(k.slot))[8:])
		s.task.due = account + 1
		if s.isBehind(account) {
			s.stepForward(account, s.room(workWithPolicies), out)
			continue // that may have changed the policy
		}
		u := s.newUnit()
		u.openPolicy(u.open(account)).look = 0
		s.commitDue(u, out)
	}
}
