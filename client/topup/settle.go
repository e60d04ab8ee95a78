package topup

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrSettledOtherwise means that a top-up has already ended, and the processor reports a different
// outcome. A person must compare the two records.
var ErrSettledOtherwise = errors.New("the top-up was settled with a different outcome")

// Settle records the outcome of a charge from a processor's webhook. id is the top-up's id, which
// the processor received as the idempotency key. If the webhooks do not include that key, put the
// id into the charge's metadata too.
//
// Settle is safe to use alongside a Worker: you may call it before or after the worker settles,
// twice, or not at all. Retry the call, or let the processor resend the webhook, until it returns
// nil.
func Settle(ctx context.Context, c *client.Client, id string, outcome Outcome) error {
	s := outcome.Settlement(0)
	state := ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED
	switch outcome.Status {
	case Succeeded:
	case Declined:
		state = ballastv1.TopUpState_TOP_UP_STATE_DECLINED
	default:
		return nil // still being processed: another webhook will follow
	}
	var options []client.OpOption
	if mayKeep(outcome.Reference) {
		options = append(options, client.WithReference(outcome.Reference))
	}
	_, err := c.SettleTopUp(ctx, id, s, options...)
	var refused *client.RefusedError
	if !errors.As(err, &refused) {
		return err
	}
	switch refused.Code {
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED:
		return nil // declined: the worker with the lease will find that out
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED:
		t, err := c.GetTopUp(ctx, id)
		if err != nil {
			return err
		}
		neverTried := t.GetState() == ballastv1.TopUpState_TOP_UP_STATE_CANCELLED
		if t.GetState() != state && (!neverTried || outcome.Status == Succeeded) {
			return fmt.Errorf("%w: the processor says %s, but Ballast has %s; top-up %s of account %q",
				ErrSettledOtherwise, s.Outcome, t.GetState(), id, t.GetAccount())
		}
		return nil
	}
	return err
}
