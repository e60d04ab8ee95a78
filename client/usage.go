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
// minute.
//
// With WithOverrun, most is only an estimate: a higher cost is booked down to the account's debt
// limit. Beyond that limit the error is ErrInsufficientFunds, and nothing is charged.
//
// After 15 minutes the hold expires, and the error is ErrHoldExpired. For work that takes longer or
// ends in another process, use Hold and CaptureHold. Both entries get the options' reference, code
// and event time. A second call with the same id charges nothing.
func (c *Client) ChargeUsage(
	ctx context.Context, account string, most int64, work func() (cost int64, err error), options ...OpOption,
) (err error) {
	hold := NewHold(account, most, HoldTerms{}, options...)
	overrun := NewDebit(account, most, options...).GetDebit().GetOverrun()
	if overrun { // the option is for the capture, and has left the hold without a kind
		hold.Kind = NewHold(account, most, HoldTerms{}).Kind
		if err := c.checkClusterVersion(ctx, []*ballastv1.Operation{NewCaptureHold("", Capture{}, WithOverrun())}); err != nil {
			return err // before the work runs
		}
	}
	if _, err := c.do(ctx, hold); err != nil {
		return err
	}
	end, timeout := NewVoidHold(hold.GetId()), c.config.timeout
	defer func() { // also if the work panics
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		end.Reference, end.Code, end.CodeName, end.EventTime = hold.GetReference(), hold.GetCode(), hold.GetCodeName(), hold.GetEventTime()
		if _, failed := c.do(ctx, end); err == nil {
			err = failed
		}
	}()
	cost, err := work()
	switch {
	case err != nil:
		return err
	case cost < 0 || cost > most && !overrun:
		return invalidf("cost", "%d, expected 0 to %d: nothing was charged", cost, most)
	case cost > 0:
		end, timeout = NewCaptureHold(hold.GetId(), Capture{Amount: cost}), settleTimeout
		end.GetCaptureHold().Overrun = overrun
	}
	return nil
}
