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

// recordTable is a table of holds or top-ups. An ended record is remembered up to a horizon:
// see forget.go. Then it is freed, and the lowest free record is reused first.
// The derived indexes depend only on the records, so a reloaded state picks the same slots as one
// that kept running.
type recordTable struct {
	slotTable
	idOf func(rec []byte) []byte
	// freed is called with a record's slot before it is freed. nil: no call.
	freed func(slot uint32, index uint64)
	// lasts reports whether an ended record is of the sort that stays for longer.
	lasts func(rec []byte) bool

	byID *page.Index // records that are not free
	// ended has the usual records and then those that last, each in the order in which they ended.
	ended [2][]uint32
}

// horizonFunc returns the earliest end with which a record is remembered.
type horizonFunc func(lasts bool) int64

func (b *recordTable) remembers(rec []byte, horizon horizonFunc) bool {
	end := i64(rec[offEnded:])
	return end == 0 || end >= horizon(b.lasts(rec))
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
	t.free.push(heapItem{key: int64(slot), slot: slot})
}

func (b *recordTable) forgetDerived() {
	b.byID = page.NewIndex()
	b.free = slotHeap{}
	b.ended = [2][]uint32{}
}

// hash returns an id's hash in byID. The letter case of a UUID does not matter.
func (b *recordTable) hash(id []byte) uint64 {
	if u, ok := ParseAnyUUID(id); ok {
		return b.byID.Hash(u[:])
	}
	return b.byID.Hash(id)
}

// find returns the slot of the record with this id. It ignores a record that ended before the
// horizon, even if it is not freed yet.
func (b *recordTable) find(id []byte, horizon horizonFunc) (slot uint32, ok bool) {
	return b.findAs(id, horizon, bytes.Equal)
}

// findAs does the same as find with another comparison. Ids that the comparison treats as equal
// must have the same hash. Of several records it returns the lowest slot, because their order in
// the index differs between members.
func (b *recordTable) findAs(id []byte, horizon horizonFunc, same func(a, b []byte) bool) (slot uint32, ok bool) {
	b.byID.Find(b.hash(id), func(locator uint64) bool {
		rec := b.table.Get(locator)
		if b.remembers(rec, horizon) && same(b.idOf(rec), id) && (!ok || uint32(locator) < slot) {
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

// noteEnded lists a record that has ended. sortEnded must follow.
func (b *recordTable) noteEnded(slot uint32) {
	list := &b.ended[bit(b.lasts(b.table.Get(uint64(slot))))]
	*list = append(*list, slot)
}

func (b *recordTable) countEnded() [2]int { return [2]int{len(b.ended[0]), len(b.ended[1])} }

// sortEnded sorts the records that were listed since a call of countEnded by the order of their
// ends, as a reload would.
func (b *recordTable) sortEnded(from [2]int) {
	for i := range b.ended {
		if tail := b.ended[i][from[i]:]; len(tail) > 1 {
			slices.SortFunc(tail, func(x, y uint32) int { return cmp.Compare(b.last(x), b.last(y)) })
		}
	}
}

func (b *recordTable) last(slot uint32) uint64 { return le.Uint64(b.table.Get(uint64(slot))[offLast:]) }

// forget frees at most so many records that ended before their horizon, in the order of their ends.
func (b *recordTable) forget(index uint64, horizon horizonFunc, most int) {
	for range most {
		next := -1
		for i, list := range &b.ended {
			isOver := len(list) > 0 && !b.remembers(b.table.Get(uint64(list[0])), horizon)
			if isOver && (next < 0 || b.last(list[0]) < b.last(b.ended[next][0])) {
				next = i
			}
		}
		if next < 0 {
			return
		}
		b.remove(b.ended[next][0], index)
		b.ended[next] = b.ended[next][1:]
	}
}

// remove frees a record and takes it out of the index.
func (b *recordTable) remove(slot uint32, index uint64) {
	rec := b.table.Get(uint64(slot))
	b.byID.Delete(b.hash(b.idOf(rec)), uint64(slot))
	if b.freed != nil {
		b.freed(slot, index)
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
			b.free.push(heapItem{key: int64(slot), slot: uint32(slot)})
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
			b.noteEnded(slot)
		}
		return check(slot, rec)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(open, func(x, y uint32) int {
		return cmp.Compare(le.Uint64(b.table.Get(uint64(x))[offFirst:]), le.Uint64(b.table.Get(uint64(y))[offFirst:]))
	})
	b.sortEnded([2]int{})
	return open, nil
}
