package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// topUpTable is the table of top-ups with its derived indexes.
type topUpTable struct {
	recordTable
	// due and duePriced have the open top-ups without and with a price, by the time from which they
	// may be leased. They are apart, so that top-ups which a worker must skip cost it nothing.
	due, duePriced slotHeap
	places         []uint32 // place in its heap + 1; 0: in none
}

func (b *topUpTable) forgetDerived(prices *priceTable) {
	b.recordTable.forgetDerived()
	b.idOf, b.places = topUpIDOf, nil
	b.lasts = hasSucceeded
	b.freed = func(slot uint32, index uint64) { prices.forgetTopUpPrice(priceOfTopUp, slot, index) }
	b.due = slotHeap{moved: func(slot uint32, at int) { b.places[slot] = uint32(at + 1) }}
	b.duePriced = b.due
}

// dueOf returns the heap for the open top-up at slot.
func (b *topUpTable) dueOf(slot uint32) *slotHeap {
	if b.table.Get(uint64(slot))[offTopUpFlags]&flagTopUpPriced != 0 {
		return &b.duePriced
	}
	return &b.due
}

func (b *topUpTable) opened(slot uint32, due int64) {
	for uint64(len(b.places)) < b.table.Len() {
		b.places = append(b.places, 0)
	}
	b.dueOf(slot).push(heapItem{key: due, slot: slot})
}

func (b *topUpTable) full() bool { return b.table.Len() >= maxTopUps && len(b.free.items) == 0 }

// commitTopUps writes back the top-ups that the unit changed and updates the derived indexes.
func (s *State) commitTopUps(u *unit) {
	b, firstEnded := &s.topUps, s.topUps.countEnded()
	for _, d := range u.topUps {
		if d.topUp == d.before {
			continue
		}
		rec := b.table.Begin(uint64(d.slot))
		d.encode(rec)
		if d.lease != d.before.lease {
			putTopUpHolder(rec, d.holder)
		}
		b.table.End(uint64(d.slot), s.index)
		switch place := int(b.places[d.slot]) - 1; {
		case d.state != TopUpOpen:
			b.dueOf(d.slot).remove(place)
			b.noteEnded(d.slot)
		case d.leased != d.before.leased:
			b.dueOf(d.slot).fix(place, heapItem{key: d.leased, slot: d.slot})
		}
	}
	b.sortEnded(firstEnded)
}

func (s *State) rebuildTopUps(pause *yielder) error {
	b := &s.topUps
	open, err := b.rebuild(pause, func(slot uint32, rec []byte) error {
		d := decodeTopUp(rec)
		if rec[78] > MaxHolderLen || rec[79] > MaxPaymentLen || uint64(d.account) >= s.accounts.Len() {
			return stateError("top-up %d has invalid text lengths (%d and %d bytes) or an invalid account (%d of %d)",
				slot, rec[78], rec[79], d.account, s.accounts.Len())
		}
		if problem := d.problem(); problem != "" {
			return stateError("top-up %x: %s", d.id, problem)
		}
		if d.state != TopUpOpen {
			return nil
		}
		return s.checkOpenTopUp(slot, d.account)
	})
	for _, slot := range open {
		b.opened(slot, i64(b.table.Get(uint64(slot))[32:]))
	}
	if err == nil && s.policiesWithOpen() != len(open) {
		err = stateError("%d policies have an open top-up, but %d top-ups are open", s.policiesWithOpen(), len(open))
	}
	return err
}

// checkOpenTopUp checks that the account's policy refers to this open top-up.
func (s *State) checkOpenTopUp(slot, account uint32) error {
	policy, ok := s.policies.byUser[account]
	if !ok || le.Uint32(s.policies.table.Get(uint64(policy))[offPolicyOpen:]) != slot+1 {
		return stateError("top-up %d of account %d is open, but no policy refers to it", slot, account)
	}
	return nil
}

func (s *State) policiesWithOpen() (n int) {
	for slot := range s.policies.table.Len() {
		if le.Uint32(s.policies.table.Get(slot)[offPolicyOpen:]) != 0 {
			n++
		}
	}
	return n
}
