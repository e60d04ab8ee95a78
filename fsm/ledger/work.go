package ledger

import "math"

// This file bounds what the passing of time may cost one call or one read. After an outage, an
// account may have thousands of missed periods and expired holds.
//
// *Work* is counted in entries. An instant or a timer that needs no entry counts as one. When the
// budget ends, a catch-up stops after a hold or an instant, and the account stays due. An operation
// that needs the account is postponed with the rest of its request, and the leader proposes them
// again. backlog.go keeps what the last step of a catch-up must know.
//
// All other loops of a call are bounded by a constant, by the call's operations, or as follows:
//
//   - repaySources, if a revoked top-up gets money back: all that is due for its source. See
//     addRepayment.
//   - poolOf and periodsInForce, if a payment goes back or a plan ends: the kept grants of the
//     allowances.
//   - openPeriod and useOfPeriod, for a change of plan or an alert: the grants of one period.
//   - spansPaidBy and disputesWith, if a payment goes back: that payment's spans and disputes.
//   - cashDisputesAfter, if money comes back: the disputes and write-offs since it left.
//   - debtTable.pay and refundDebt, if debt is paid or refunded: the spans in that stretch.
//   - stretches.add, if a dispute's debt changes: the account's later disputes.
//   - payoffsFor and oldchargeback.go, under older cluster versions: the account's kept grants.
//   - hasOpenChildren and hasOpenHolds, if an account is closed: the children or holds below it.
//   - slices.Insert and deleteAt, if a derived list changes: 4 bytes are moved for each element.
//   - traceOldDebts, rankByAge and the like, when the cluster version is raised: one table, once.

// These numbers decide the state's bytes, so only a new cluster version may change them. Each is
// the work of a call at the end of one stage, so no stage can starve the later ones. catchUpSome
// comes first, and has lower limits of its own.
const (
	workWithHolds        = 2048
	workWithPolicies     = 3072
	workWithLongCatchUps = 3584 // of the accounts that operations need
	workPerCall          = 4096 // with short catch-ups of such accounts
)

// shortCatchUp is the most work of a short catch-up. It is enough for a year of monthly renewals.
const shortCatchUp = 32

// workPerRead is what a read may project while it holds the state's lock. That is enough for the
// largest page of accounts that have just renewed.
const workPerRead = 16384

// room returns how much more work the call may do before it has done a given amount.
func (s *State) room(most int) int {
	if !s.follows(workHasABudget) {
		return math.MaxInt
	}
	return most - s.work
}

func (u *unit) work() int { return max(len(u.entries), u.instants) }

// roomFor returns how much work the call may do for an account that an operation needs. The end of
// the budget is only for short catch-ups, so that small customers do not wait for large ones.
func (s *State) roomFor(slot uint32) int {
	if room := s.room(workWithLongCatchUps); room > 0 {
		return room
	}
	if room := s.room(workPerCall); room > 0 && s.isSlightlyBehind(slot) {
		return min(room, shortCatchUp)
	}
	return 0
}

// isSlightlyBehind reports whether a short catch-up is enough both for the account's expired holds
// and for what is due. It discards the state's unit.
func (s *State) isSlightlyBehind(slot uint32) bool {
	holds := s.holds.queueOf(slot)
	for n := 0; holds.nextExpiry() <= s.meta.logTime; n++ {
		if n == shortCatchUp {
			return false
		}
		holds.take()
	}
	if !s.isDue(slot) {
		return true
	}
	u := s.newUnit()
	u.passTime(u.open(slot), s.meta.logTime, shortCatchUp)
	return u.paused == nil
}

// commitDue commits a unit that no operation has asked for, and counts its work.
func (s *State) commitDue(u *unit, out *Output) {
	s.commit(u, out)
	s.work += max(1, u.work())
}

// TryRead calls read, and returns false if the accounts that it has read are too far behind. What
// read has seen is then wrong: discard it, and read again when HasDue is false.
func (s *State) TryRead(read func(*State)) bool {
	room := workPerRead
	read(s.withReadRoom(&room))
	return room > 0
}

// AsWritten returns a state that catches up no account for its reads. It is for what time does not
// change, such as names and labels. It shares the pages of s, like At.
func (s *State) AsWritten() *State { return s.withReadRoom(new(int)) }

// withReadRoom returns a state for reading, whose projections take their work from room.
func (s *State) withReadRoom(room *int) *State {
	if !s.HasDue() {
		return s
	}
	limited := *s
	limited.readRoom = room
	return &limited
}
