package client

import (
	"context"
	"runtime"
	"sync/atomic"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// OpenHold is money that is set aside while work runs. The client extends it until Charge or Close.
type OpenHold struct {
	kept  *keptHold
	ended atomic.Bool
}

// OpenHold sets aside the estimated cost of work, in minor units. If it returns an error, such as
// ErrInsufficientFunds, do not start the work. Otherwise defer Close, and call Charge when the work
// is delivered. The charge gets the reference, the code and the event time of the options.
//
// After a timeout the hold may exist. Retry with the id in the *UnknownOutcomeError, or let the
// hold expire. If you cancel ctx instead, and gave no ID, the client voids the hold in the
// background, and the error has a new id.
//
// With the ID of a hold that has ended, the error is ErrHoldCaptured, ErrHoldVoided or
// ErrHoldExpired, and with that of work that was billed later it is ErrConflict. So a repeated job
// never runs unpaid. To try failed work again, use a new id. Work whose hold has expired may have
// been delivered and charged: Find shows that.
//
// For work that ends in another process, use Hold, and then Client.Charge with WithHold.
func (c *Client) OpenHold(ctx context.Context, account string, estimate int64, options ...OpOption) (*OpenHold, error) {
	kept, err := c.openHold(ctx, newKeptHold(account, estimate, options))
	if err != nil {
		return nil, err
	}
	h := &OpenHold{kept: kept}
	runtime.AddCleanup(h, func(kept *keptHold) { kept.release() }, kept) // a forgotten hold expires
	return h, nil
}

func newKeptHold(account string, amount int64, options []OpOption) *ballastv1.Operation {
	op := mendReference(NewHold(account, amount, HoldTerms{Timeout: keptTimeout}, options...))
	if op.GetHold().GetInParts() {
		reject(op, "hold.in_parts", "true, but this hold is charged only once: for several captures, use Hold and Capture")
	}
	return op
}

// WithHoldTimeout sets how long the hold of OpenHold or OpenMeter lasts if its process dies, up to
// 400 days. A meter also charges and releases its hold after this time without a cost. Default: a
// minute.
func WithHoldTimeout(d time.Duration) OpOption {
	return withField("WithHoldTimeout", "timeout", int64(d))
}

// ID returns the hold's id.
func (h *OpenHold) ID() string { return h.kept.record.ID }

// Charge books what the work has cost, in minor units, and releases the rest. A cost of 0 charges
// nothing. A cost above the estimate, or after the hold has expired, is booked as an overrun.
//
// It waits for the client's timeout, even if ctx has ended. A refusal is not an error, and neither
// is a charge that waits in the client's directory: the Charge reports both. Without a directory, a
// charge that has no answer returns a *PendingChargeError, and Close leaves the hold to that
// charge. The error is ErrInvalid if the cost is below 0, or after Charge or Close.
func (h *OpenHold) Charge(ctx context.Context, cost int64) (Charge, error) {
	if err := checkCost(cost); err != nil {
		return Charge{}, err
	}
	if h.ended.Swap(true) {
		return Charge{}, invalidf("hold", "%q was charged or closed before: for another cost, use Client.Charge", h.ID())
	}
	defer runtime.KeepAlive(h)
	return withError(h.kept.end(ctx, cost))
}

// Close releases the money, unless Charge was called. If the cluster does not answer, the hold
// expires by itself.
func (h *OpenHold) Close() {
	if !h.ended.Swap(true) {
		h.kept.void(h.kept.ctx)
	}
}
