// Package wait waits for a given time or for a lock, or until the caller's context ends.
package wait

import (
	"context"
	"time"
)

// For waits until d has passed. If ctx ends first, it returns the error of ctx. If d is 0 or less,
// it only checks ctx.
func For(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// UntilTick returns the time until the clock shows the next multiple of period. Loops that poll
// this way wake up together, and waking up is most of what polling costs an idle process.
func UntilTick(period time.Duration) time.Duration {
	return period - time.Duration(time.Now().UnixNano())%period
}
