package ledger

// This file finds the holds of one account in the order in which they expire, at a cost that does
// not grow with the account's other holds.

// manyHolds is the number of open holds from which an account has a heap of its own. The holds of
// other accounts are searched one by one.
const manyHolds = 16

// addToOwnHeap follows the opening of a hold. An account keeps its heap while it has open holds.
func (b *holdTable) addToOwnHeap(account, slot uint32) {
	if own := b.ownHeaps[account]; own != nil {
		own.push(b.itemOf(slot))
		return
	}
	if list := b.lists[account]; list.count == manyHolds {
		own := &slotHeap{moved: func(slot uint32, at int) { b.places[slot].own = uint32(at + 1) }}
		b.pushAll(own, list)
		b.ownHeaps[account] = own
	}
}

func (b *holdTable) pushAll(heap *slotHeap, list holdList) {
	for at := list.newest; at != 0; at = b.places[at-1].older {
		heap.push(b.itemOf(at - 1))
	}
}

// itemOf returns an open hold's item in the heap of all holds.
func (b *holdTable) itemOf(slot uint32) heapItem { return b.due.items[b.places[slot].due-1] }

// firstOf returns the account's hold that expires first, or false if the account has no open hold.
func (b *holdTable) firstOf(account uint32) (first heapItem, ok bool) {
	if own := b.ownHeaps[account]; own != nil {
		return own.first()
	}
	for at := b.lists[account].newest; at != 0; at = b.places[at-1].older {
		if k := b.itemOf(at - 1); !ok || k.before(first) {
			first, ok = k, true
		}
	}
	return first, ok
}

// hasExpiredHolds reports whether the time of any open hold has come.
func (s *State) hasExpiredHolds() bool { return s.holds.due.firstKey() <= s.meta.logTime }

// hasExpiredHold reports whether the time of one of the account's open holds has come.
func (s *State) hasExpiredHold(account uint32) bool {
	if !s.hasExpiredHolds() {
		return false
	}
	k, ok := s.holds.firstOf(account)
	return ok && k.key <= s.meta.logTime
}

// holdQueue yields an account's stored holds in the order in which they expire. It changes nothing
// in the table, so readers may use it. It is valid until the next commit.
type holdQueue struct {
	table *holdTable
	// own is the account's heap, or nil. next then has the holds whose parents in that heap have
	// been taken. Otherwise it has all holds that have not been taken.
	own  *slotHeap
	next slotHeap
}

func (b *holdTable) queueOf(account uint32) holdQueue {
	q := holdQueue{table: b, own: b.ownHeaps[account]}
	if q.own == nil {
		b.pushAll(&q.next, b.lists[account])
	} else {
		q.next.push(q.own.items[0])
	}
	return q
}

// nextExpiry returns when the next hold expires, or never.
func (q *holdQueue) nextExpiry() int64 { return q.next.firstKey() }

// take removes the next hold from the queue, and returns its slot.
func (q *holdQueue) take() uint32 {
	slot := q.next.items[0].slot
	q.next.remove(0)
	if q.own != nil {
		child := 2*int(q.table.places[slot].own) - 1
		for at := child; at < min(child+2, len(q.own.items)); at++ {
			q.next.push(q.own.items[at])
		}
	}
	return slot
}
