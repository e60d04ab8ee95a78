package topup

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Processor charges cards. It wraps the client of a payment service provider. Both methods must
// return when ctx ends, and must be safe for concurrent use.
type Processor interface {
	// Charge charges c.Amount with c.ID as the idempotency key. Within the key's lifetime, repeated
	// calls with the same ID charge once and return the same answer.
	//
	// Return Declined only if nothing was charged and nothing can be charged under this ID later,
	// not even by a request that is still in flight. An error counts as Unknown; see ErrStored.
	Charge(ctx context.Context, c Charge) (Outcome, error)
	// Lookup returns the outcome of the charge for c.ID, and never charges. It returns Unknown
	// while the charge is being processed. If the charge failed, it returns Declined with a
	// Reference. If the processor has no charge for c.ID, it returns Declined without one.
	//
	// Lookup must find a charge as soon as it is made. If it uses a search index that lags, a
	// customer who has paid is not credited.
	Lookup(ctx context.Context, c Charge) (Outcome, error)
}

// ErrStored means that the processor replayed an error that it has stored for this ID, so every
// retry would fail the same way. Charge returns it in that case, and may wrap it. Stripe marks such
// answers with the header Idempotent-Replayed.
//
// The outcome of such a charge is open: after a status 500, Stripe may still complete it. So the
// top-up stays open until Lookup finds the charge or the key's lifetime ends. For an error that
// rules out a charge, such as a declined card or an invalid request, return Declined instead.
var ErrStored = errors.New("the processor repeats a stored error")

// Charge describes a charge to make.
type Charge struct {
	// ID is the top-up's id, a UUID. Use it as the idempotency key.
	ID string
	// Account is the account to top up, and Ledger is its ledger.
	Account, Ledger string
	// Amount is what the card is charged, in minor units with Scale decimal places. If the top-up
	// has a price, it is that price.
	Amount int64
	Scale  uint32
	// Payment is the processor's reference to the customer's card.
	Payment string
	// Currency is that of Amount, such as USD. Unless a price names another, it is the asset that
	// the ledger counts, which is empty if the Store has no Ledgers method.
	Currency string
	// Credit is what a price buys, in minor units of the ledger, which has CreditScale decimal
	// places. Both are 0 if the top-up has no price.
	Credit      int64
	CreditScale uint32
}

// ChargeFor returns the charge for a top-up. asset is what its ledger counts.
func ChargeFor(t *ballastv1.TopUpRecord, asset string) Charge {
	c := Charge{
		ID: t.GetId(), Account: t.GetAccount(), Ledger: t.GetLedger(), Amount: t.GetAmount(), Scale: t.GetScale(),
		Payment: t.GetPaymentReference(), Currency: asset,
	}
	if t.GetPrice() == 0 {
		return c
	}
	c.Amount, c.Credit, c.CreditScale = t.GetPrice(), t.GetAmount(), t.GetScale()
	if t.GetCurrency() != "" {
		c.Currency = t.GetCurrency()
		c.Scale, _ = client.CurrencyScale(c.Currency) // the cluster accepts only known currencies
	}
	return c
}

// Repeated reports whether this charge may have been requested before. Call it from
// Processor.Charge, with that call's context. It is not a field of Charge, so that all requests for
// one charge are equal and a processor can compare them.
func Repeated(ctx context.Context) bool { return ctx.Value(repeatedKey{}) != nil }

type repeatedKey struct{}

// Status is the result of a charge.
type Status uint8

// Values of Status.
const (
	Unknown   Status = iota // the result is not known yet
	Succeeded               // the customer was charged
	Declined                // nothing was charged
)

// Outcome is a processor's answer.
type Outcome struct {
	Status Status
	// Reference is the processor's own id for the charge. It is stored in the entry if it is at
	// most 64 bytes of UTF-8 without control characters. Otherwise it is left out.
	Reference string
	// Final says that a declined card must not be tried again, for example because it was stolen.
	// The account then gets no top-up until its card changes, or staff let it be tried again.
	Final bool
	// Reason says why a card was declined, such as "stolen_card". The same limits apply as to
	// Reference.
	Reason string
}

// settlementOutcomes has the outcome on the wire for each status.
var settlementOutcomes = map[Status]ballastv1.TopUpOutcome{
	Succeeded: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED,
	Declined:  ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED,
	Unknown:   ballastv1.TopUpOutcome_TOP_UP_OUTCOME_UNKNOWN,
}

// Settlement returns what to report to the cluster under a lease. It leaves out what the cluster
// would refuse, because recording the outcome matters more.
func (o Outcome) Settlement(lease uint32) client.Settlement {
	s := client.Settlement{Outcome: settlementOutcomes[o.Status], Lease: lease, Final: o.Final && o.Status == Declined}
	if o.Status == Declined && mayKeep(o.Reason) {
		s.Reason = o.Reason
	}
	return s
}

// noCharge reports whether this answer of Lookup says that the processor has no charge.
func (o Outcome) noCharge() bool { return o.Status == Declined && o.Reference == "" && !o.Final }
