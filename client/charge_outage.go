package client

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// outagePatience is how long a client that bills later waits for an answer. It is also how long
	// it believes in an outage while it has no charge to try.
	outagePatience = 5 * time.Second
	// leastPatience keeps a caller's short deadline from looking like an outage.
	leastPatience = time.Second
)

// isOutage reports whether an error means that the cluster did not answer.
func isOutage(err error) bool {
	if hasCode(err, codes.Unauthenticated) || hasCode(err, codes.PermissionDenied) || errors.Is(err, ErrClosed) {
		return false
	}
	if errors.Is(err, errClusterGone) {
		return false // the present cluster may well answer
	}
	status, is := errors.AsType[*StatusError](err)
	if is && status.Reason == ballastv1.Reason_REASON_INDEX_BUILDING || errors.Is(err, ErrPanic) {
		return false // other calls are served
	}
	return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrUnknownOutcome)
}

// observe learns from the end of a hold or a charge whether the cluster answers.
func (q *chargeQueue) observe(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.outageAt = time.Time{}
	if isOutage(err) {
		q.outageAt = time.Now()
	}
}

// isDown reports whether there is no point in waiting for the cluster.
func (q *chargeQueue) isDown() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return !q.outageAt.IsZero() && (len(q.pending) > 0 || time.Since(q.outageAt) < outagePatience)
}

// waitFor returns how much of its timeout a caller waits for the end of a hold. 0: it does not try.
func (q *chargeQueue) waitFor(timeout time.Duration) time.Duration {
	switch {
	case q.billLater == nil:
		return timeout
	case q.isDown():
		return 0
	}
	return min(timeout, outagePatience)
}

var errOutage = &NotDoneError{Cause: &StatusError{Code: codes.Unavailable, Message: "the cluster did not answer the last call"}}

// admit decides whether work may start. It calls hold, and returns 0 if that succeeds. In an outage
// it reserves from least to most of what the account may be billed later, and returns that amount.
func (q *chargeQueue) admit(
	ctx context.Context, account string, least, most int64, hold func(context.Context) error,
) (reserved int64, err error) {
	if err := q.checkOpen(); err != nil {
		return 0, err
	}
	var limit int64
	if q.billLater != nil && ctx.Err() == nil {
		limit = max(q.billLater(account), 0)
	}
	if q.isDown() {
		if reserved := q.reserve(account, limit, least, most); reserved > 0 {
			return reserved, nil
		}
	}
	deadline := q.client.deadline(ctx)
	if q.room(account, limit) >= least {
		deadline = time.Now().Add(q.patience(ctx))
	}
	call, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err = hold(call)
	if end, ends := ctx.Deadline(); ctx.Err() != nil || ends && !end.After(deadline) && isOutage(err) {
		return 0, err // the caller's own time is over, which says nothing about the cluster
	}
	q.observe(err)
	if isOutage(err) {
		if reserved := q.reserve(account, limit, least, most); reserved > 0 {
			return reserved, nil
		}
	}
	return 0, err
}

// patience returns how long to wait for a hold, so that time is left for the work.
func (q *chargeQueue) patience(ctx context.Context) time.Duration {
	patience := min(outagePatience, q.client.config.timeout)
	if deadline, ok := ctx.Deadline(); ok {
		return min(patience, max(time.Until(deadline)/2, leastPatience))
	}
	return patience
}

func (q *chargeQueue) room(account string, limit int64) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return limit - q.unsecured[account]
}

// reserve returns 0 if the limit leaves less than least.
func (q *chargeQueue) reserve(account string, limit, least, most int64) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	used := q.unsecured[account]
	amount := min(most, limit-used)
	if amount < least || used < 0 { // below 0, the sum has wrapped
		return 0
	}
	q.addUnsecured(account, amount)
	return amount
}

func (q *chargeQueue) release(account string, reserved int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addUnsecured(account, -reserved)
}

// addUnsecured needs the mutex.
func (q *chargeQueue) addUnsecured(account string, amount int64) {
	q.unsecured[account] += amount
	if q.unsecured[account] == 0 {
		delete(q.unsecured, account)
	}
}
