package sums

import (
	"encoding/binary"
	"math/bits"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
)

// record is a posting with its entry's place in the account's statement. Each entry of an account
// has at least one record, which has noColumn if the entry has no posting.
type record struct {
	posting
	sequence, previous uint64 // the entry, and the account's entry before it
	late               int64  // log time less booking time
	// codeDistance says how far back the entry lies from which the code is inherited. 0: none.
	codeDistance uint64
	// What the entry added to credit for certain codes, to credit in grants, to the debt from
	// chargebacks, to the unpaid debt, and to the value of grants in currency.
	restricted, inGrants, disputed, unpaid, deferred int64
	currency                                         currency
	kind                                             format.EntryKind
	direction                                        fsm.Kinds
}

func (r *record) kinds() fsm.Kinds { return fsm.KindOf(r.kind) | r.direction }

// currency holds the letters of a currency's code, the first in its lowest byte. 0 is the ledger's
// asset.
type currency uint32

// overflowed takes the place of the currency if an entry's value does not fit into an int64.
const overflowed currency = 1

func currencyOf(code string) (c currency) {
	for i := range len(code) {
		c |= currency(code[i]) << (8 * i)
	}
	return c
}

func (c currency) String() string {
	return string(le.AppendUint32(nil, uint32(c))[:(bits.Len32(uint32(c))+7)/8])
}

// recordsOf returns the records of an entry for one of its accounts. They are valid until the next
// call.
func (v *view) recordsOf(e *format.Entry, slot uint32, code entryCode) []record {
	blank := record{
		booked: e.EffectiveTime(), event: e.EventTime, column: noColumn,
		sequence: e.Sequence, late: e.Time - e.EffectiveTime(), kind: e.Kind, direction: fsm.Direction(e, slot),
	}
	blank.previous, _ = e.Previous(slot)
	isCustomer := v.roles[slot] == customer
	if !isCustomer { // no answer has a system account's sums by code
		code = entryCode{}
	}
	if code.source != 0 {
		blank.codeDistance = e.Sequence - code.source
	}
	var postings [4]posting
	list := append(v.records[:0], blank)
	for i, p := range v.roles.appendPostings(postings[:0], e, slot, code) {
		list = append(list[:i], blank)
		list[i].posting = p
	}
	list[0].restricted = e.RestrictedOf(slot).Change
	if e.Extension != nil && counts(e) && (e.HasDebit && e.DebitSlot == slot || e.CreditSlot == slot) && isCustomer {
		list = v.addValues(list, &blank, e, slot)
	}
	v.records = list
	return list
}

// addValues adds what the revenue report needs to undo an entry. A record has room for one
// currency.
func (v *view) addValues(list []record, blank *record, e *format.Entry, slot uint32) []record {
	s := &v.side
	s.setChanges(e, slot)
	list[0].inGrants, list[0].disputed, list[0].unpaid = e.ChangeOf(slot)-s.toPlain, s.disputed, s.unpaid
	if s.err != nil {
		list[0].deferred, list[0].currency = 1, overflowed
	}
	for i := range s.values {
		if value := &s.values[i]; value.change.Deferred != 0 {
			if list[len(list)-1].deferred != 0 {
				list = append(list, *blank)
			}
			last := &list[len(list)-1]
			last.deferred, last.currency = value.change.Deferred, currencyOf(value.currency)
		}
	}
	return list
}

// expireCode gives a record from a summary the code that the journal would give now. In a summary,
// unknownCode marks the postings that count as unknown once the code's entry has expired.
func (r *record) expireCode(expired uint64) {
	if r.codeDistance != 0 && r.sequence-r.codeDistance <= expired {
		r.code = 0
	} else {
		r.unknownCode = false
	}
}

// recordFields is the number of fields in an encoded record.
const recordFields = 20

