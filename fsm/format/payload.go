package format

import "slices"

// AppendPayload encodes an operation without its id, attempt, link and the leader's additions. Two
// operations have the same encoding exactly if they ask for the same thing. issuedAt is the
// operation's if it counts, otherwise 0. The state contains hashes of this encoding, so never
// change it for an existing kind.
func AppendPayload(dst []byte, op *Operation, issuedAt int64) []byte {
	if op.Kind == KindCharge && len(op.Hold) > 0 {
		op = new(op.asContent())
	}
	if op.GetTerms().AlreadyBooked {
		op = op.AsPastPayment()
	}
	if op.GetTerms().ZeroDebtLimit {
		op = new(*op)
		op.Terms = new(*op.Terms)
		op.Terms.ZeroDebtLimit = false
	}
	start := len(dst)
	dst = slices.Grow(dst, payloadFixed+MaxReferenceLen+2*MaxAccountLen)[:start+payloadFixed]
	b := dst[start : start+payloadFixed : start+payloadFixed]
	head := uint64(op.Kind) | uint64(len(op.Reference))<<24 | uint64(len(op.Debit))<<32 | uint64(len(op.Credit))<<40
	le.PutUint64(b, head) // in one write, because the hash reads it as one word
	putI64(b[8:], issuedAt)
	putI64(b[16:], op.EventTime)
	le.PutUint64(b[24:], uint64(op.Code))
	putI64(b[32:], op.Amount)
	putI64(b[40:], 0)
	putI64(b[48:], 0)
	dst = append(dst, op.Reference...)
	dst = append(dst, op.Debit...)
	dst = append(dst, op.Credit...)
	if op.simple {
		return dst
	}
	flags := op.payloadFlags()
	le.PutUint64(b, head|uint64(flags)<<8|uint64(op.Scale)<<16|uint64(len(op.Ledger))<<48|uint64(len(op.Asset))<<56)
	putI64(b[40:], op.Floor)
	putI64(b[48:], op.Ceiling)
	dst = append(dst, op.Ledger...)
	dst = append(dst, op.Asset...)
	if flags&payloadMore != 0 {
		dst = append(dst, byte(len(op.Hold)))
		dst = le.AppendUint64(append(dst, op.Hold...), uint64(op.Timeout))
		dst = le.AppendUint64(le.AppendUint64(dst, op.IfVersion), op.Entry)
		for _, c := range op.Caps {
			dst = le.AppendUint64(le.AppendUint64(dst, uint64(c.Window)), uint64(c.Limit))
		}
	}
	if op.TopUp != nil { // always set for top-up operations
		dst = op.TopUp.appendPayload(dst)
	}
	return op.Terms.appendPayload(dst)
}

// payloadFixed is the length of the part that every payload has.
const payloadFixed = 56

func (op *Operation) payloadFlags() (flags byte) {
	return bit(op.HasFloor) | bit(op.HasCeiling)<<1 | bit(op.NoCeiling)<<2 | bit(op.Frozen)<<3 | bit(op.FrozenCredits)<<4 |
		bit(op.Parts)<<5 | bit(op.Last)<<6 | bit(op.HasMore())<<7
}

// payloadMore marks a payload with fields that most operations do not have.
const payloadMore = 1 << 7

// HasMore reports whether the operation has a hold, a timeout, a condition, an entry, caps or
// terms.
func (op *Operation) HasMore() bool {
	return !op.simple && (len(op.Hold) > 0 || op.Timeout != 0 || op.IfVersion != 0 || op.Entry != 0 || op.Caps != [MaxCaps]Cap{} ||
		op.Terms.fields() != 0)
}
