package ledger

import "reflect"

// Collected estimates how many bytes Each has collected about the accounts so far. Only the reader
// may call it.
func (p *Pinned) Collected() uint64 {
	n := p.indirect + mapBytes(p.capsOf) + mapBytes(p.calendarCapsOf) + mapBytes(p.codeCapsOf) + mapBytes(p.lowOf)
	n += mapBytes(p.walletOf) + mapBytes(p.restrictedOf) + mapBytes(p.heldOfGrants)
	n += mapBytes(p.parentOf) + mapBytes(p.parents)
	n += mapBytes(p.expiries.renewals) + mapBytes(p.expiries.madeBy) + mapBytes(p.expiries.of)
	if p.labels != nil {
		n += sliceBytes(p.labels.first.blocks) + p.labels.count*sizeOf[uint32]()
	}
	if p.moreBytes != nil {
		n += p.moreBytes()
	}
	return n
}

func sizeOf[T any]() uint64 { return uint64(reflect.TypeFor[T]().Size()) }

func sliceBytes[T any](s []T) uint64 { return uint64(cap(s)) * sizeOf[T]() }

// mapBytes counts each entry twice, because a map that has just grown is about half empty.
func mapBytes[K comparable, V any](m map[K]V) uint64 {
	return 2 * uint64(len(m)) * (sizeOf[K]() + sizeOf[V]())
}
