package devcluster

import (
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
)

// agreeOnClock compares the wanted start of the test clock with the one that the cluster was made
// with. The zero time agrees with any.
func (r *record) agreeOnClock(wanted time.Time, dir string) error {
	switch {
	case wanted.IsZero(), wanted.Equal(r.Clock):
		return nil
	case r.Clock.IsZero():
		return fmt.Errorf("the cluster in %s follows real time, and cannot get a test clock: give another --dir, or --temp", dir)
	}
	return fmt.Errorf("the cluster in %s was made with --clock %s: leave the flag out to continue with that cluster, or give another --dir",
		dir, r.Clock.Format(time.RFC3339Nano))
}

// grantPermit lets the first member form the cluster, with a test clock if it is to have one.
func (c *Cluster) grantPermit(ctx context.Context) (err error) {
	operator, founder := c.client.Operator(), c.members[0].OperatorAddress
	if c.record.Clock.IsZero() {
		err = operator.Bootstrap(ctx, founder)
	} else {
		err = operator.BootstrapWithTestClock(ctx, founder, c.record.Clock)
	}
	if err != nil { // the member closes its ports when it has formed the cluster, which may lose the answer
		if status, _ := membership.AwaitOwn(ctx, operator, founder); len(status.GetMembers()) > 0 {
			return nil
		}
	}
	return err
}

// readTestClock reads the time of the test clock, if the cluster is to have one.
func (c *Cluster) readTestClock(ctx context.Context) error {
	if c.record.Clock.IsZero() {
		return nil
	}
	now, has, err := c.client.Clock(ctx)
	if err == nil && !has {
		err = fmt.Errorf("the cluster has no test clock, because its first start was interrupted: "+
			"remove %s and start again", c.dir)
	}
	c.testTime = now
	return err
}

// TestTime returns the time of the test clock when the cluster had started. It is zero if the
// cluster follows real time.
func (c *Cluster) TestTime() time.Time { return c.testTime }
