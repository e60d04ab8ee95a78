package leader

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/server/outcome"
)

// What has expired by a wrong time does not come back. So the time does not follow a step beyond
// StepLimit. It keeps its normal speed, and the leader takes no writes until the clocks are set
// back or an operator calls Mend.

// tooFarBehind reports whether the median is more than StepLimit ahead. The caller holds mu.
func (c *Clock) tooFarBehind() bool {
	return c.known && c.cfg.StepLimit > 0 && c.median-c.offset > c.cfg.StepLimit
}

// PassWrite returns nil unless the voters' clocks have stepped further than the time may follow.
func (c *Clock) PassWrite() *outcome.Failure {
	c.mu.Lock()
	stopped, behind := c.tooFarBehind(), c.median-c.offset
	c.mu.Unlock()
	if !stopped || c.TestTime() != 0 {
		return nil
	}
	f := outcome.NotDone(codes.Unavailable, fmt.Sprintf(
		"writes are stopped, because the members' clocks have jumped %[1]s ahead, which is more than clock_step_limit (%[2]s): "+
			"if the clocks are wrong, correct them; if they are right, run ballast clock mend --forward %[1]s",
		behind.Round(time.Second), c.cfg.StepLimit))
	f.RetryAfter = time.Second
	return f
}

// stepSpread is how long after this member's clock the others' clocks are expected to step.
const stepSpread = 2 * time.Second

// Jumped reports whether this member's own clock was set, or its machine has slept, and the time
// has not followed yet. The others' clocks may step a moment later, so a reading in which they have
// not stepped settles the question only after stepSpread.
func (c *Clock) Jumped() bool {
	own := c.ownOffset()
	c.mu.Lock()
	defer c.mu.Unlock()
	alone := (own-c.median).Abs() > c.cfg.Tolerance && c.cfg.Elapsed()-c.jumpedAt < stepSpread
	return alone || (own-c.own).Abs() > c.cfg.Tolerance
}

// Compare reads the voters' clocks ahead of the next regular reading, if the time is set for term.
// After an error, the time is unchanged.
func (c *Clock) Compare(ctx context.Context, term uint64) error {
	if c.TestTime() != 0 || !c.Ready(term) {
		return nil
	}
	return c.Set(context.WithoutCancel(ctx), term) // other callers may share this reading
}
