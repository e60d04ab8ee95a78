package ledger

import "github.com/ballastdb/ballast/fsm/format"

// This file writes the entry that a top-up is held back. It is for the obstacles that no other
// entry tells of, and comes once for each stretch of waiting. A top-up, new terms or another
// obstacle ends the stretch.

// topUpWait says what the entry of the present stretch has named. The numbers are stored, so they
// never change.
type topUpWait uint8

const (
	waitsNot topUpWait = 0
	// waitsForCaps stands for both caps, because the entry's time counts both.
	waitsForCaps    topUpWait = 1
	waitsForCeiling topUpWait = 2
	waitsForGrants  topUpWait = 3
	waitsForDebt    topUpWait = 4
)

func (o Obstacle) wait() topUpWait {
	switch o {
	case ObstacleCountCap, ObstacleSumCap:
		return waitsForCaps
	case ObstacleCeiling:
		return waitsForCeiling
	case ObstacleGrants:
		return waitsForGrants
	case ObstacleDebt:
		return waitsForDebt
	}
	return waitsNot
}

var heldBackID = []byte("top-up-held-back")

// noticeHeldBack adds the entry, unless the stretch has one for this obstacle.
func (u *unit) noticeHeldBack(p *policyDraft, plan topUpPlan) {
	wait := plan.obstacle.wait()
	if wait == waitsNot || wait == p.wait || !u.follows(heldBackTopUpsAreReported) {
		return
	}
	p.wait = wait
	u.addHeldBack(p, plan.obstacle, plan.roomAt)
}

func (u *unit) addHeldBack(p *policyDraft, obstacle Obstacle, until int64) {
	e := u.addEntry(u.automatic(heldBackID).op, format.EntryTopUpHeldBack, p.owner)
	p.owner.last = e.sequence
	e.describe().HeldBack = format.HeldBack{Obstacle: uint8(obstacle), Until: until}
}

// endsWait reports whether a unit that leaves an account at or above its threshold ends the
// stretch. Before waitsOutlastCredit, new credit and a lower floor do, but no released hold does.
func (s *State) endsWait(t *accountDraft) bool {
	if s.follows(waitsOutlastCredit) {
		return false
	}
	stored := s.storedAccount(t.slot)
	return t.posted > stored.posted || t.floor < stored.floor || t.backlog().hasGranted
}
