package client

import (
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The options of this file fit only some kinds of operations. With any other kind, Submit fails
// with ErrInvalid.

// WithOverrun books work that was already delivered. It is for a debit or a capture. The amount may
// exceed the hold and the caps, and take the available balance down to a stated debt limit.
func WithOverrun() OpOption { return withField("WithOverrun", "overrun", true) }

// WithHold names the hold of the job that a charge is for. The charge's id is then derived from the
// hold's, in place of any other. An empty id is ErrInvalid.
func WithHold(id string) OpOption {
	return func(op *ballastv1.Operation) {
		switch charge := op.GetCharge(); {
		case charge == nil:
			rejectOption(op, "WithHold")
		case id == "":
			reject(op, "charge.hold", "empty, expected the id of the job's hold")
		default:
			charge.Hold = id
		}
	}
}

// AsOpeningBalance makes a credit, a debit or a new grant book a balance from another system, or
// correct one. It is neither a sale nor usage, no cap counts it, and reports show it apart. It
// needs the role writer. For an allowance, use AsOpeningPlan.
func AsOpeningBalance() OpOption { return withField("AsOpeningBalance", "opening_balance", true) }

// AsAlreadyBooked makes a credit a past payment: another system has booked it, so nothing moves. A
// later credit with its id, account and amount is a repeat, and a reversal or a chargeback treats
// it as a credit. It cannot be in a group.
func AsAlreadyBooked() OpOption { return withField("AsAlreadyBooked", "already_booked", true) }

// WithAlreadyUsed starts each cap that the operation names afresh with this count, in minor units.
func WithAlreadyUsed(units int64) OpOption {
	return func(op *ballastv1.Operation) {
		caps := op.GetSetVelocity()
		if len(caps.GetCaps())+len(caps.GetCalendarCaps()) == 0 {
			rejectOption(op, "WithAlreadyUsed")
		}
		for _, c := range caps.GetCaps() {
			c.AlreadyUsed = new(units)
		}
		for _, c := range caps.GetCalendarCaps() {
			c.AlreadyUsed = new(units)
		}
	}
}

// WithSpendGrants lets grants pay for money that goes to another account. It is for a transfer, an
// up-to transfer or a capture.
func WithSpendGrants() OpOption { return withField("WithSpendGrants", "spend_grants", true) }

// WithInParts lets a reversal refund an entry that was partly refunded before, as long as all
// refunds together stay within its amount.
func WithInParts() OpOption { return withField("WithInParts", "in_parts", true) }

// WithIgnoreHolds compares a threshold with the available balance plus what is held. It is for a
// low-balance threshold or a top-up policy.
func WithIgnoreHolds() OpOption { return withField("WithIgnoreHolds", "ignore_holds", true) }

// WithResume makes SetTopUpPolicy also do what ResumeTopUpPolicy does.
func WithResume() OpOption { return withField("WithResume", "resume", true) }

// WithRetryCard makes SetTopUpPolicy or ResumeTopUpPolicy also do what RetryTopUpCard does.
func WithRetryCard() OpOption { return withField("WithRetryCard", "retry_card", true) }

// WithCollectDebt makes SetTopUpPolicy or ResumeTopUpPolicy also do what CollectDebt does.
func WithCollectDebt() OpOption { return withField("WithCollectDebt", "collect_debt", true) }

// WithDebtLimit states how far a charge or an overrun may take the available balance below 0, in
// minor units. A charge leaves the cost beyond it uncharged. It is for CreateAccount and SetLimits,
// and from cluster version 13 on for CreateLedger and SetLedgerLimits.
func WithDebtLimit(limit int64) OpOption { return withField("WithDebtLimit", "debt_limit", limit) }

// WithNoDebtLimit removes a stated debt limit. It is for SetLimits and SetLedgerLimits, and needs
// cluster version 13.
func WithNoDebtLimit() OpOption { return withField("WithNoDebtLimit", "no_debt_limit", true) }

// WithGrantLifetime makes each top-up of a policy buy a grant that lasts this long: whole seconds,
// up to 100 years.
func WithGrantLifetime(d time.Duration) OpOption {
	return withField("WithGrantLifetime", "expires_in", int64(d))
}

// withField sets a field of the operation's kind. If the kind has no such field, it rejects the
// operation, which must not take effect without what the caller asked for.
func withField(option string, name protoreflect.Name, value any) OpOption {
	return func(op *ballastv1.Operation) {
		m := op.ProtoReflect()
		kind := kindOf(op)
		if kind == nil || kind.Message().Fields().ByName(name) == nil {
			rejectOption(op, option)
			return
		}
		m.Mutable(kind).Message().Set(kind.Message().Fields().ByName(name), protoreflect.ValueOf(value))
	}
}
