package topup

import (
	"context"
	"errors"
)

// Processor is who charges cards: a payment service provider behind its own client. Both calls end
// when ctx does, and may be made by several goroutines.
type Processor interface {
	// Charge charges c.Amount with c.ID as the idempotency key: however often it is asked with the
	// same ID, within the lifetime of its keys, it charges once and gives the same answer. Declined
	// only if nothing was charged, and nothing can be any more under this ID, by a request that is
	// still under way either. An error is as good as Unknown; see ErrStored.
	Charge(ctx context.Context, c Charge) (Outcome, error)
	// Lookup returns what became of the charge for c.ID, and charges nothing. Unknown while the
	// charge is being processed. Declined with a Reference if it failed, and without one if the
	// processor has no charge for c.ID. It must find a charge as soon as that is made: a customer
	// who has paid is not credited if a search index lags behind.
	Lookup(ctx context.Context, c Charge) (Outcome, error)
}

// ErrStored is what Charge returns, wrapped or not, if the processor repeats an error that it keeps
// for this ID: every further try would end the same way. Stripe marks such answers with the header
// Idempotent-Replayed.
var ErrStored = errors.New("the processor repeats a stored error")

// Charge is what to charge.
type Charge struct {
	// ID is the top-up's, a UUID: the idempotency key.
	ID string
	// Account, and the Ledger that it belongs to.
	Account, Ledger string
	// Amount in minor units of Scale decimal places.
	Amount int64
	Scale  uint32
	// Payment is what the processor knows the customer's card by.
	Payment string
	// Currency is the asset that the ledger counts, such as USD; empty if the Store has no Ledgers
	// method.
	Currency string
}

// Repeated reports whether somebody may have asked for this charge before. Call it within Charge,
// with its context. It is no field of the Charge, so that all requests for one charge are equal,
// and a processor can compare them.
func Repeated(ctx context.Context) bool { return ctx.Value(repeatedKey{}) != nil }

type repeatedKey struct{}

// Status is what became of a charge.
type Status uint8

// What became of a charge.
const (
	Unknown   Status = iota // nobody knows, yet
	Succeeded               // it was charged
	Declined                // nothing was charged
)

// Outcome is a processor's answer.
type Outcome struct {
	Status Status
	// Reference is the processor's own id of the charge. It is kept in the entry where it is up to
	// 64 bytes of UTF-8 without control characters, and else left out.
	Reference string
}
