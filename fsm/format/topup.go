package format

import (
	"bytes"
	"cmp"
	"time"

	"github.com/ballastdb/ballast/internal/limits"
)

// Limits for top-ups.
const (
	// MinBackOff and MaxBackOff limit the time after a decline in which no top-up is created, in
	// nanoseconds.
	MinBackOff = limits.MinBackOff
	MaxBackOff = limits.MaxBackOff
	// MinKeyLifetime and MaxKeyLifetime limit how long the payment processor certainly remembers an
	// idempotency key, in nanoseconds.
	MinKeyLifetime = limits.MinKeyLifetime
	MaxKeyLifetime = limits.MaxKeyLifetime
	// MinLease and MaxLease limit the duration of a lease, in nanoseconds.
	MinLease = limits.MinLease
	MaxLease = limits.MaxLease
	// MaxPaymentLen is the longest payment reference, in bytes.
	MaxPaymentLen = limits.Payment
	// MaxReasonLen is the longest reason for a decline, in bytes.
	MaxReasonLen = limits.DeclineReason
)

// Places of a policy's caps in Operation.Caps. The first counts the top-ups created. The second
// sums up what was charged, or may have been. They may have the same window.
const (
	CapCount = 0
	CapSum   = 1
)

// TopUpOutcome is the outcome of a charge. The numbers are those of ballast.v1.TopUpOutcome and
// never change.
type TopUpOutcome uint8

// Outcomes of a charge.
const (
	OutcomeSucceeded TopUpOutcome = 1
	OutcomeDeclined  TopUpOutcome = 2 // nothing was charged, nor ever will be with this id
	OutcomeUnknown   TopUpOutcome = 3
)

// TopUpFields has the fields that only top-up operations use.
type TopUpFields struct {
	// Off removes the account's policy. Then none of the next six fields is set (KindSetTopUp).
	Off bool
	// Threshold is in minor units and at least 1. A top-up is created when less than this is
	// available. Its amount is either Operation.Amount, or what is missing to Target. Exactly one
	// of these two is set.
	Threshold, Target int64
	// BackOff is how long no top-up is created after a decline. KeyLifetime is how long after its
	// creation a top-up may be charged. Both are in nanoseconds.
	BackOff, KeyLifetime int64
	// RoundTo is the unit of which every charge is a multiple, in minor units. 0: the currency's
	// usual unit. It needs cluster version 2. See roundToUnit.
	RoundTo int64
	// Payment is the payment processor's reference for the customer's card, up to MaxPaymentLen
	// bytes.
	Payment []byte

	// ID of the top-up (KindLeaseTopUp, KindSettleTopUp).
	ID []byte
	// Outcome is set for KindSettleTopUp. Lease is the number of the lease under which the outcome
	// became known. 0: an operator reports it.
	Outcome TopUpOutcome
	Lease   uint32
}

// hasTerms reports whether any term of a policy is set.
func (f *TopUpFields) hasTerms() bool {
	return f.Threshold|f.Target|f.BackOff|f.KeyLifetime|f.RoundTo != 0 || len(f.Payment) > 0
}

var noTopUp TopUpFields

// GetTopUp returns the operation's top-up fields. It never returns nil.
func (op *Operation) GetTopUp() *TopUpFields {
	if op.TopUp == nil {
		return &noTopUp
	}
	return op.TopUp
}

var (
	errTopUp  = &FieldError{"top_up", "want 1 to 64 bytes of UTF-8 without control characters: a top-up's id"}
	errHolder = &FieldError{"reference", "identifies the lease holder: want at most 64 bytes of UTF-8 without control characters"}
	errSource = &FieldError{
		"source_account", "want at most 64 bytes of UTF-8 without control characters, not beginning with '@', and not the account itself",
	}
	errThreshold = &FieldError{"threshold", "want 1 to 2^63-1 minor units"}
	errTarget    = &FieldError{"target", "want either an amount of at least 1 minor unit, or a target of at least the threshold"}
	errBackOff   = &FieldError{"back_off", "want 1 second to 400 days"}
	errLifetime  = &FieldError{"key_lifetime", "want 1 minute to 400 days"}
	errUnit      = &FieldError{
		"round_to", "want 0 for the currency's usual unit, or a unit that divides the amount; with a target, " +
			"at most the target and the limit of sum_cap",
	}
	errPayment      = &FieldError{"payment_reference", "want at most 64 bytes of UTF-8 without control characters"}
	errCount        = &FieldError{"count_cap", "want a window of 1 second to 400 days and a count of at least 1"}
	errSum          = &FieldError{"sum_cap", "want a window of 1 second to 400 days and a limit that is positive and at least the amount"}
	errWholeSeconds = &FieldError{"expires_in", "want whole seconds, up to 100 years"}
	errPricedTerms  = &FieldError{"price", "want a fixed amount, and neither a target nor a source_account"}
	errOutcome      = &FieldError{"outcome", "want succeeded, declined or unknown"}
	errLease        = &FieldError{"timeout", "want 1 second to 1 hour"}
	errFinal        = &FieldError{"final", "want it only with the outcome declined"}
	errReason       = &FieldError{"reason", "want at most 64 bytes of UTF-8 without control characters, and only with the outcome declined"}
)

