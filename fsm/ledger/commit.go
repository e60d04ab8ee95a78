package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// finish adds what follows from the unit as a whole. What happened in between does not count.
func (u *unit) finish() {
	if u.paused != nil {
		u.keepBacklog(u.paused)
	} else {
		u.noticeAlerts()
		u.renewRefusals()
		u.noticeAllowanceAlerts()
		u.noticeLows()
		if !u.skipsTopUps {
			u.considerTopUps()
		}
	}
	u.updateWallets()
	u.updateDebts()
}

// commit writes a unit's drafts back and appends its entries. Apart from the fast path, nothing
// else writes entries, so they are in order.
func (s *State) commit(u *unit, out *Output) {
	switch {
	case u != &s.unit || u.committed:
		panic("ledger: a unit was committed twice, or by a reader")
	case len(u.debtors) > 0 || u.returnedTo != nil || u.due != 0:
		panic("ledger: a unit was committed before it was settled")
	}
	u.committed = true
	u.finish()
	if s.preview != nil {
		s.preview.note(u)
		return
	}

	s.commitLedgers(u)
	for _, t := range u.accounts {
		s.commitAccount(t)
	}
	if len(u.wallets) > 0 {
		s.commitWallets(u) // before debts and holds, which name grants by their slots
	}
	if len(u.debts) > 0 {
		s.commitDebts(u)
	}
	if len(u.prices) > 0 {
		s.commitPrices(u)
	}
	if len(u.disputes) > 0 {
		s.commitDisputes(u)
	}
	if len(u.budgets) > 0 {
		s.commitBudgets(u)
	}
	if len(u.holds) > 0 {
		s.commitHolds(u)
	}
	if len(u.velocities) > 0 {
		s.commitVelocities(u)
	}
	if len(u.reversals) > 0 {
		s.commitReversals(u)
	}
	if len(u.dailySums) > 0 {
		s.commitDailySums(u)
	}
	if len(u.lows) > 0 {
		s.commitLows(u)
	}
	if len(u.labels) > 0 {
		s.commitLabels(u)
	}
	if len(u.topUps) > 0 {
		s.commitTopUps(u)
	}
	if len(u.policies) > 0 {
		s.commitPolicies(u)
	}
	for _, e := range u.entries {
		out.Entries = s.appendEntry(out.Entries, &e.Draft)
		out.Hashes = append(out.Hashes, s.meta.journal)
	}
}

func (s *State) commitLedgers(u *unit) {
	for i := range u.newLedgers {
		l := &u.newLedgers[i]
		slot, rec := s.ledgers.Append(s.index)
		if slot != uint64(l.slot) {
			panic("ledger: a ledger was created at another slot than planned")
		}
		l.encode(rec)
		s.ledgers.End(slot, s.index)
		s.ledgerSlots[string(l.name)] = l.slot
	}
}

func (s *State) commitAccount(t *accountDraft) {
	if t.ledgerLimit != nil {
		s.commitLedgerLimit(t)
	}
	slot := uint64(t.slot)
	if !t.created {
		t.encode(s.accounts.Begin(slot))
		s.accounts.End(slot, s.index)
		return
	}
	at, rec := s.accounts.Append(s.index)
	if at != slot {
		panic("ledger: an account was created at another slot than planned")
	}
	t.encode(rec)
	putAccountID(rec, t.id)
	s.accounts.End(slot, s.index)
	s.byID.Insert(s.byID.Hash(t.id), slot)
	if t.flags&flagChild != 0 {
		s.commitChild(t)
	}
	if t.standby {
		s.commitStandby(t)
	}
}

// appendEntry encodes a draft as the journal's next entry.
func (s *State) appendEntry(dst []byte, d *Draft) []byte {
	start := len(dst)
	d.Caller = s.callerOf(d.Op)
	s.meta.sequence++
	dst = AppendEntry(dst, d, s.meta.sequence, s.meta.logTime, &s.meta.journal)
	s.meta.bytes += uint64(len(dst) - start)
	return dst
}
