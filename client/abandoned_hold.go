package client

import (
	"context"
	"errors"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// voidAbandoned releases a hold whose caller got err instead of the hold. The library has made the
// hold's id, so the caller cannot come back for it. The void could overtake the hold, so the hold's
// own call is finished first. Close waits for that, at most for the client's timeout.
func (c *Client) voidAbandoned(ctx context.Context, op *ballastv1.Operation, err error) {
	if !errors.Is(err, ErrUnknownOutcome) {
		return
	}
	c.charges.background(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), keptTimeout)
		defer cancel()
		defer context.AfterFunc(c.charges.stopping, func() {
			select {
			case <-time.After(c.config.timeout):
				cancel()
			case <-ctx.Done():
			}
		})()
		_, err := c.do(ctx, op)
		if err == nil {
			_, err = c.VoidHold(ctx, op.GetId(), newRecord(op, "", holdMade).details)
		}
		if err != nil && !errors.Is(err, ErrRefused) {
			c.config.logger.Warn("a hold that its caller gave up could not be voided, and will expire", "id", op.GetId(), "error", err)
		}
	})
}
