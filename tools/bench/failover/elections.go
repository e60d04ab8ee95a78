package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// faultTime is how long a fault lasts: three election timeouts, which is the longest that a
// follower waits for its leader. shortPause is less than one.
const (
	faultTime  = 1500 * time.Millisecond
	shortPause = 300 * time.Millisecond
)

// Elections returns the benchmark of what should cause no election.
func Elections() *cobra.Command {
	cmd := &cobra.Command{Use: "elections", Short: "Count the elections that lesser faults and full load cause"}
	each := cmd.Flags().Uint("faults", 5, "how often each of six lesser faults happens")
	load := cmd.Flags().Duration("load", time.Minute, "how long the full load lasts")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		return r.Alternate(ctx, "elections", r.EachProgram(func(ctx context.Context, t *driver.Turn, p driver.Program) error {
			if err := disturb(ctx, t, p, *each); err != nil || *load <= 0 {
				return err
			}
			return overload(ctx, t, p, *load)
		})...)
	})
}

// disturb injects each lesser fault.
func disturb(ctx context.Context, t *driver.Turn, p driver.Program, each uint) error {
	r, err := start(ctx, &t.Run, p, driver.Shape{Faults: each > 0})
	if err != nil {
		return err
	}
	for _, f := range otherFaults() {
		for range each {
			count, err := r.elections(ctx, f)
			if err != nil {
				return fmt.Errorf("%s: %w", f.name, err)
			}
			t.Add("elections for each "+f.name, float64(count))
		}
	}
	return errors.Join(r.settle(ctx, &t.Run), r.cluster.StopAll(ctx))
}

// overload counts the elections of a new cluster that gets as many operations as it takes.
func overload(ctx context.Context, t *driver.Turn, p driver.Program, length time.Duration) error {
	c, err := t.StartCluster(ctx, p, driver.Shape{Voters: 3})
	if err != nil {
		return err
	}
	config := workload.Config{Name: "full", Accounts: 100_000, Mix: driver.Mixed, Callers: 256, Operations: 200, Duration: length}
	if err := c.Open(ctx, driver.Accounts{Count: config.Accounts}); err != nil {
		return err
	}
	_, before, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	result, err := driver.Flawless(workload.Run(ctx, config, c.Target()))
	if err != nil {
		return err
	}
	_, after, err := c.Leader(ctx)
	t.Add("full load: operations a second", result.Throughput())
	t.Add("full load: elections", float64(after.GetTerm()-before.GetTerm()))
	return err
}

// fault is something that happens to a leader whose process stays alive.
type fault struct {
	name   string
	inject func(ctx context.Context, r *rig, leader, one, other *testcluster.Member) error
}

func otherFaults() []fault {
	type member = *testcluster.Member
	refuse := func(from, to member) error {
		return from.SetFaults(faults.Faults{RefusedBy: []string{to.MemberAddress}})
	}
	pause := func(ctx context.Context, m member, d time.Duration) error {
		return errors.Join(m.Pause(), wait.For(ctx, d), m.Resume())
	}
	return []fault{
		{"slow_leader", func(ctx context.Context, _ *rig, leader, _, _ member) error { return pause(ctx, leader, shortPause) }},
		{"stalled_disk", func(_ context.Context, _ *rig, leader, _, _ member) error {
			return leader.SetFaults(faults.Faults{LogStall: faultTime})
		}},
		{"reset_links", func(_ context.Context, _ *rig, leader, _, _ member) error {
			return leader.SetFaults(faults.Faults{ResetAt: time.Now().UnixNano()})
		}},
		{"one_way_to_follower", func(_ context.Context, r *rig, leader, one, _ member) error { return r.cluster.Cut(leader, one) }},
		{"one_way_refused", func(_ context.Context, _ *rig, leader, one, other member) error {
			return errors.Join(refuse(one, leader), refuse(other, leader))
		}},
		{"follower_refused", func(_ context.Context, _ *rig, leader, one, _ member) error {
			return errors.Join(refuse(one, leader), refuse(leader, one))
		}},
	}
}

// elections injects a fault, and returns by how much the term has risen when the cluster is whole
// again.
func (r *rig) elections(ctx context.Context, f fault) (uint64, error) {
	leader, before, err := r.term(ctx)
	if err != nil {
		return 0, err
	}
	followers := r.cluster.Others(leader)
	end := time.Now().Add(faultTime)
	err = errors.Join(f.inject(ctx, r, leader, followers[0], followers[1]), wait.For(ctx, time.Until(end)))
	err = errors.Join(err, r.cluster.Heal())
	_, after, failed := r.term(ctx)
	return after - before, errors.Join(err, failed)
}

// term returns the leader and its term, once the cluster is whole.
func (r *rig) term(ctx context.Context) (*testcluster.Member, uint64, error) {
	leader, err := r.whole(ctx)
	if err != nil {
		return nil, 0, err
	}
	status, err := leader.Status(ctx)
	return leader, status.GetTerm(), err
}
