package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// DefaultMaxPending is how many charges may wait to be sent before new work is turned away.
const DefaultMaxPending = 10_000

// ErrQueueFull: too many charges wait to be sent, so no new work starts. See WithMaxPending. It
// comes with ErrNotDone and ErrUnavailable.
var ErrQueueFull = errors.New("too many charges are pending")

// Charge says what became of the cost of delivered work. If Err is nil, all of it is booked.
type Charge struct {
	// ID is the id of the hold, or that of Client.Charge.
	ID        string
	Account   string
	Reference string
	// Hold is the id of the work's hold, or empty.
	Hold string
	// Code, CodeName and EventTime are those of the charge's options, or zero.
	Code      uint32
	CodeName  string
	EventTime time.Time
	// Amount is the cost, in minor units.
	Amount int64
	// Pending is true if the cluster has not answered. The client sends the charge again by itself.
	Pending bool
	// Request is set with Pending. It has the whole charge as text, for Client.RepeatCharge.
	Request string
	// Uncharged is the part of Amount that the cluster did not book, usually because of the debt
	// limit. If Pending is true too, the charge is on no disk: see PendingChargeError.
	Uncharged int64
	// Err says why the charge is pending, or why something is uncharged. For a cost beyond the debt
	// limit it matches ErrInsufficientFunds.
	Err error
	// RefundOf is set if this is a refund from Client.QueueRefund, and is the id of its charge.
	// Account and Uncharged are then empty, and Err says whether the refund has failed.
	RefundOf string
	// Effect names the money that goes back to the customer, if credit has returned to a plan that
	// was downgraded or cancelled. It is that of the operation's result, and usually nil.
	Effect *ballastv1.Effect
}

// Charge books the cost of delivered work, in minor units. It passes caps, and books the whole
// cost, unless a debt limit is stated. The options may set the id, the reference, the code and the
// event time.
//
// With WithHold it ends a hold that any process has made, and needs no id: a hold's work is charged
// once. If the hold has expired or was voided, the account is debited. If the charge is refused,
// the hold stays open. A cost of 0 only voids the hold, and is not kept: without an answer, the
// Charge has an Err, and the hold expires.
//
// It waits for the client's timeout, even if ctx has ended. A refusal is not an error, and neither
// is a charge that waits in the client's directory: the Charge reports both. Without a directory, a
// charge that has no answer returns a *PendingChargeError. After the errors ErrInvalid,
// ErrQueueFull and ErrClosed, the cost is not kept.
func (c *Client) Charge(ctx context.Context, account string, cost int64, options ...OpOption) (Charge, error) {
	op := mendReference(chargeOptions(account, options))
	if err := first(checkCost(cost), c.prepareOne(op)); err != nil {
		return Charge{}, err
	}
	if op.GetIfVersion() != 0 || op.GetAttempt() != 0 || op.GetRetryRefused() {
		return Charge{}, invalidf("options", "Charge takes no version check and no attempt: use Submit with NewCharge")
	}
	record := newRecord(op, account, holdNone)
	record.Amount = cost
	if hold := op.GetCharge().GetHold(); hold != "" {
		record.ID = hold
		record.Hold, record.Foreign = holdMaybe, true
	}
	if cost == 0 {
		return c.chargeNothing(ctx, record), nil
	}
	if err := c.charges.checkOpen(); err != nil {
		return Charge{}, err
	}
	return withError(c.charges.firstTry(c.charges.add(ctx, record)))
}

// RepeatCharge sends the Request of a pending charge, from any Go program. The job is booked once,
// however often you repeat it. The result and the errors are those of Client.Charge.
//
// It books in this client's cluster, even if the charge was made for another. So it also hands a
// charge over after a split, or a restore under a new id: pass the content of the charge's file.
func (c *Client) RepeatCharge(ctx context.Context, request string) (Charge, error) {
	if request == "" {
		return Charge{}, invalidf("request", "only a pending loss has a Request to repeat. "+
			"If the charge was refused and the job is still unpaid, remove the cause, "+
			"and submit NewCharge with the loss's hold or id and WithRetryRefused. See docs/reference/charges.md#refused-charges")
	}
	file, err := parseCharge([]byte(request))
	if err != nil {
		return Charge{}, invalidf("request", "expected the Request of a pending Charge: %v", err)
	}
	if err := c.charges.checkOpen(); err != nil {
		return Charge{}, err
	}
	return withError(c.charges.firstTry(c.charges.add(ctx, file.chargeRecord)))
}

// chargeOptions returns an operation with the options of Client.Charge. Those of a debit, such as
// WithOverrun, are allowed too.
func chargeOptions(account string, options []OpOption) *ballastv1.Operation {
	op := NewCharge(account, 1, options...)
	if rejection(op) != nil {
		if debit := NewDebit(account, 1, options...); rejection(debit) == nil {
			return debit
		}
	}
	return op
}

