package client

import (
	"context"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// settleTimeout is how long ChargeUsage tries to charge for finished work, even if the caller has
// gone.
const settleTimeout = time.Minute

// ChargeUsage charges an account for work whose cost is known only afterwards. It sets aside the
// maximum cost (most, in minor units), runs the work, and debits the cost that the work returns,
// from 0 to most. The rest is available again.
//
// If less than most is available, the work does not run, and the error is ErrInsufficientFunds. If
// the work returns an error, nothing is charged, and ChargeUsage returns that error. Finished work
// is charged even if ctx has ended meanwhile. If no member answers, ChargeUsage keeps trying for a
// minute. It sends nothing after it has returned, and never bills later.
//
// With WithOverrun, most is only an estimate: a higher cost is booked down to the account's debt
// limit. Beyond that limit the error is ErrInsufficientFunds, and nothing is charged.
//
// Both entries get the options' reference, code and event time. With the id of a call that has
// ended, the work does not run: see OpenHold.
//
// Deprecated: Work that costs more than is allowed is not charged at all. Use [Client.OpenHold].
func (c *Client) ChargeUsage(
	ctx context.Context, account string, most int64, work func() (cost int64, err error), options ...OpOption,
) (err error) {
	op := NewHold(account, most, HoldTerms{}, options...)
	debit := NewDebit(account, most, options...)
	overrun := debit.GetDebit().GetOverrun()
	if overrun { // the option is for the capture, and does not fit the hold
		op = debit
		op.Kind = NewHold(account, most, HoldTerms{}).Kind
		if err := c.checkClusterVersion(ctx, []*ballastv1.Operation{NewCaptureAll("", WithOverrun())}); err != nil {
			return err // before the work runs
		}
	}
	if err := c.createHold(ctx, op); err != nil {
		return err
	}
	kept := c.keep(ctx, op, 0)
	var delivered int64
	defer func() { err = first(err, kept.endWhole(delivered)) }() // also if the work panics
	cost, err := work()
	switch {
	case err != nil:
		return err
	case cost < 0 || cost > most && !overrun:
		return invalidf("cost", "%d, expected 0 to %d: nothing was charged", cost, most)
	}
	delivered = cost
	return nil
}

// endWhole charges all of a cost or nothing. It does not use the queue, because after an error the
// caller may charge in another way.
func (h *keptHold) endWhole(cost int64) error {
	h.release()
	if cost == 0 {
		_, err := h.client.VoidHold(h.ctx, h.record.ID, h.record.details)
		return err
	}
	ctx, cancel := context.WithTimeout(h.ctx, settleTimeout)
	defer cancel()
	record := h.record
	record.Amount, record.Whole = cost, true
	return h.client.settleInSteps(ctx, record).Err
}
