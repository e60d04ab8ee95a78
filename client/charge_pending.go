package client

import (
	"errors"
	"fmt"
)

// PendingChargeError says that a charge or a queued refund has no answer, and is on no disk. The
// client keeps sending it, until the process ends or the cluster is gone. So deliver the work,
// store Request, and pass it to Client.RepeatCharge. Never give the job a new id. See also
// WithChargesDir.
//
// It matches ErrUnknownOutcome, and also ErrUnavailable or ErrClosed if its Cause does.
type PendingChargeError struct {
	// ID is that of the Charge.
	ID string
	// Request has the whole charge as text.
	Request string
	// Cause is how the last try failed.
	Cause error

	isRefund bool
}

// Error says what to do, and ends with the request, so that a log is enough to repeat it.
func (e *PendingChargeError) Error() string {
	kind, advice := "charge", "deliver the work, and never give it a new id"
	if e.isRefund {
		kind, advice = "refund", "never give it a new id"
	}
	if !errors.Is(e.Cause, ErrClosed) && !errors.Is(e.Cause, errClusterGone) {
		advice += "; the client keeps trying while it runs"
	}
	return fmt.Sprintf("the %s %q has no answer and is on no disk (%v): %s; "+
		"store this request for RepeatCharge, or set BALLAST_CHARGES_DIR to keep such requests: %s", kind, e.ID, e.Cause, advice, e.Request)
}

// Is hides the rest of Cause: a last try that was not done or refused says nothing about the next.
func (e *PendingChargeError) Is(target error) bool {
	return target == ErrUnknownOutcome || (target == ErrUnavailable || target == ErrClosed) && errors.Is(e.Cause, target)
}

// unsaved returns the outcome of a pending charge that has no file.
func (p *pendingCharge) unsaved(cause error) Charge {
	charge := p.pending(cause)
	charge.Uncharged = p.cost()
	charge.Err = &PendingChargeError{ID: p.ID, Request: charge.Request, Cause: cause, isRefund: p.Hold == holdRefund}
	return charge
}

func (c Charge) isUnsaved() bool {
	_, is := errors.AsType[*PendingChargeError](c.Err)
	return is
}

// withError adds the error that the caller of a charge gets.
func withError(charge Charge) (Charge, error) {
	if charge.isUnsaved() {
		return charge, charge.Err
	}
	return charge, nil
}
