package client

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// versionRecheck is how often a client that charges in steps asks whether the cluster version has
// been raised. The steps are safe after a raise too.
const versionRecheck = 10 * time.Second

// settle books a charge as far as the cluster answers, in the way that the cluster version allows.
func (c *Client) settle(ctx context.Context, record chargeRecord) Charge {
	if c.needsSteps() && time.Since(*c.versionAskedAt.Load()) > versionRecheck {
		if _, err := c.askVersion(ctx); err != nil {
			return record.pending(err)
		}
	}
	inSteps := c.needsSteps()
	var charge Charge
	var doubtsVersion bool
	if inSteps { // after a raise, another client's charge may be in the way
		charge = c.settleInSteps(ctx, record)
		doubtsVersion = isFinal(charge.Err) && !errors.Is(charge.Err, ErrInsufficientFunds)
	} else { // the version may be unknown yet, or lower after a restore
		charge = c.settleAtOnce(ctx, record)
		doubtsVersion = errors.Is(charge.Err, ErrInvalid)
	}
	if doubtsVersion && c.needsSteps() == inSteps {
		if _, err := c.askVersion(ctx); err != nil {
			return record.pending(err)
		}
	}
	if doubtsVersion && c.needsSteps() != inSteps {
		return c.settle(ctx, record)
	}
	return charge
}

// needsSteps reports whether the cluster has named a version that lacks the operation Charge.
func (c *Client) needsSteps() bool {
	return c.versionAskedAt.Load() != nil && c.clusterVersion.Load() < feature.Charges
}

// settleAtOnce books a charge with the operation Charge.
func (c *Client) settleAtOnce(ctx context.Context, record chargeRecord) Charge {
	op := NewCharge(record.Account, record.Amount, record.details, ID(record.ID), WithIssuedAt(c.Now()))
	if record.Hold != holdNone {
		op.GetCharge().Hold = record.ID
	}
	charge := record.charge()
	switch result, err := c.do(ctx, op); {
	case err == nil:
		charge.Uncharged, charge.Err = result.GetUncharged(), shortfall(op, result)
		charge.Effect = result.GetEffect()
	case errors.Is(err, ErrHoldReserved) && !record.Foreign:
		return c.settleInSteps(ctx, record)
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
