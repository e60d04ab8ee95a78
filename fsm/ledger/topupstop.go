package ledger

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has the *stops* of an account's top-ups: its policy is off or paused, or the account is
// suspended or frozen. A top-up that was leased stays open during a stop, because its card may have
// been charged. Its further leases only look the charge up.

// topUpPause says why a policy is paused. The numbers are stored, so they never change.
type topUpPause uint8

const (
	notPaused topUpPause = 0
	// pausedWithoutCause is a pause that began before cluster version 12, which stored no cause.
	pausedWithoutCause topUpPause = 1
	pausedByRefund     topUpPause = 2
	pausedByChargeback topUpPause = 3
)

// pauseCauses has the names of the causes in ballast.v1.
var pauseCauses = map[topUpPause]string{pausedByRefund: "refund", pausedByChargeback: "chargeback"}

func (p *topUpPolicy) isPaused() bool { return p.pause != notPaused }

// pauseTopUps pauses an account's policy, because an entry takes a payment back. After a
// chargeback, an account without a policy gets a record too, so that its first policy is paused.
func (u *unit) pauseTopUps(e *entryDraft, t *accountDraft, cause topUpPause) {
	if !u.follows(chargebacksPauseUntilResumed) {
		cause = pausedWithoutCause
	}
	if t.flags&flagTopUp == 0 && cause != pausedByChargeback {
		return
	}
	p := u.openPolicy(t)
	if p == nil {
		p = u.createPolicy(t)
	}
	u.memoryOf(p).approvedDebt = 0
	if p.pause == cause || p.isPaused() && cause != pausedByChargeback {
		return
	}
	p.pause = cause
	if u.follows(pausesAreShown) {
		u.memoryOf(p).pausedAt = u.now()
		e.extend().PausesTopUps = true
	}
}

func (u *unit) endPause(p *policyDraft) { p.pause, u.memoryOf(p).pausedAt = notPaused, 0 }

// checkCanResume refuses a resume that would leave the card untried, and end no pause. Its caller
// expects a top-up.
func (u *unit) checkCanResume(r *request, p *policyDraft) bool {
	asked := r.op.GetTerms()
	isInVain := asked.Resume && !asked.RetryCard && !p.isPaused() && u.hasDeadCard(p)
	if isInVain && u.follows(finalDeclinesOutlastResumes) && u.isGuarded(r) {
		r.refuse(format.CodeFinalDecline, format.SideCredit)
		return false
	}
	return true
}

// endObstacles ends what an operation names. Each obstacle has its own word, so that staff who end
// one do not end another by accident.
func (u *unit) endObstacles(p *policyDraft, asked *format.Terms) {
	if asked.Resume {
		if p.isPaused() {
			p.beginSeries(u.now())
		}
		u.endPause(p)
	}
	staysDead := u.follows(finalDeclinesOutlastResumes) && u.hasDeadCard(p)
	if asked.RetryCard || asked.Resume && !staysDead {
		u.reviveCard(p)
	}
	if asked.Resume || asked.RetryCard {
		p.startAfresh(p.owner)
	}
	if asked.CollectDebt && p.on {
		u.approveDebt(p)
	}
}

// ObstacleSet has a bit for each obstacle, at the place of its number.
type ObstacleSet uint32

// lastingOrder has the obstacles that waiting does not end, in the order in which they count.
var lastingOrder = []Obstacle{ObstaclePaused, ObstacleFinalDecline, ObstacleSource, ObstacleDebt, ObstacleFrozen}

// List returns the obstacles in the order in which they count.
func (s ObstacleSet) List() (list []Obstacle) {
	for _, o := range lastingOrder {
		if s&(1<<o) != 0 {
			list = append(list, o)
		}
	}
	return list
}

// lastingObstacles returns all obstacles that waiting does not end, whatever the balance is. A
// policy that is off has only those that it has stored.
func (u *unit) lastingObstacles(p *policyDraft) ObstacleSet {
	only := func(o Obstacle, isThere bool) ObstacleSet { return ObstacleSet(bit(isThere)) << o }
	return only(ObstaclePaused, p.isPaused()) |
		only(ObstacleFinalDecline, u.hasDeadCard(p)) |
		only(ObstacleSource, p.on && u.hasStoppedSource(p)) |
		only(ObstacleDebt, p.on && u.owesTooMuch(p)) |
		only(ObstacleFrozen, p.on && p.owner.flags&flagsStopped != 0)
}

