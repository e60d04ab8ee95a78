package client

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// settle books a charge as far as the cluster answers.
func (c *Client) settle(ctx context.Context, record chargeRecord) Charge {
	op := NewCharge(record.Account, record.Amount, record.details, ID(record.ID), WithIssuedAt(c.Now()))
	if record.Hold != holdNone {
		op.GetCharge().Hold = record.ID
	}
	charge := record.charge()
	result, err := c.do(ctx, op)
	switch {
	case err == nil:
		charge.Uncharged, charge.Err = result.GetUncharged(), shortfall(op, result)
		charge.Effect = result.GetEffect()
	case isFinal(err):
		charge.Uncharged, charge.Err = record.Amount, err
		if errors.Is(err, ErrRefused) && !isAboutOtherWork(err) {
			c.voidRefused(ctx, record)
		}
	default:
		return record.pending(err)
	}
	return charge
}

// shortfall returns the Err of a Charge that the debt limit has not covered, and otherwise nil.
func shortfall(op *ballastv1.Operation, result *ballastv1.Result) error {
	if result.GetUncharged() == 0 {
		return nil
	}
	return newRefusedError(op, &ballastv1.Result{
		Code:    ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS,
		Account: op.GetCharge().GetAccount(), Asked: op.GetCharge().GetAmount(), Available: result.GetAmount(),
	})
}

// isFinal reports whether sending a charge again would end with the same error. Each try has a new
// time of issue, so a charge that is too early can pass later.
func isFinal(err error) bool {
	return errors.Is(err, ErrRefused) && !errors.Is(err, ErrTooEarly) || errors.Is(err, ErrInvalid) && !opinfo.IsFarAhead(err)
}

// isAboutOtherWork reports whether a refusal shows that the hold is not the charge's own. Work that
// began in an outage may have reused an id.
func isAboutOtherWork(err error) bool {
	return errors.Is(err, ErrUnknownAccount) || errors.Is(err, ErrHoldMismatch) || errors.Is(err, ErrHoldInParts)
}

// voidRefused releases the hold of a refused charge, if the library has made that hold.
func (c *Client) voidRefused(ctx context.Context, record chargeRecord) {
	if record.Hold != holdNone && !record.Foreign {
		_, _ = c.VoidHold(ctx, record.ID, record.details) // otherwise it expires
	}
}
