package client

import (
	"context"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file keeps the time in an id from making a charge impossible. A job's id may be much older
// than its charge, and another id could charge the job twice.

// renewable returns the places of the charges that may get the present time. Call it before the
// operations are prepared. A first attempt keeps its time, because it may be a late copy of a call
// whose refusal is forgotten.
func renewable(ops []*ballastv1.Operation) (places []int) {
	for i, op := range ops {
		if op.GetCharge() == nil || op.GetIssuedAt() != 0 || opinfo.IsFirstAttempt(op) {
			continue
		}
		inGroup := op.GetLinked() || i > 0 && ops[i-1].GetLinked()
		if _, hasTime := IssuedAt(op.GetId()); hasTime && !inGroup && op.GetCharge().GetHold() == "" {
			places = append(places, i)
		}
	}
	return places
}

// renewTimes gives the present time to the renewable charges that were refused as TOO_OLD, unless
// an earlier attempt may be in history that has expired. It returns their places.
func (c *Client) renewTimes(ctx context.Context, ops []*ballastv1.Operation, results []*ballastv1.Result, places []int) (
	renewed []int, err error,
) {
	var unknown *ballastv1.GetOperationResponse
	for _, i := range places {
		if results[i].GetCode() != ballastv1.ResultCode_RESULT_CODE_TOO_OLD {
			continue
		}
		if unknown == nil { // only the answer for an unknown id says where the history begins
			if unknown, err = c.Operation(ctx, c.NewID()); err != nil {
				return nil, err
			}
		}
		if !opinfo.MayBeInExpiredHistory(unknown, ops[i].GetIssuedAt()) {
			ops[i].IssuedAt = c.Now().UnixNano()
			renewed = append(renewed, i)
		}
	}
	return renewed, nil
}

// resubmitTooOld submits the charges that renewTimes accepts, and replaces their results.
func (c *Client) resubmitTooOld(ctx context.Context, ops []*ballastv1.Operation, results []*ballastv1.Result, places []int) error {
	places, err := c.renewTimes(ctx, ops, results, places)
	if len(places) == 0 {
		return err
	}
	var again []*ballastv1.Operation
	for _, place := range places {
		again = append(again, ops[place])
	}
	renewed, err := c.Submit(ctx, again...)
	for i, result := range renewed {
		results[places[i]] = result
	}
	return err
}

// passEarlyAttempts returns the answer that a charge with retry_refused has after its attempts that
// were too early. The cluster repeats their refusals even if a later attempt has another answer.
func (c *Client) passEarlyAttempts(ctx context.Context, op *ballastv1.Operation, result *ballastv1.Result) (*ballastv1.Result, error) {
	const maxSteps = 100 // a caller may have skipped billions of attempts
	if !op.GetRetryRefused() || op.GetCharge() == nil {
		return result, nil
	}
	for range maxSteps {
		wasEarly := result.GetCode() == ballastv1.ResultCode_RESULT_CODE_TOO_EARLY && result.GetReplayed()
		if !wasEarly && result.GetCode() != ballastv1.ResultCode_RESULT_CODE_SUPERSEDED {
			break
		}
		op.Attempt = result.GetAttempt() + 1
		results, err := c.submitOnce(ctx, []*ballastv1.Operation{op})
		if err != nil {
			return nil, err
		}
		result = results[0]
	}
	return result, nil
}