// encode appends a record as its difference from the record before. Differences may wrap, which
// decoding undoes. The most frequent fields come first, so that their mask takes one byte.
func (r *record) encode(b []byte, before *record) []byte {
	var event, unknown, wholeEvent uint64
	if r.event != 0 {
		event = zigzag(r.event-r.booked) + 1
	}
	if event == 0 { // the largest difference wraps to 0
		wholeEvent = uint64(r.event)
	}
	if r.unknownCode {
		unknown = 1
	}
	return appendFields(b,
		zigzag(int64(r.sequence-before.sequence)), zigzag(r.booked-before.booked), uint64(r.amount^before.amount),
		uint64(r.column^before.column), uint64(r.code^before.code),
		uint64(r.kind^before.kind)<<1|uint64(r.direction^before.direction), uint64(r.child^before.child),
		zigzag(int64(r.previous-before.linkFrom(r.sequence))), zigzag(r.free), zigzag(r.inGrants), zigzag(r.deferred),
		r.codeDistance<<1|unknown, event, uint64(r.spender^r.child),
		uint64(r.currency^before.currency), zigzag(r.late), zigzag(r.restricted), zigzag(r.disputed), wholeEvent, zigzag(r.unpaid))
}

// decodeNext turns a record into the record that follows it.
func (r *record) decodeNext(n *numbers) {
	var f [recordFields]uint64
	n.fields(f[:])
	sequence := r.sequence + uint64(unzigzag(f[0]))
	r.previous = r.linkFrom(sequence) + uint64(unzigzag(f[7]))
	r.sequence = sequence
	r.booked += unzigzag(f[1])
	r.amount ^= int64(f[2])
	r.column ^= Column(f[3])
	r.code ^= uint32(f[4])
	r.kind ^= format.EntryKind(f[5] >> 1)
	r.direction ^= fsm.Kinds(f[5] & 1)
	r.child ^= uint32(f[6])
	r.free = unzigzag(f[8])
	r.inGrants = unzigzag(f[9])
	r.deferred = unzigzag(f[10])
	r.codeDistance, r.unknownCode = f[11]>>1, f[11]&1 != 0
	r.event = int64(f[18])
	if f[12] != 0 {
		r.event = r.booked + unzigzag(f[12]-1)
	}
	r.spender = r.child ^ uint32(f[13])
	r.currency ^= currency(f[14])
	r.late = unzigzag(f[15])
	r.restricted = unzigzag(f[16])
	r.disputed = unzigzag(f[17])
	r.unpaid = unzigzag(f[19])
	n.bad = n.bad || r.column >= columns || r.previous >= r.sequence
}

// linkFrom returns the previous entry of the same account's next record, whose entry is sequence.
func (r *record) linkFrom(sequence uint64) uint64 {
	if sequence == r.sequence {
		return r.previous
	}
	return r.sequence
}

func zigzag(n int64) uint64   { return uint64(n<<1 ^ n>>63) }
func unzigzag(n uint64) int64 { return int64(n>>1) ^ -int64(n&1) }

// appendFields appends a mask of the fields that are not 0, and then those fields, all as varints.
func appendFields(b []byte, fields ...uint64) []byte {
	var mask uint64
	for i, field := range fields {
		mask |= min(field, 1) << i
	}
	for b = binary.AppendUvarint(b, mask); mask != 0; mask &= mask - 1 {
		b = binary.AppendUvarint(b, fields[bits.TrailingZeros64(mask)])
	}
	return b
}

// numbers reads varints, and remembers if one was cut or too large.
type numbers struct {
	rest []byte
	bad  bool
}

func (n *numbers) unsigned() uint64 {
	v, size := binary.Uvarint(n.rest)
	if size <= 0 {
		n.rest, n.bad = nil, true
		return 0
	}
	n.rest = n.rest[size:]
	return v
}

// fields reads what appendFields wrote into fields that are all 0.
func (n *numbers) fields(into []uint64) {
	mask := n.unsigned()
	n.bad = n.bad || mask>>len(into) != 0
	for ; mask != 0 && !n.bad; mask &= mask - 1 {
		into[bits.TrailingZeros64(mask)] = n.unsigned()
	}
}
