package client

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// WithRetryRefused makes a new attempt if the same operation was refused before. If it took effect,
// it returns the first answer again. Submit writes the attempt number into the operation, so
// submitting it again is a retry, not another attempt. Set on one operation of a group, it applies
// to the whole group.
//
// A charge whose id is too old gets the present time, unless the charge is in a group, has an
// issued_at, or is older than the history that is kept. Submit sets issued_at, so make a new
// operation for that attempt.
func WithRetryRefused() OpOption { return func(op *ballastv1.Operation) { op.RetryRefused = true } }

// retryRefused makes the next attempts of operations that ask for one and were refused before. The
// requests name the attempt, so a duplicate of a request does not cause another one.
func (c *Client) retryRefused(ctx context.Context, ops []*ballastv1.Operation, results []*ballastv1.Result) ([]*ballastv1.Result, error) {
	var again []*ballastv1.Operation
	var places []int
	for from := 0; from < len(ops); {
		to := from + 1
		for to < len(ops) && ops[to-1].GetLinked() {
			to++
		}
		if to == from+1 {
			var err error
			if results[from], err = c.passEarlyAttempts(ctx, ops[from], results[from]); err != nil {
				return nil, partlyAnswered(ops, err)
			}
		}
		if to == from+1 && ops[from].GetRetryRefused() && results[from].GetCode() == ballastv1.ResultCode_RESULT_CODE_SUPERSEDED {
			// An earlier call had the same issued_at, as on a test clock. The answer lacks its
			// attempt.
			known, err := c.Operation(ctx, ops[from].GetId())
			if err != nil {
				return nil, partlyAnswered(ops, err)
			}
			ops[from].Attempt = known.GetResult().GetAttempt() + 1
			again, places = append(again, ops[from]), append(places, from)
		} else if wantsNextAttempt(ops[from:to], results[from:to]) {
			for i := from; i < to; i++ {
				ops[i].Attempt = results[i].GetAttempt() + 1
				again, places = append(again, ops[i]), append(places, i)
			}
		}
		from = to
	}
	if len(again) == 0 {
		return results, nil
	}
	renewed, err := c.submitOnce(ctx, again)
	if err != nil && len(again) < len(ops) {
		return nil, partlyAnswered(ops, err)
	}
	if err != nil {
		return nil, err
	}
	for i, place := range places {
		results[place] = renewed[i]
	}
	return results, nil
}

// partlyAnswered returns the error of a call whose new attempts failed after its other operations
// were answered. Some of those may have taken effect, so the outcome of the call is unknown, even
// if the new attempts certainly did nothing.
func partlyAnswered(ops []*ballastv1.Operation, err error) error {
	var notDone *NotDoneError
	var unknown *UnknownOutcomeError
	switch {
	case errors.As(err, &notDone):
		err = notDone.Cause
	case errors.As(err, &unknown):
		err = unknown.Cause
	}
	return unknownOutcome(ops, err)
}

// wantsNextAttempt reports whether an operation or a group was refused before and asks for a new
// attempt.
func wantsNextAttempt(ops []*ballastv1.Operation, results []*ballastv1.Result) bool {
	if !slices.ContainsFunc(ops, (*ballastv1.Operation).GetRetryRefused) || !slices.ContainsFunc(results, (*ballastv1.Result).GetReplayed) {
		return false
	}
	return !slices.ContainsFunc(results, func(r *ballastv1.Result) bool {
		return opinfo.Applied(r) || opinfo.OfCode(r.GetCode()).OfID
	})
}