func validateTopUpPolicy(op *Operation) *FieldError {
	f := op.GetTopUp()
	count, sum := op.Caps[CapCount], op.Caps[CapSum]
	switch {
	case !isAccount(op.Credit):
		return errAccount
	case f.Off && (op.SetsPolicy() || op.GetTerms().EndsObstacle()):
		return errForeign
	case len(f.ID) > 0, f.Outcome != 0, f.Lease != 0:
		return errForeign
	case f.Off, op.GetTerms().EndsObstacle() && !op.SetsPolicy():
		return nil
	case len(op.Debit) > 0 && (!isAccount(op.Debit) || bytes.Equal(op.Debit, op.Credit)):
		return errSource
	case f.Threshold < 0, f.Threshold == 0 && !op.Keeps(TermThreshold):
		return errThreshold
	case op.Amount < 0, (op.Amount == 0) == (f.Target == 0) && !op.Keeps(TermAmount), f.Target != 0 && f.Target < max(1, f.Threshold):
		return errTarget
	case f.BackOff < MinBackOff || f.BackOff > MaxBackOff:
		return errBackOff
	case f.KeyLifetime < MinKeyLifetime || f.KeyLifetime > MaxKeyLifetime:
		return errLifetime
	case len(f.Payment) > MaxPaymentLen || !isText(f.Payment):
		return errPayment
	case count != Cap{} && (count.Window == 0 || !isWindow(count.Window) || count.Limit < 1):
		return errCount
	case sum != Cap{} && (sum.Window == 0 || !isWindow(sum.Window) || sum.Limit < max(1, op.Amount)):
		return errSum
	case !roundsWell(op, f.RoundTo):
		return errUnit
	case op.GetTerms().Lifetime%int64(time.Second) != 0:
		return errWholeSeconds
	case op.GetTerms().Price > 0 && !op.FitsPrice():
		return errPricedTerms
	}
	return cmp.Or(validatePrice(op.GetTerms()), validateEnd(op.GetTerms()))
}

// FitsPrice reports whether a policy's terms allow a price. A price buys a fixed amount, and the
// ledger itself sells it.
func (op *Operation) FitsPrice() bool { return op.GetTopUp().Target == 0 && len(op.Debit) == 0 }

// roundsWell reports whether the policy's charges can be multiples of the unit. A fixed amount must
// already be one. With a target, it must be possible to round up the missing amount within the cap
// on the sum.
func roundsWell(op *Operation, unit int64) bool {
	switch sum := op.Caps[CapSum]; {
	case unit == 0:
		return true
	case unit < 0:
		return false
	case op.Amount != 0, op.Keeps(TermAmount):
		return op.Amount%unit == 0
	default:
		return unit <= op.GetTopUp().Target && (sum.Window == 0 || unit <= sum.Limit)
	}
}

// validateTopUp checks operations on an existing top-up.
func validateTopUp(op *Operation) *FieldError {
	f, t, lease := op.GetTopUp(), op.GetTerms(), op.Kind == KindLeaseTopUp
	switch {
	case len(f.ID) == 0 || len(f.ID) > MaxHolderLen || !isText(f.ID):
		return errTopUp
	case lease && len(op.Reference) > MaxHolderLen:
		return errHolder
	case lease && (op.Timeout < MinLease || op.Timeout > MaxLease):
		return errLease
	case !lease && (f.Outcome < OutcomeSucceeded || f.Outcome > OutcomeUnknown):
		return errOutcome
	case t.Final && f.Outcome != OutcomeDeclined:
		return errFinal
	case t.Reason != "" && (f.Outcome != OutcomeDeclined || len(t.Reason) > MaxReasonLen || !isText([]byte(t.Reason))):
		return errReason
	case lease && (f.Outcome != 0 || f.Lease != 0), f.Off, f.hasTerms(), t.Price != 0:
		return errForeign
	}
	return nil
}

// appendPayload encodes the fields for the operation's appendPayload.
func (f *TopUpFields) appendPayload(dst []byte) []byte {
	flags := bit(f.Off) | bit(f.RoundTo != 0)<<1
	dst = append(dst, flags, byte(f.Outcome), byte(len(f.Payment)), byte(len(f.ID)))
	dst = le.AppendUint32(dst, f.Lease)
	for _, n := range [...]int64{f.Threshold, f.Target, f.BackOff, f.KeyLifetime} {
		dst = le.AppendUint64(dst, uint64(n))
	}
	dst = append(append(dst, f.Payment...), f.ID...)
	if f.RoundTo != 0 {
		dst = le.AppendUint64(dst, uint64(f.RoundTo))
	}
	return dst
}

// SetsPolicy reports whether the operation has any term of a policy.
func (op *Operation) SetsPolicy() bool {
	return op.GetTopUp().hasTerms() || op.fields()&policyFields != 0
}
