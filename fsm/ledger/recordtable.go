package ledger

import (
	"bytes"
	"cmp"
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Places of the common fields in records of holds and top-ups. Such a record is free, open or
// ended.
const (
	offEnded     = 48 // log time of the end; 0 while open
	offFirst     = 56 // sequence number of the first entry
	offLast      = 64 // sequence number of the newest entry
	offAccount   = 72 // slot of the account
	offLifeState = 76 // 0: the record is free
)

// recordTable is a table of holds or top-ups. An ended record is remembered as long as operation
// ids are, up to the state's horizon. Then it is freed, and the lowest free record is reused first.
// The derived indexes depend only on the records, so a reloaded state picks the same slots as one
// that kept running.
type recordTable struct {
	slotTable
	idOf func(rec []byte) []byte
	// freed is called with a record before it is freed. nil: no call.
	freed func(rec []byte, index uint64)

	byID  *page.Index // records that are not free
	ended []uint32    // in the order in which they ended
}

// slotTable is a table that reuses its free records, lowest first.
type slotTable struct {
	table *page.Table
	free  slotHeap // sorted by slot
}

func (t *slotTable) forgetDerived() { t.free = slotHeap{} }

// next returns the record for a new item: a free one, or an additional one. The caller must end its
// change.
func (t *slotTable) next(index uint64) (slot uint32, rec []byte) {
	if k, ok := t.free.first(); ok {
		t.free.remove(0)
		return k.slot, t.table.Begin(uint64(k.slot))
	}
	at, rec := t.table.Append(index)
	return uint32(at), rec
}

// release frees a record.
func (t *slotTable) release(slot uint32, index uint64) {
	clear(t.table.Begin(uint64(slot))[8:])
	t.table.End(uint64(slot), index)
	t.free.push(heapItem{int64(slot), slot})
}

func (b *recordTable) forgetDerived() { b.byID, b.free, b.ended = page.NewIndex(), slotHeap{}, nil }

// hash returns an id's hash in byID. The letter case of a UUID does not matter.
func (b *recordTable) hash(id []byte) uint64 {
	if u, ok := ParseAnyUUID(id); ok {
		return b.byID.Hash(u[:])
	}
	return b.byID.Hash(id)
}

// find returns the slot of the record with this id. It ignores a record that ended before the
// horizon, even if it is not freed yet.
func (b *recordTable) find(id []byte, horizon int64) (slot uint32, ok bool) {
	return b.findAs(id, horizon, bytes.Equal)
}

// findAs does the same as find with another comparison. Ids that the comparison treats as equal
// must have the same hash. Of several records it returns the lowest slot, because their order in
// the index differs between members.
func (b *recordTable) findAs(id []byte, horizon int64, same func(a, b []byte) bool) (slot uint32, ok bool) {
	b.byID.Find(b.hash(id), func(locator uint64) bool {
		rec := b.table.Get(locator)
		remembered := i64(rec[offEnded:]) == 0 || i64(rec[offEnded:]) >= horizon
		if remembered && same(b.idOf(rec), id) && (!ok || uint32(locator) < slot) {
			slot, ok = uint32(locator), true
		}
		return false
	})
	return slot, ok
}

// made completes a record that next returned.
func (b *recordTable) made(slot uint32, rec []byte, index uint64) {
	b.table.End(uint64(slot), index)
	b.byID.Insert(b.hash(b.idOf(rec)), uint64(slot))
}

// sortEnded sorts records that ended in one unit by the order of their ends, as a reload would.
func (b *recordTable) sortEnded(from int) {
	if tail := b.ended[from:]; len(tail) > 1 {
		slices.SortFunc(tail, func(x, y uint32) int { return cmp.Compare(b.last(x), b.last(y)) })
	}
}

func (b *recordTable) last(slot uint32) uint64 { return le.Uint64(b.table.Get(uint64(slot))[offLast:]) }

// freesPerCall limits how many forgotten records one call frees.
const freesPerCall = 1000

// forget frees records that ended before the horizon.
func (b *recordTable) forget(index uint64, horizon int64) {
	n := 0
	for ; n < len(b.ended) && n < freesPerCall; n++ {
		slot := b.ended[n]
		rec := b.table.Get(uint64(slot))
		if i64(rec[offEnded:]) >= horizon {
			break
		}
		b.remove(slot, index)
	}
	b.ended = b.ended[n:]
}

// remove frees a record and takes it out of the index.
func (b *recordTable) remove(slot uint32, index uint64) {
	rec := b.table.Get(uint64(slot))
	b.byID.Delete(b.hash(b.idOf(rec)), uint64(slot))
	if b.freed != nil {
		b.freed(rec, index)
	}
	b.release(slot, index)
}

// scan finds the free records and indexes the others by id. It first passes each of those to check,
// which returns an error for an invalid one.
func (b *recordTable) scan(pause *yielder, check func(slot uint32, rec []byte) error) error {
	for slot := range b.table.Len() {
		if err := pause.next(); err != nil {
			return err
		}
		rec := b.table.Get(slot)
		if rec[offLifeState] == 0 {
			b.free.push(heapItem{int64(slot), uint32(slot)})
			continue
		}
		if err := check(uint32(slot), rec); err != nil {
			return err
		}
	}
	return b.byID.Build(page.Alone(pause.yield), b.table.Len(), func(slot uint64) (hash, locator uint64, err error) {
		rec := b.table.Get(slot)
		if rec[offLifeState] == 0 {
			return 0, page.NoLocator, nil
		}
		return b.hash(b.idOf(rec)), slot, nil
	})
}

// rebuild does the same as scan for holds or top-ups, and returns the open ones in order of
// creation.
func (b *recordTable) rebuild(pause *yielder, check func(slot uint32, rec []byte) error) (open []uint32, err error) {
	err = b.scan(pause, func(slot uint32, rec []byte) error {
		if i64(rec[offEnded:]) == 0 {
			open = append(open, slot)
		} else {
			b.ended = append(b.ended, slot)
		}
		return check(slot, rec)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(open, func(x, y uint32) int {
		return cmp.Compare(le.Uint64(b.table.Get(uint64(x))[offFirst:]), le.Uint64(b.table.Get(uint64(y))[offFirst:]))
	})
	b.sortEnded(0)
	return open, nil
}
