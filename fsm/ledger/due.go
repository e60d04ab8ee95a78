package ledger

import (
	"cmp"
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

// catchUpSome catches up the accounts that have been due the longest.
func (s *State) catchUpSome(hasOperations bool, out *Output) {
	limit := catchUpsPerTick
	if hasOperations {
		limit = catchUpsPerCall
	}
	for s.HasDue() && len(out.Hashes) == 0 {
		s.catchUpFirst(out)
	}
	for n := 1; s.HasDue() && n < limit && len(out.Hashes) < limit*entriesPerCatchUp; n++ {
		slot, _ := s.longestDue()
		s.catchUp(slot, out)
	}
}

// longestDue returns the account that has been due the longest, and since when.
func (s *State) longestDue() (slot uint32, since int64) {
	k, _ := s.wallets.due.first()
	return le.Uint32(s.wallets.table.Get(uint64(k.slot))[8:]), k.key
}

// catchUpFirst catches up the account that has been due the longest, before the call has an entry.
// An instant may need no entry, such as the end of an allowance's last period. If the account's
// first entry is for a later instant, the account stops before that and waits for its turn.
func (s *State) catchUpFirst(out *Output) {
	slot, since := s.longestDue()
	s.task.due = slot + 1
	u := s.newUnit()
	u.passTime(u.open(slot), s.meta.logTime)
	if len(u.entries) > 0 && u.entries[0].Extension.Due > since {
		next := u.entries[0].Extension.Due
		u = s.newUnit()
		u.passTime(u.open(slot), next-1)
	}
	s.commit(u, out)
}

// HasDue reports whether entries about ended grants or renewed allowances are still to be written.
// Until they are, the ledgers' system accounts lack them.
func (s *State) HasDue() bool { return s.dueBy(s.meta.logTime) }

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
	wallet, ok := s.wallets.byAccount[slot]
	return ok && s.wallets.due.keyOf(wallet) <= s.meta.logTime
}

// catchUpTouched catches up the accounts that a unit of these operations has opened, as far as they
// are due. That discards the unit, so it must be evaluated again. Only evaluation finds all
// accounts, because an operation may refer to them by a hold, a grant, an entry, a top-up or a
// child.
func (s *State) catchUpTouched(u *unit, ops []Operation, named []namedAccounts, out *Output) {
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
		s.catchUpIfDue(slot, out)
	}
}

// anyDue reports whether one of these accounts is due.
func (s *State) anyDue(accounts []*accountDraft) bool {
	return s.HasDue() && slices.ContainsFunc(accounts, func(t *accountDraft) bool { return s.isDue(t.slot) })
}

// appendSlots appends the slots of the accounts that the unit has opened.
func (u *unit) appendSlots(slots []uint32) []uint32 {
	for _, t := range u.accounts {
		slots = append(slots, t.slot)
	}
	return slots
}

// catchUpIfDue catches up the account at slot if it is due, and reports whether it was.
func (s *State) catchUpIfDue(slot uint32, out *Output) bool {
	due := s.isDue(slot)
	if due {
		s.catchUp(slot, out)
	}
	return due
}

// catchUp writes all that is due for one account, as one unit. So thresholds and top-ups look at
// the account only after expiry and renewal are both done.
func (s *State) catchUp(slot uint32, out *Output) {
	s.task.due = slot + 1
	u := s.newUnit()
	u.passTime(u.open(slot), s.meta.logTime)
	s.commit(u, out)
}

// projected catches up the account at slot to an instant, in a private unit that is never
// committed. So readers may call it. The account's wallet is open.
func (s *State) projected(slot uint32, until int64) (*unit, *accountDraft) {
	u := &unit{state: s}
	t := u.open(slot)
	u.passTime(t, until)
	return u, t
}

// passTime does, instant by instant, what fell due for an account until a time. The
// result is the same as if the cluster had been running all along.
func (u *unit) passTime(t *accountDraft, until int64) {
	d := u.openWallet(t)
	// A hold that times out at an instant gives its pins back in time for that instant's rollover.
	atInstant := int64(bit(u.follows(pinnedMoneyExpiresOnTime)))
	holds := u.state.expiredHolds(t, saturatingAdd(until, atInstant))
	for at := d.due; at <= until && at != never; at = u.state.nextDue(d) {
		u.due = at
		for ; len(holds) > 0 && holds[0].key < at+atInstant; holds = holds[1:] {
			u.endExpiredHold(holds[0].slot)
			if len(holds) == 1 || holds[1].key > holds[0].key { // see expiringWith
				u.payDebts()
			}
		}
		u.payDebt(t) // see traceOldDebts
		u.endAndRenew(d, at)
		d.grants = slices.DeleteFunc(d.grants, func(g *grantDraft) bool { return !g.active() })
		d.passed = at
		if len(holds) > 0 {
			d.holdDue = holds[0].key
		} else if slices.ContainsFunc(d.grants, func(g *grantDraft) bool { return g.expires <= at || g.isClaimed() }) {
			d.holdDue = u.state.nextHoldExpiry(d.account, at)
		}
	}
	u.due = 0
	u.returnedTo = nil
	u.debtors = u.debtors[:0]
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
	for i, a := range allowances {
		if renews[i] && a.on {
			u.grantPeriod(a)
		}
	}
	u.startGrants(d, at)
	for _, g := range d.grants {
		u.warnOfEnd(g, at)
	}
}

// nextHoldExpiry returns the first instant after a time at which a hold of the account at slot
// times out.
func (s *State) nextHoldExpiry(slot uint32, after int64) int64 {
	first := int64(never)
	for at := s.holds.newest[slot]; at != 0; at = s.holds.places[at-1].older {
		if k := s.holds.due.items[s.holds.places[at-1].due-1]; k.key > after {
			first = min(first, k.key)
		}
	}
	return first
}

// expiredHolds returns the account's open holds that expire before a time, earliest first.
func (s *State) expiredHolds(t *accountDraft, before int64) (holds []heapItem) {
	if k, ok := s.holds.due.first(); t.held == 0 || !ok || k.key >= before {
		return nil
	}
	for at := s.holds.newest[t.slot]; at != 0; at = s.holds.places[at-1].older {
		if k := s.holds.due.items[s.holds.places[at-1].due-1]; k.key < before {
			holds = append(holds, k)
		}
	}
	slices.SortFunc(holds, func(a, b heapItem) int {
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.rank, b.rank), cmp.Compare(a.slot, b.slot))
	})
	return holds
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