// pauseOutlastsPolicy reports whether a pause stays when the policy is removed. A pause without a
// cause stays if the account ever had a chargeback.
func (u *unit) pauseOutlastsPolicy(p *policyDraft) bool {
	if p.pause != pausedWithoutCause || !u.follows(chargebacksPauseUntilResumed) {
		return p.pause == pausedByChargeback
	}
	disputes := &u.state.disputes
	return slices.ContainsFunc(disputes.byAccount[p.account], func(slot uint32) bool { return disputes.at(slot).payment != 0 })
}

// forbidsCharge reports whether a lease that begins now may only look the charge up because of a
// stop.
func (u *unit) forbidsCharge(t *accountDraft, d *topUpDraft) bool {
	return u.follows(stopsReachLeases) && u.isTopUpStopped(t, d)
}

// isTopUpStopped reports whether a stop is in force. A frozen source counts as a stop, because it
// would refuse the credit for the charge.
func (u *unit) isTopUpStopped(t *accountDraft, d *topUpDraft) bool {
	p := u.openPolicy(t)
	refusesCredit := !d.priced && u.flagsAt(p.source)&flagFrozen != 0
	return !p.on || p.isPaused() || t.flags&flagsStopped != 0 || refusesCredit
}

// hasStoppedSource reports whether the account that pays for a policy's top-ups keeps them from
// opening.
func (u *unit) hasStoppedSource(p *policyDraft) bool {
	return u.follows(stoppedSourcesOpenNothing) && u.flagsAt(p.source)&flagsStopped != 0
}

// foundNothing reports whether a decline only says that a stopped top-up has no charge. The decline
// of a charge that exists names that charge in its reference, or is final.
func foundNothing(op *format.Operation, d *topUpDraft) bool {
	return d.stopped && len(op.Reference) == 0 && !op.GetTerms().Final
}

// shortestSearch is how long after its creation a top-up stays open, if its charge may have been
// requested and is not found. With a short key, a look-up that lags would otherwise end the top-up,
// and its charge would never be credited.
const shortestSearch = int64(time.Hour)

// mayStillSucceed reports whether a worker's decline comes too early to end a top-up. A processor
// may complete a charge late, so finding nothing is final only after the key's lifetime.
func (u *unit) mayStillSucceed(op *format.Operation, d *topUpDraft) bool {
	byWorker := op.GetTopUp().Lease != 0
	isSearched := d.lease > 1 && u.wasNeverTried(op, d) && u.now()-d.created < shortestSearch
	return byWorker && (isSearched || foundNothing(op, d) && u.now() < d.chargeBy())
}

// wasNeverTried reports whether a decline only says that a last look-up has found no charge. A
// receiver of top_up_declined would tell the customer that her card was refused.
func (u *unit) wasNeverTried(op *format.Operation, d *topUpDraft) bool {
	said := op.GetTerms()
	namesCharge := len(op.Reference) > 0 || said.Final || said.Reason != ""
	return d.lease > 0 && !d.mayCharge() && !namesCharge && u.follows(untriedCardsAreNotDeclined)
}

// tellObstacle records in the entry of an accepted policy what keeps its card from being charged.
func (u *unit) tellObstacle(r *request, p *policyDraft) {
	if !u.follows(answersNameObstacles) {
		return
	}
	told := format.PolicyStatus{Paused: p.isPaused()}
	if p.on && p.rest > u.now() {
		told.RestsUntil = p.rest
	}
	if p.on && p.open == 0 && p.isBelow(p.owner.general()) {
		trial := *p // considerTopUps decides later, about the whole group
		u.updateNeed(p.owner, &trial)
		told.HeldBack = uint8(u.planTopUp(p.owner, &trial).obstacle)
	}
	if u.follows(answersNameAllObstacles) {
		told.Obstacles = uint32(u.lastingObstacles(p))
	}
	if told != (format.PolicyStatus{}) {
		u.effectOf(r.res).Policy = told
	}
}