// mendReference replaces what is not UTF-8 in a reference, such as half of a character that was
// cut, because free text must not cost a charge. If the replacement does not fit, it is left out.
func mendReference(op *ballastv1.Operation) *ballastv1.Operation {
	mended := strings.ToValidUTF8(op.GetReference(), string(utf8.RuneError))
	if len(mended) > limits.Reference {
		mended = strings.ToValidUTF8(op.GetReference(), "")
	}
	op.Reference = mended
	return op
}

// chargeNothing voids the hold of work that cost 0, unless another try's charge is pending.
func (c *Client) chargeNothing(ctx context.Context, record chargeRecord) Charge {
	if record.Hold == holdNone || c.charges.hasUnconfirmed(record.ID) || c.charges.find(record.ID) != nil {
		return record.charge()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.charges.waitFor(c.config.timeout))
	defer cancel()
	charge := c.settle(ctx, record)
	charge.Pending, charge.Request = false, ""
	return charge
}

func checkCost(cost int64) error {
	if cost < 0 {
		return invalidf("cost", "%d, expected at least 0", cost)
	}
	return nil
}

// ChargeStats has the numbers of a client's charges, for your metrics.
type ChargeStats struct {
	// Pending is how many charges wait for the cluster's answer.
	Pending int
	// Oldest is for how long the oldest of them has waited.
	Oldest time.Duration
	// Uncharged counts the charges of which something was not booked, since New.
	Uncharged uint64
}

// ChargeStats returns the present numbers. It does not call the cluster.
func (c *Client) ChargeStats() ChargeStats { return c.charges.stats() }

// chargeConfig is the part of a client's configuration that is about charges.
type chargeConfig struct {
	dir         string
	maxPending  int
	onUncharged func(Charge)
	billLater   func(account string) int64 // nil: new work is refused in an outage
}

// check refuses settings with which pending charges would not last.
func (c chargeConfig) check() error {
	switch {
	case c.dir == "" && c.billLater != nil:
		return fmt.Errorf("%w: WithBillLater needs a directory for charges: add WithChargesDir, or set BALLAST_CHARGES_DIR", ErrInvalid)
	case c.dir != "" && isFunction() && endsWithInstance(c.dir):
		return fmt.Errorf("%w: the directory for charges %s ends with this instance: put it on a mounted volume, "+
			"or give no directory, and handle PendingChargeError", ErrInvalid, c.dir)
	}
	return nil
}

// WithChargesDir keeps each charge in a file until the cluster has answered, so that it outlives
// the process. Go programs can share the directory. Each sends the charges of its own cluster, and
// leaves the others alone. New creates the directory with mode 0700.
// Default: BALLAST_CHARGES_DIR. Without a directory, see PendingChargeError.
func WithChargesDir(dir string) Option {
	return func(c *config) {
		c.charges.dir = dir
		if dir == "" {
			c.err = first(c.err, fmt.Errorf("%w: the directory for charges is empty, expected a path", ErrInvalid))
		}
	}
}

// WithoutChargesDir makes the client ignore BALLAST_CHARGES_DIR. Give it to a tool that must not
// send the charges of a service.
func WithoutChargesDir() Option { return func(c *config) { c.charges.dir = "" } }

// WithMaxPending sets how many charges may be pending before new work fails with ErrQueueFull, at
// least 1. The charges of running work are always kept. Default: DefaultMaxPending.
func WithMaxPending(n int) Option {
	return func(c *config) {
		c.charges.maxPending = n
		if n < 1 {
			c.err = first(c.err, fmt.Errorf("%w: %d pending charges, expected at least 1", ErrInvalid, n))
		}
	}
}

// WithOnUncharged calls fn for each charge of which something could not be booked, and for each
// that has no answer and is on no disk. Such charges are also logged and counted. Several
// goroutines may call fn at once. It must not close the client, or call the meter that made the
// charge.
func WithOnUncharged(fn func(Charge)) Option { return func(c *config) { c.charges.onUncharged = fn } }

// WithBillLater lets holds and meters start work while the cluster does not answer, for up to limit
// minor units for each account, in this client. The work is charged when the cluster is back. It
// needs a directory for charges. Default: in an outage, new work fails with ErrUnavailable.
func WithBillLater(limit int64) Option { return WithBillLaterFunc(func(string) int64 { return limit }) }

// WithBillLaterFunc is WithBillLater with a limit that depends on the account. 0 allows nothing.
func WithBillLaterFunc(limit func(account string) int64) Option {
	return func(c *config) { c.charges.billLater = limit }
}
