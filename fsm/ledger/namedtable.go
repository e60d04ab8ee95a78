package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// namedTable is a table whose records are named by the id of the operation that made them: holds
// and grants.
type namedTable struct {
	recordTable
	rests slotTable
}

func (b *namedTable) forgetDerived() {
	b.recordTable.forgetDerived()
	b.rests.free = slotHeap{}
	b.idOf, b.freed = b.readID, b.dropRest
}

// A record has room for an id of MaxShortText bytes. The rest of a longer id is in a
// separate record, which is freed together with it. The lowest free record is reused first:
// see recordTable.
//
//	index 8 | length of the rest, 0: the record is free | rest
const (
	restBytes  = 208
	offRestLen = 8
	offRest    = 9

	// Places in the named record.
	offIDRest = 80 // slot + 1 of the record with the rest of the id; 0: none
	offID     = 128
)

// readID returns the id in a record. A short id aliases the record.
func (b *namedTable) readID(rec []byte) []byte {
	n := int(rec[78])
	if n <= MaxShortText {
		return rec[offID : offID+n : holdBytes]
	}
	rest := b.rests.table.Get(uint64(le.Uint32(rec[offIDRest:]) - 1))
	id := append(make([]byte, 0, n), rec[offID:holdBytes]...)
	return append(id, rest[offRest:offRest+n-MaxShortText]...)
}

func (b *namedTable) putID(rec, id []byte, index uint64) {
	rec[78] = byte(len(id))
	if copy(rec[offID:holdBytes], id) == len(id) {
		return
	}
	slot, rest := b.rests.next(index)
	rest[offRestLen] = byte(len(id) - MaxShortText)
	copy(rest[offRest:], id[MaxShortText:])
	b.rests.table.End(uint64(slot), index)
	le.PutUint32(rec[offIDRest:], slot+1)
}

// dropRest frees the separate record with the rest of an id.
func (b *namedTable) dropRest(slot uint32, index uint64) {
	if at := le.Uint32(b.table.Get(uint64(slot))[offIDRest:]); at != 0 {
		b.rests.release(at-1, index)
	}
}

// checkID checks the reference to the rest of an id. used has the records that are already
// taken.
func (b *namedTable) checkID(slot uint32, rec []byte, used map[uint32]bool) error {
	at, n := le.Uint32(rec[offIDRest:]), int(rec[78])
	if at == 0 && n > 0 && n <= MaxShortText {
		return nil
	}
	if at == 0 || n <= MaxShortText || uint64(at) > b.rests.table.Len() || used[at-1] ||
		int(b.rests.table.Get(uint64(at - 1))[offRestLen]) != n-MaxShortText {
		return stateError("record %d has an invalid id of %d bytes, with overflow record %d", slot, n, at)
	}
	used[at-1] = true
	return nil
}

// rebuildRests finds the free records for the rests of ids. used has those that checkID has met.
func (b *namedTable) rebuildRests(used map[uint32]bool) error {
	for slot := range b.rests.table.Len() {
		if b.rests.table.Get(slot)[offRestLen] == 0 {
			b.rests.free.push(heapItem{key: int64(slot), slot: uint32(slot)})
		} else if !used[uint32(slot)] {
			return stateError("id overflow record %d belongs to no hold or grant", slot)
		}
	}
	return nil
}
