package ledger

import "crypto/sha256"

// TopUpState is the state of a top-up. The numbers are those of ballast.v1.TopUpState and never
// change.
type TopUpState uint8

// States of a top-up. A record with state 0 is free.
const (
	TopUpOpen      TopUpState = 1
	TopUpSucceeded TopUpState = 2
	TopUpDeclined  TopUpState = 3
	// TopUpCancelled: it was never leased, or the processor has no charge for it.
	TopUpCancelled TopUpState = 4
)

// Layout of a top-up's record, which is topUpBytes long. fsm/ledger/README.md has the table. A
// free record is zero except for its index.
const (
	offTopUpFlags   = 77
	offTopUpID      = 96
	offTopUpHolder  = 112
	offTopUpPayment = 176
)

// Flags of a top-up's record.
const (
	flagUnknown     = 1 << 0 // a lease's holder reported that the outcome of the charge is unknown
	flagTopUpPriced = 1 << 1 // the table of prices has a record for it
	// flagTopUpStopped: a lease began during a stop, and no later lease has allowed a charge.
	flagTopUpStopped = 1 << 2
)

// topUp is a decoded top-up record, without its texts.
type topUp struct {
	amount        int64  // above 0
	created       int64  // log time
	leasedAt      int64  // log time of the newest lease; 0: never leased
	leased        int64  // log time from which it may be leased again
	keyLifetime   int64  // the policy's value at creation
	grantLifetime int64  // likewise
	ended         int64  // log time at which it ended; 0 while open
	first         uint64 // sequence number of its first entry
	last          uint64 // sequence number of its newest entry
	account       uint32 // slot
	source        uint32 // slot + 1 of the account that its success has debited; 0: not known
	state         TopUpState
	unknown       bool
	priced        bool
	stopped       bool
	lease         uint32 // number of the newest lease; 0: none
	id            [topUpIDBytes]byte
}

func decodeTopUp(rec []byte) topUp {
	_ = rec[topUpBytes-1]
	t := topUp{
		amount:      i64(rec[8:]),
		created:     i64(rec[16:]),
		leasedAt:    i64(rec[24:]),
		leased:      i64(rec[32:]),
		keyLifetime: i64(rec[40:]),
		ended:       i64(rec[offEnded:]),
		first:       le.Uint64(rec[offFirst:]),
		last:        le.Uint64(rec[offLast:]),
		account:     le.Uint32(rec[offAccount:]),
		state:       TopUpState(rec[offLifeState]),
		unknown:     rec[offTopUpFlags]&flagUnknown != 0,
		priced:      rec[offTopUpFlags]&flagTopUpPriced != 0,
		stopped:     rec[offTopUpFlags]&flagTopUpStopped != 0,
		lease:       le.Uint32(rec[80:]),
		source:      le.Uint32(rec[84:]),

		grantLifetime: i64(rec[88:]),
	}
	copy(t.id[:], topUpIDOf(rec))
	return t
}

func (t *topUp) encode(rec []byte) {
	_ = rec[topUpBytes-1]
	putI64(rec[8:], t.amount)
	putI64(rec[16:], t.created)
	putI64(rec[24:], t.leasedAt)
	putI64(rec[32:], t.leased)
	putI64(rec[40:], t.keyLifetime)
	putI64(rec[offEnded:], t.ended)
	le.PutUint64(rec[offFirst:], t.first)
	le.PutUint64(rec[offLast:], t.last)
	le.PutUint32(rec[offAccount:], t.account)
	rec[offLifeState] = byte(t.state)
	rec[offTopUpFlags] = flagUnknown*bit(t.unknown) | flagTopUpPriced*bit(t.priced) | flagTopUpStopped*bit(t.stopped)
	le.PutUint32(rec[80:], t.lease)
	le.PutUint32(rec[84:], t.source)
	putI64(rec[88:], t.grantLifetime)
	copy(rec[offTopUpID:], t.id[:])
}

func topUpIDOf(rec []byte) []byte { return rec[offTopUpID : offTopUpID+topUpIDBytes : offTopUpHolder] }

func topUpHolder(rec []byte) []byte {
	return rec[offTopUpHolder : offTopUpHolder+rec[78] : offTopUpPayment]
}

func topUpPayment(rec []byte) []byte {
	return rec[offTopUpPayment : offTopUpPayment+rec[79] : topUpBytes]
}

func putTopUpHolder(rec, holder []byte) {
	clear(rec[offTopUpHolder:offTopUpPayment])
	rec[78] = byte(len(holder))
	copy(rec[offTopUpHolder:], holder)
}

func putTopUpPayment(rec, payment []byte) {
	rec[79] = byte(len(payment))
	copy(rec[offTopUpPayment:], payment)
}

// chargeBy returns the log time until which repeated charges with this id certainly count as one.
// It starts at the creation, before which the id cannot have been used. The first lease is no safe
// start, because a state restored from an older copy may not know about it.
func (t *topUp) chargeBy() int64 {
	by, ok := add(t.created, t.keyLifetime)
	if !ok {
		return 1<<63 - 1
	}
	return by
}

// mayCharge reports whether the holder of the newest lease may charge until it ends. A lease that
// ends after chargeBy, or begins during a stop, only allows looking up the charge.
func (t *topUp) mayCharge() bool { return t.lease > 0 && t.leased <= t.chargeBy() && !t.stopped }

// problem returns the rule that the record breaks, or "".
func (t *topUp) problem() string {
	switch {
	case t.state < TopUpOpen || t.state > TopUpCancelled:
		return "its state is not known"
	case t.amount <= 0 || t.keyLifetime <= 0:
		return "its amount or the lifetime of its key is not above 0"
	case (t.state == TopUpOpen) != (t.ended == 0):
		return "its state contradicts its end time"
	case (t.lease == 0) != (t.leasedAt == 0):
		return "it has a lease without a time, or a time without a lease"
	}
	return ""
}

// topUpIDBytes is the length of a stored top-up id. Its text is that of a UUID.
const topUpIDBytes = 16

// topUpID returns the id of an account's n-th top-up. The id is also the payment processor's
// idempotency key, so it must never stand for two charges. That includes other clusters: an account
// with the same name there got its policy at another time. A state restored from an older copy
// creates the same ids again, so a forgotten charge is not repeated.
func topUpID(account []byte, since int64, n uint64) (id [topUpIDBytes]byte) {
	b := append(make([]byte, 0, 96), "ballast top-up"...)
	b = le.AppendUint64(le.AppendUint64(b, uint64(since)), n)
	sum := sha256.Sum256(append(b, account...))
	copy(id[:], sum[:])
	id[6], id[8] = id[6]&0x0f|0x80, id[8]&0x3f|0x80 // marks a UUID of version 8
	return id
}
