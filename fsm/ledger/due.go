package ledger

import (
	"math"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file lets grants end and allowances renew at their exact instants.
//
// The problem. A million accounts may renew at the same midnight. One call cannot write all of
// that without stopping every caller for seconds. But nobody may spend an ended grant or miss the
// new one, however long the writing takes.
//
// The solution. An account *is due* if one of its grants has ended with money left, or its period
// has, and no entry says so yet. To *catch up* an account is to write these entries. Each carries
// the instant at which it took effect (Extension.Due) beside its log time. Three things use that:
//
//   - An operation that meets a due account catches it up first: see catchUpTouched.
//   - A read of a due account catches it up in a private unit: see projected.
//   - Every call catches up some more accounts, the longest due first: see catchUpSome.
//
// A long catch-up takes several steps: see work.go.
//
// The invariants:
//
//   - No operation and no read sees a due account, so none can tell when the entries are written.
//   - In an account's statement, the instants from which entries count never go back.
//   - If any account is due when a call begins, the call's first entry is for the earliest instant
//     that is due. So a reader of the journal can tell where the late entries of an instant end.

// How many accounts a call catches up in the background. A call with operations does less, because
// callers wait for it.
const (
	catchUpsPerCall = 24
	catchUpsPerTick = 192
)

// entriesPerCatchUp is the most entries that a usual renewal has. After an outage an account has
// more, and a call then catches up fewer accounts.
const entriesPerCatchUp = 4

// catchUpSome catches up the accounts that have been due the longest. It returns false if the
// budget has ended before the earliest late entry. The call must then write nothing.
func (s *State) catchUpSome(hasOperations bool, out *Output) bool {
	limit := catchUpsPerTick
	if hasOperations {
		limit = catchUpsPerCall
	}
	entries := limit * entriesPerCatchUp
	room := s.room(entries)
	for s.HasDue() && len(out.Hashes) == 0 {
		if s.room(workPerCall) < room {
			return false
		}
		s.catchUpFirst(room, out)
	}
	for n := 1; s.HasDue() && n < limit && len(out.Hashes) < entries && s.room(entries) > 0; n++ {
		slot, _ := s.longestDue()
		s.catchUp(slot, s.room(entries), out)
	}
	return true
}

// longestDue returns the account that has been due the longest, and since when.
func (s *State) longestDue() (slot uint32, since int64) {
	k, _ := s.wallets.due.first()
	return le.Uint32(s.wallets.table.Get(uint64(k.slot))[8:]), k.key
}

// catchUpFirst catches up the account that has been due the longest, before the call has an entry.
// An instant may need no entry, such as the end of an allowance's last period. If the account's
// first entry is for a later instant, the account stops before that and waits for its turn.
func (s *State) catchUpFirst(room int, out *Output) {
	slot, since := s.longestDue()
	s.task.due = slot + 1
	u := s.newUnit()
	u.passTime(u.open(slot), s.meta.logTime, room)
	if len(u.entries) > 0 && u.entries[0].Extension.Due > since {
		next := u.entries[0].Extension.Due
		u = s.newUnit()
		u.passTime(u.open(slot), next-1, room)
	}
	s.commitDue(u, out)
}

// HasDue reports whether entries about ended grants or renewed allowances are still to be written.
// Until they are, the ledgers' system accounts lack them.
func (s *State) HasDue() bool { return s.dueBy(s.meta.logTime) }

// Overdue returns for how many nanoseconds the longest-due account has been due, or 0.
func (s *State) Overdue() int64 { return max(0, s.meta.logTime-s.wallets.due.firstKey()) }

// dueBy reports whether any such entry is still to be written for an instant up to at.
func (s *State) dueBy(at int64) bool {
	k, ok := s.wallets.due.first()
	return ok && k.key <= at
}

// isDue reports whether the account at slot is due.
func (s *State) isDue(slot uint32) bool {
	if !s.HasDue() {
		return false
	}
	wallet, ok := s.wallets.byAccount.get(slot)
	return ok && s.wallets.due.keyOf(wallet) <= s.meta.logTime
}

// isBehind reports whether time has left something undone that an operation on the account at slot
// must not miss.
func (s *State) isBehind(slot uint32) bool {
	holdsCount := s.follows(workHasABudget) && s.hasExpiredHold(slot)
	return holdsCount || s.isDue(slot)
}

// catchUpTouched catches up the accounts that a unit of these operations has opened, as far as they
// are behind. It returns false if the budget ends first. It discards the unit, which must be
// evaluated again. Only evaluation finds all accounts, because an operation may refer to them by a
// hold, a grant, an entry, a top-up or a child.
func (s *State) catchUpTouched(u *unit, ops []Operation, named []namedAccounts, out *Output) bool {
	// The accounts of the group's other operations come along, so that a large group starts again
	// only once. Each is evaluated by itself, only to see which accounts it opens.
	slots := u.appendSlots(nil)
	for i := 0; i < len(ops) && len(ops) > 1; i++ {
		s.task.current = s.task.first + i
		u = s.newUnit()
		u.evaluate(&ops[i], &named[i], &Result{})
		slots = u.appendSlots(slots)
	}
	for _, slot := range slots {
		for s.isBehind(slot) {
			room := s.roomFor(slot)
			if room == 0 {
				return false
			}
			s.stepForward(slot, room, out)
		}
	}
	return true
}

// anyBehind reports whether one of these accounts is behind.
func (s *State) anyBehind(accounts []*accountDraft) bool {
	mayBe := s.HasDue() || s.hasExpiredHolds()
	return mayBe && slices.ContainsFunc(accounts, func(t *accountDraft) bool { return s.isBehind(t.slot) })
}

// appendSlots appends the slots of the accounts that the unit has opened.
func (u *unit) appendSlots(slots []uint32) []uint32 {
	for _, t := range u.accounts {
		slots = append(slots, t.slot)
	}
	return slots
}

// stepForward commits the next unit for an account that is behind.
func (s *State) stepForward(slot uint32, room int, out *Output) {
	if s.isDue(slot) {
		s.catchUp(slot, room, out)
		return
	}
	first, _ := s.holds.firstOf(slot)
	s.expireHold(first, slot, room, out)
}

// catchUp writes what is due for one account as one unit, as far as room reaches. Thresholds and
// top-ups look at the account only after all expiries and renewals are done.
func (s *State) catchUp(slot uint32, room int, out *Output) {
	s.task.due = slot + 1
	u := s.newUnit()
	u.passTime(u.open(slot), s.meta.logTime, room)
	s.commitDue(u, out)
}

// projected catches up the account at slot to an instant, in a private unit that is never
// committed. So readers may call it. The account's wallet is open.
func (s *State) projected(slot uint32, until int64) (*unit, *accountDraft) {
	u := &unit{state: s}
	t := u.open(slot)
	if s.readRoom == nil {
		u.passTime(t, until, math.MaxInt)
		return u, t
	}
	u.passTime(t, until, *s.readRoom)
	*s.readRoom -= u.work()
	return u, t
}

// passTime does, instant by instant, what fell due for an account until a time. The result is the
// same as if the cluster had been running all along. It stops early once the unit's work has
// reached room.
func (u *unit) passTime(t *accountDraft, until int64, room int) {
	d := u.openWallet(t)
	at := d.due
	if at > until {
		return
	}
	u.resume(d)
	// A hold that times out at an instant gives its pins back in time for that instant's rollover.
	atInstant := int64(bit(u.follows(pinnedMoneyExpiresOnTime)))
	holds := u.state.holds.queueOf(t.slot)
	for ; at <= until && at != never && u.work() < room; at = u.state.nextDue(d) {
		u.due = at
		if !u.expireHoldsBefore(at+atInstant, &holds, room) {
			break
		}
		u.payDebt(t) // see traceOldDebts
		u.endAndRenew(d, at)
		d.grants = slices.DeleteFunc(d.grants, func(g *grantDraft) bool { return !g.active() })
		d.passed = at
		u.instants++
		if holds.nextExpiry() < saturatingAdd(until, atInstant) {
			d.holdDue = holds.nextExpiry()
		} else if slices.ContainsFunc(d.grants, func(g *grantDraft) bool { return g.expires <= at || g.isClaimed() }) {
			for holds.nextExpiry() <= at { // only before pinnedMoneyExpiresOnTime
				holds.take()
			}
			d.holdDue = holds.nextExpiry()
		}
	}
	if at <= u.now() && u.follows(workHasABudget) {
		u.pause(d, at)
	}
	u.due = 0
	u.returnedTo = nil
	u.debtors = u.debtors[:0]
}

// expireHoldsBefore ends the holds that expire before a time. It returns false if the unit's work
// reaches room first.
func (u *unit) expireHoldsBefore(before int64, holds *holdQueue, room int) bool {
	for at := holds.nextExpiry(); at < before; at = holds.nextExpiry() {
		if u.work() >= room {
			return false
		}
		u.endExpiredHold(holds.take())
		if holds.nextExpiry() > at { // see expireHold
			u.payDebts()
		}
	}
	return true
}

// endAndRenew does what an instant brings for a wallet's grants and allowances. What ends goes
// first, so that it leaves room below the ceiling.
func (u *unit) endAndRenew(d *walletDraft, at int64) {
	var renews [MaxAllowances + 1]bool
	allowances := u.allowancesOf(d)
	for i, a := range allowances {
		if renews[i] = a.nextRenewal() == at; renews[i] {
			u.state.beginPeriod(a, at)
		}
		u.carryOver(a, at, renews[i])
	}
	u.payDebt(d.owner) // a rollover may be general credit that was restricted
	u.expireGrants(d, at)
	posted := d.owner.posted
	for i, a := range allowances {
		if renews[i] && a.on {
			u.grantPeriod(a)
		}
	}
	u.startGrants(d, at)
	d.backlog.hasGranted = d.backlog.hasGranted || d.owner.posted > posted
	if !d.backlog.hasWarned {
		for _, g := range d.grants {
			u.warnOfEnd(g, at)
		}
	}
	d.backlog.hasWarned = false
}

// settle ends an operation or the expiry of a hold. Money that has become free pays debts. What
// then remains in a grant that has ended leaves the account.
func (u *unit) settle() {
	if len(u.debtors) > 0 || u.returnedTo != nil {
		u.payDebts()
	}
	if d := u.returnedTo; d != nil {
		u.returnedTo = nil
		u.expireGrants(d, u.now())
	}
	if len(u.unchecked) > 0 {
		u.writeDown()
	}
}

// expireGrants moves what is left of the grants that have ended by an instant to the ledger's
// account for that. Money that came back to a revoked grant is revoked too. Freezes and caps do not
// apply.
func (u *unit) expireGrants(d *walletDraft, at int64) {
	for _, g := range d.grants {
		switch {
		case g.left == 0 || g.expires > at:
		case g.wasRevoked && u.follows(revokedStaysRevoked):
			u.revokeLate(g)
		default:
			g.expired += g.left
			u.emptyGrant(g, g.id, EntryGrantExpired, u.expiredAccount(d.owner.ledger)).describeLoss(g)
		}
	}
}

// revokeLate takes what has come back to a revoked grant.
func (u *unit) revokeLate(g *grantDraft) {
	g.revoked += g.left
	g.revokedLate += g.left
	id := derivedID("revoked", g.id, int64(u.newestSequence()))
	u.describeRevoked(u.emptyGrant(g, id, EntryGrantRevoked, u.creditsAccount(g.wallet.owner.ledger)), g)
}

// emptyGrant moves what is left of a grant to a system account. Once that account has 2^63 minor
// units, more cannot be booked and stays with the customer.
func (u *unit) emptyGrant(g *grantDraft, id []byte, kind EntryKind, to *accountDraft) *entryDraft {
	amount := min(g.left, saturatingSub(never, to.posted))
	g.left = 0
	mv := movement{from: u.levelsOf(g.wallet.owner), to: to, side: SideDebit}
	return u.post(u.automatic(id), kind, mv, amount)
}
