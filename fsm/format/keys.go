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
	at, idLen, refLen := textsOf(b)
	if refLen > 0 {
		reference = ReferenceKey(seed, b[at+idLen:at+idLen+refLen])
	}
	return size, storedIDKey(seed, b[4], b[at:at+idLen]), reference
}

// HoldEndKeys is EntryKeys for the index of ended holds. Only a hold's last entry has a key, which
// is the OperationKey of the hold's id. The reference is always 0.
func HoldEndKeys(seed uint64, b []byte) (size int, hold, reference uint64) {
	size, kind := int(le.Uint16(b)), EntryKind(b[3])
	if kind != EntryHoldExpired && !kind.NamesHold() {
		return size, 0, 0
	}
	at, idLen, refLen := textsOf(b)
	switch details := b[at+idLen+refLen:]; {
	case kind == EntryHoldExpired:
		hold = storedIDKey(seed, b[4], b[at:at+idLen])
	case details[0]&detailEnded != 0:
		hold = OperationKey(seed, details[holdDetails:][:details[holdDetails-1]])
	}
	return size, hold, 0
}

// textsOf returns where an encoded entry's id begins, its length, and that of the reference after
// it.
func textsOf(b []byte) (at, idLen, refLen int) {
	at = entryFixed
	if b[4]&entryHasEventTime != 0 {
		at += 8
	}
	if b[4]&entryHasCode != 0 {
		at += 4
	}
	return at, int(b[6]), int(b[7])
}

// storedIDKey is OperationKey for an id as an entry with these flags stores it.
func storedIDKey(seed uint64, flags byte, id []byte) uint64 {
	if flags&entryUUID != 0 {
		return indexKey(seed+seedUUID, id)
	}
	return OperationKey(seed, id)
}

// Asked reports whether entries of this kind are requested by an operation. Other entries follow
// from an operation or from time, and carry another entry's id, or one that the state derived.
func Asked(kind EntryKind) bool {
	switch kind {
	case EntryHoldExpired, EntryLowBalance, EntryTopUpOpened, EntryTopUpCancelled,
		EntryGrantExpired, EntryAllowanceGranted, EntryGrantCarried, EntryCapAlert, EntryDebtPaid,
		EntryGrantStarted, EntryGrantEnding, EntryAllowanceAlert, EntryCapRefused, EntryBalanceRecovered, EntryTopUpHeldBack:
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
