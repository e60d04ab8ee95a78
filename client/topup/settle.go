package topup

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ErrSettledOtherwise says that a top-up ended another way than the processor tells now: a person
// must compare both.
var ErrSettledOtherwise = errors.New("the top-up was settled otherwise")

// Settle takes in what a processor's webhook says of a charge. id is the top-up's, which the
// processor got as the idempotency key; put it into the charge's metadata, too, if its webhooks do
// not name the key. It is safe in any order with a Worker: before it, after it, twice or never.
// Repeat the call, or have the processor repeat the webhook, until it returns nil.
func Settle(ctx context.Context, c *client.Client, id string, outcome Outcome) error {
	s := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
	state := ballastv1.TopUpState_TOP_UP_STATE_SUCCEEDED
	switch outcome.Status {
	case Succeeded:
	case Declined:
		s.Outcome, state = ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED, ballastv1.TopUpState_TOP_UP_STATE_DECLINED
	default:
		return nil // it is being processed: there will be another webhook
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
		return nil // declined, and a worker that has it will find that out itself
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED:
		t, err := c.GetTopUp(ctx, id)
		if err != nil {
			return err
		}
		if t.GetState() != state {
			return fmt.Errorf("%w: the processor says %s, the store %s; top-up %s of account %q", ErrSettledOtherwise, s.Outcome, t.GetState(), id, t.GetAccount())
		}
		return nil
	}
	return err
}
