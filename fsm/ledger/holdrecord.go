package ledger

// HoldState is the state of a hold. The numbers are those of ballast.v1.HoldState and never change.
type HoldState uint8

// States of a hold. A record with state 0 is free.
const (
	HoldOpen     HoldState = 1
	HoldCaptured HoldState = 2
	HoldVoided   HoldState = 3
	HoldExpired  HoldState = 4
)

// Layout of a hold's record, which is holdBytes long. fsm/ledger/README.md has the table. A free
// record is zero except for its index.
const (
	offHoldCreated = 32
	offHoldPins    = 84
	offHoldSpender = 88
	offHoldCode    = 92
)

// flagParts marks a hold that may be captured in several parts.
const flagParts = 1 << 0

// flagReserved marks a hold that a writer has made with NoGrants, so for a transfer or a payout.
// The other side may have its money already, so a charger must not release it.
const flagReserved = 1 << 1

// hold is a decoded hold record, without its id.
type hold struct {
	amount    int64  // amount at creation
	remaining int64  // still held: above 0 while open, then 0
	captured  int64  // sum of all captures
	created   int64  // log time
	expires   int64  // log time at which it expires
	ended     int64  // log time at which it ended; 0 while open
	first     uint64 // sequence number of its first entry
	last      uint64 // sequence number of its newest entry
	account   uint32 // slot of the account that pays
	spender   uint32 // slot + 1 of the account with a parent that made it; 0: none
	firstPin  uint32 // slot + 1; 0: it holds no grants
	code      uint32 // the caller's, from cluster version 4 on
	state     HoldState
	parts     bool
	reserved  bool
}

func decodeHold(rec []byte) hold {
	_ = rec[holdBytes-1]
	return hold{
		amount:    i64(rec[8:]),
		remaining: i64(rec[16:]),
		captured:  i64(rec[24:]),
		created:   i64(rec[offHoldCreated:]),
		expires:   i64(rec[40:]),
		ended:     i64(rec[offEnded:]),
		first:     le.Uint64(rec[offFirst:]),
		last:      le.Uint64(rec[offLast:]),
		account:   le.Uint32(rec[offAccount:]),
		spender:   le.Uint32(rec[offHoldSpender:]),
		firstPin:  le.Uint32(rec[offHoldPins:]),
		code:      le.Uint32(rec[offHoldCode:]),
		state:     HoldState(rec[offLifeState]),
		parts:     rec[77]&flagParts != 0,
		reserved:  rec[77]&flagReserved != 0,
	}
}

func (h *hold) encode(rec []byte) {
	_ = rec[holdBytes-1]
	putI64(rec[8:], h.amount)
	putI64(rec[16:], h.remaining)
	putI64(rec[24:], h.captured)
	putI64(rec[offHoldCreated:], h.created)
	putI64(rec[40:], h.expires)
	putI64(rec[offEnded:], h.ended)
	le.PutUint64(rec[offFirst:], h.first)
	le.PutUint64(rec[offLast:], h.last)
	le.PutUint32(rec[offAccount:], h.account)
	le.PutUint32(rec[offHoldSpender:], h.spender)
	le.PutUint32(rec[offHoldPins:], h.firstPin)
	le.PutUint32(rec[offHoldCode:], h.code)
	rec[offLifeState], rec[77] = byte(h.state), 0
	if h.parts {
		rec[77] = flagParts
	}
	if h.reserved {
		rec[77] |= flagReserved
	}
}

// problem returns the rule that the record breaks, or "".
func (h *hold) problem() string {
	switch {
	case h.state < HoldOpen || h.state > HoldExpired:
		return "its state is not known"
	case h.amount <= 0 || h.captured < 0 || h.remaining < 0 || h.captured > h.amount-h.remaining:
		return "its amounts contradict each other"
	case (h.state == HoldOpen) != (h.remaining > 0) || (h.state == HoldOpen) != (h.ended == 0):
		return "it is open with nothing held, or has ended with something held"
	}
	return ""
}
