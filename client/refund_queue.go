package client

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// refundGrace is how long a refund still waits after its charge seems to have ended. Another
	// worker may be between two of that charge's operations, or be about to take over its file.
	refundGrace = 2 * adoptAfter
	// longestRefundPause limits the time between two tries of a refund whose charge is unknown.
	longestRefundPause = time.Hour
	// longestRefundWait is the default id window, within which a pending charge must be sent.
	longestRefundWait = 7 * 24 * time.Hour
)

// QueueRefund is like RefundPart, but it keeps the refund until the cluster has answered, as Charge
// keeps a charge. An amount of 0 refunds all that is left. The options may set the id, the
// reference, the code and the event time.
//
// If the charge has not arrived, the refund stays pending. It ends with ErrUnknownEntry once the
// charge was refused, its hold was voided, or 7 days have passed. A job can be charged after its
// hold was voided, so do not void the hold of a job whose refund is queued.
//
// The result has RefundOf set, and the errors are those of Client.Charge. So without a directory, a
// refund that must wait returns a *PendingChargeError.
func (c *Client) QueueRefund(ctx context.Context, charge string, amount int64, options ...OpOption) (Charge, error) {
	op := mendReference(refundOf(charge, amount, options...))
	if err := c.prepareOne(op); err != nil {
		return Charge{}, err
	}
	if op.GetIfVersion() != 0 || op.GetAttempt() != 0 {
		return Charge{}, invalidf("options", "a queued refund cannot have a version check or an attempt: use Refund")
	}
	if err := c.charges.checkOpen(); err != nil {
		return Charge{}, err
	}
	record := newRecord(op, "", holdRefund)
	record.RefundOf, record.Amount = charge, amount
	return withError(c.charges.firstTry(c.charges.add(ctx, record)))
}

func refundOf(charge string, amount int64, options ...OpOption) *ballastv1.Operation {
	if amount == 0 {
		return NewRefund(charge, options...)
	}
	return NewRefundPart(charge, amount, options...)
}

// refundWait is the state of a refund whose charge is unknown to the cluster.
type refundWait struct {
	mu sync.Mutex
	// queuedAt is the log time at which the refund was queued, in Unix nanoseconds, or 0.
	queuedAt int64
	// endedAt is since when its charge seems to have ended. nextTry is when the refund is due
	// again.
	endedAt, nextTry time.Time
}

func (w *refundWait) isDue() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !time.Now().Before(w.nextTry)
}

// refund sends a refund. Each try after a refusal is a new attempt under the same id.
func (q *chargeQueue) refund(ctx context.Context, p *pendingCharge) Charge {
	op := refundOf(p.RefundOf, p.Amount, p.details, WithRetryRefused())
	op.Id, op.IssuedAt = p.ID, q.client.Now().UnixNano()
	charge := p.charge()
	result, err := q.client.do(ctx, op)
	charge.Err = err
	switch {
	case err == nil:
		charge.Amount = result.GetAmount()
		charge.Effect = result.GetEffect()
	case errors.Is(err, ErrUnknownEntry) && q.awaitsCharge(ctx, p), !isFinal(err):
		return p.pending(err)
	}
	return charge
}

// awaitsCharge reports whether the charge of a refund may still arrive, and plans the next try.
func (q *chargeQueue) awaitsCharge(ctx context.Context, p *pendingCharge) bool {
	hold, holdErr := q.client.GetHold(ctx, p.RefundOf)
	known, err := q.client.Operation(ctx, p.RefundOf)
	if err == nil && !known.GetKnown() { // a hold that never arrived can have a charge too
		known, err = q.client.Operation(ctx, opid.ChargeOf(p.RefundOf))
	}
	if err != nil || holdErr != nil && !errors.Is(holdErr, ErrUnknownHold) {
		return true
	}
	isRunning := q.find(p.RefundOf) != nil || hold.GetState() == ballastv1.HoldState_HOLD_STATE_OPEN
	w, age := &p.wait, time.Since(p.since)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queuedAt == 0 {
		w.queuedAt = known.GetState().GetLogTime() - int64(age)
	}
	w.nextTry = time.Now().Add(min(age/10, longestRefundPause))
	isPending := known.GetResult().GetCode() == ballastv1.ResultCode_RESULT_CODE_TOO_EARLY
	isRefused := known.GetKnown() && !opinfo.Applied(known.GetResult()) && !isPending
	isLate := known.GetState().GetLogTime()-w.queuedAt > int64(longestRefundWait)
	hasEnded := isRefused || isLate || hold.GetState() == ballastv1.HoldState_HOLD_STATE_VOIDED
	if isRunning || !hasEnded {
		w.endedAt = time.Time{}
		return true
	}
	if w.endedAt.IsZero() {
		w.endedAt = time.Now()
	}
	return time.Since(w.endedAt) < refundGrace
}
