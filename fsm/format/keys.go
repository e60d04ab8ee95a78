package format

import "github.com/ballastdb/ballast/fsm/page"

// Seeds that keep the different kinds of keys apart.
const (
	seedOperationID = 0x6964 // "id"
	seedUUID        = 0x75756964
	seedReference   = 0x726566
)

// EntryKeys returns the keys under which the first entry in b is found: one for the id of the
// operation that asked for it, and one for its reference. A key is 0 if there is none. An entry
// that no operation asked for has neither. size is the entry's length.
func EntryKeys(seed uint64, b []byte) (size int, id, reference uint64) {
	size = int(le.Uint16(b))
	if !Asked(EntryKind(b[3])) {
		return size, 0, 0
	}
	at, flags, idLen, refLen := entryFixed, b[4], int(b[6]), int(b[7])
	if flags&entryHasEventTime != 0 {
		at += 8
	}
	if flags&entryHasCode != 0 {
		at += 4
	}
	text := b[at : at+idLen]
	if flags&entryUUID != 0 {
		id = indexKey(seed+seedUUID, text)
	} else {
		id = OperationKey(seed, text)
	}
	if refLen > 0 {
		reference = ReferenceKey(seed, b[at+idLen:at+idLen+refLen])
	}
	return size, id, reference
}

// Asked reports whether entries of this kind are requested by an operation. Other entries follow
// from an operation or from time, and carry another entry's id, or one that the state derived.
func Asked(kind EntryKind) bool {
	switch kind {
	case EntryHoldExpired, EntryLowBalance, EntryTopUpOpened, EntryTopUpCancelled,
		EntryGrantExpired, EntryAllowanceGranted, EntryGrantCarried, EntryCapAlert, EntryDebtPaid,
		EntryGrantStarted, EntryGrantEnding, EntryAllowanceAlert, EntryCapRefused:
		return false
	}
	return true
}

// OperationKey returns the index key for an operation id. The letter case of a UUID does not
// matter.
func OperationKey(seed uint64, id []byte) uint64 {
	if u, ok := ParseAnyUUID(id); ok {
		return indexKey(seed+seedUUID, u[:])
	}
	return indexKey(seed+seedOperationID, id)
}

// ReferenceKey returns the index key for a reference.
func ReferenceKey(seed uint64, reference []byte) uint64 {
	return indexKey(seed+seedReference, reference)
}

func indexKey(seed uint64, b []byte) uint64 {
	lo, _ := page.Hash(seed, b)
	return max(lo, 1)
}

// SameOperationID reports whether two texts are the same id. The letter case of a UUID does not
// matter.
func SameOperationID(a, b []byte) bool {
	if string(a) == string(b) {
		return true
	}
	u, ok := ParseAnyUUID(a)
	v, also := ParseAnyUUID(b)
	return ok && also && u == v
}
