package failover

import (
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	// rest is how long the cluster must be healthy before each change.
	rest = time.Second
	// window is how long writes must take their usual time after a sickness.
	window = 2 * time.Second
	// patience limits every wait.
	patience = time.Minute
)

// rig is a cluster with running writes.
type rig struct {
	cluster *driver.Cluster
	probe   *probe
	// others counts the acknowledged writes of callers besides the probe.
	others int
}

func start(ctx context.Context, t *driver.Run, p driver.Program, shape driver.Shape) (*rig, error) {
	shape.Voters, shape.Timeout = 3, client.DefaultTimeout
	c, err := t.StartCluster(ctx, p, shape)
	if err != nil {
		return nil, err
	}
	if err := c.Open(ctx, driver.Accounts{Count: accounts}); err != nil {
		return nil, err
	}
	return &rig{cluster: c, probe: startWrites(ctx, t, func(ctx context.Context, i int) error {
		return c.Apply(ctx, client.NewCredit(workload.AccountID(i%accounts), 1))
	})}, nil
}

// whole waits until all members have followed one leader, without lag, for a while.
func (r *rig) whole(ctx context.Context) (leader *testcluster.Member, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var since time.Time
	err = testcluster.Until(ctx, "the cluster is whole", func(ctx context.Context) error {
		now, err := r.cluster.WaitLeader(ctx)
		if err != nil {
			return err
		}
		if now != leader {
			leader, since = now, time.Now()
		}
		for i, s := range r.cluster.Statuses(ctx) {
			if s == nil || s.GetLeader() != leader.Name || s.GetPhase() != ballastv1.Phase_PHASE_SERVING {
				since = time.Now()
				return fmt.Errorf("%s is %s", r.cluster.Members[i].Name, s.GetState())
			}
		}
		if kept := time.Since(since); kept < rest {
			return fmt.Errorf("it has been for %v", kept)
		}
		return nil
	})
	return leader, err
}

// settle ends the writes. It fails if one has failed, or if the balances differ from what was
// acknowledged.
func (r *rig) settle(ctx context.Context, t *driver.Run) error {
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	r.probe.close()
	done, failed, last := r.probe.outcome()
	done += r.others
	if last != nil {
		return fmt.Errorf("%d writes failed, one with: %w", failed, last)
	}
	booked, err := balance(ctx, r.cluster.Client)
	if err != nil {
		return err
	}
	if booked != int64(done) || r.probe.skipped > 0 {
		return fmt.Errorf("%d writes were acknowledged and %d are booked, and %d could not begin", done, booked, r.probe.skipped)
	}
	t.Tell("none of %d writes failed, was lost or was applied twice", done)
	return r.cluster.Equal(ctx)
}
