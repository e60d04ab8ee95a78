package ledger

// heapItem is a slot with its sort key.
type heapItem struct {
	key int64
	// rank orders items with equal keys. Only holds have one.
	rank uint32
	slot uint32
}

func (a heapItem) before(b heapItem) bool {
	return a.key < b.key || a.key == b.key && (a.rank < b.rank || a.rank == b.rank && a.slot < b.slot)
}

// slotHeap is a binary heap of slots. The lowest key comes first, then the lowest rank, then the
// lowest slot, so the order depends only on the contents.
type slotHeap struct {
	items []heapItem
	// moved is called with a slot's new place, or -1 if it was removed. nil: no call.
	moved func(slot uint32, at int)
}

func (h *slotHeap) put(at int, k heapItem) {
	h.items[at] = k
	if h.moved != nil {
		h.moved(k.slot, at)
	}
}

func (h *slotHeap) push(k heapItem) {
	h.items = append(h.items, k)
	h.up(len(h.items)-1, k)
}

// first returns the lowest item, or false if the heap is empty.
func (h *slotHeap) first() (heapItem, bool) {
	if len(h.items) == 0 {
		return heapItem{}, false
	}
	return h.items[0], true
}

// firstKey returns the lowest key, or never if the heap is empty.
func (h *slotHeap) firstKey() int64 {
	if len(h.items) == 0 {
		return never
	}
	return h.items[0].key
}

// remove removes the item at a place.
func (h *slotHeap) remove(at int) {
	out, end := h.items[at], len(h.items)-1
	last := h.items[end]
	h.items = h.items[:end]
	if h.moved != nil {
		h.moved(out.slot, -1)
	}
	if at < end {
		h.fix(at, last)
	}
}

// fix replaces the item at a place by k and restores the order.
func (h *slotHeap) fix(at int, k heapItem) {
	if at > 0 && k.before(h.items[(at-1)/2]) {
		h.up(at, k)
	} else {
		h.down(at, k)
	}
}

func (h *slotHeap) up(at int, k heapItem) {
	for at > 0 {
		parent := (at - 1) / 2
		if !k.before(h.items[parent]) {
			break
		}
		h.put(at, h.items[parent])
		at = parent
	}
	h.put(at, k)
}

func (h *slotHeap) down(at int, k heapItem) {
	for {
		child := 2*at + 1
		if child >= len(h.items) {
			break
		}
		if right := child + 1; right < len(h.items) && h.items[right].before(h.items[child]) {
			child = right
		}
		if !h.items[child].before(k) {
			break
		}
		h.put(at, h.items[child])
		at = child
	}
	h.put(at, k)
}

// timers is a heap of slots by time, in which the time of any slot can be changed.
type timers struct {
	slotHeap
	places []uint32 // by slot: place in the heap + 1; 0: not in it
}

func (t *timers) reset() {
	t.items, t.places = nil, nil
	t.moved = func(slot uint32, at int) { t.places[slot] = uint32(at + 1) }
}

// set gives a slot its time, or removes it if that is never.
func (t *timers) set(slot uint32, at int64) {
	for int(slot) >= len(t.places) {
		t.places = append(t.places, 0)
	}
	switch place := int(t.places[slot]) - 1; {
	case place < 0 && at != never:
		t.push(heapItem{key: at, slot: slot})
	case place >= 0 && at == never:
		t.remove(place)
	case place >= 0:
		t.fix(place, heapItem{key: at, slot: slot})
	}
}

// keyOf returns the time of a slot, or never.
func (t *timers) keyOf(slot uint32) int64 {
	if int(slot) >= len(t.places) || t.places[slot] == 0 {
		return never
	}
	return t.items[t.places[slot]-1].key
}
