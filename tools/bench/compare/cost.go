package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// costs has the flags of the benchmark of processor time.
type costs struct {
	accounts   driver.Accounts
	operations int64
	idle       time.Duration
}

// Cost returns the benchmark of processor time.
func Cost() *cobra.Command {
	c := costs{accounts: driver.Accounts{Count: 100_000}}
	cmd := &cobra.Command{
		Use:   "cost",
		Short: "Measure the members' processor time: when they are idle, and for a million operations",
		Long: "Each turn starts three members and measures them while they are empty and idle. Then they apply bulk transfers, and\n" +
			"the operations of 256 callers. Each load counts until the members have taken a snapshot, and have compressed, indexed\n" +
			"and summarised their history. What idle members would have used after the last answer is subtracted.",
	}
	f := cmd.Flags()
	f.IntVar(&c.accounts.Count, "accounts", c.accounts.Count, "accounts in the state")
	f.Int64Var(&c.operations, "operations", 1_000_000, "operations in each load")
	f.DurationVar(&c.idle, "idle", 5*time.Second, "how long the idle members are measured")
	return driver.Command(cmd, 2, func(ctx context.Context, r *driver.Run, _ []string) error {
		err := errors.Join(c.accounts.Check(), driver.AtLeast("operations", c.operations, 1), driver.AtLeast("idle", c.idle, time.Second))
		if err != nil {
			return err
		}
		return r.Alternate(ctx, "three members, "+c.accounts.String(), r.EachProgram(c.turn)...)
	})
}

func (c *costs) turn(ctx context.Context, t *driver.Turn, p driver.Program) error {
	cluster, err := t.StartCluster(ctx, p, driver.Shape{Voters: 3, Doors: true})
	if err != nil {
		return err
	}
	idle, err := c.measureIdle(ctx, t, cluster)
	if err != nil {
		return err
	}
	if err := cluster.Open(ctx, c.accounts); err != nil {
		return err
	}
	if err := finishBackground(ctx, t, cluster); err != nil {
		return err
	}
	for _, each := range slices.Backward(cases()) {
		if each.config.Name != "bulk" && each.config.Name != "callers256" {
			continue
		}
		if err := c.measureLoad(ctx, t, cluster, each, idle); err != nil {
			return err
		}
	}
	return nil
}

// measureIdle returns how many processors the members use together.
func (c *costs) measureIdle(ctx context.Context, t *driver.Turn, cluster *driver.Cluster) (float64, error) {
	leader, _, err := cluster.Leader(ctx)
	if err := errors.Join(err, t.Settle(ctx, cluster.PIDs())); err != nil {
		return 0, err
	}
	var own driver.Cost
	all, err := driver.CostOf(cluster.PIDs(), func() (err error) {
		own, err = driver.CostOf([]int{leader.PID()}, func() error { return wait.For(ctx, t.Scaled(c.idle)) })
		return err
	})
	leading, together := own.CPU.Seconds()/own.Took.Seconds(), all.CPU.Seconds()/all.Took.Seconds()
	t.Add("an idle leader, % of a processor", 100*leading)
	t.Add("an idle follower, % of a processor", 100*(together-leading)/2)
	return together, err
}

func (c *costs) measureLoad(ctx context.Context, t *driver.Turn, cluster *driver.Cluster, of loadCase, idle float64) error {
	defer childproc.TakeShare(len(cluster.Members) + 1)()
	config := of.config
	config.Accounts = c.accounts.Count
	config.Duration = driver.Patience
	config.Seed = uint64(t.Round)
	var done atomic.Int64
	enough := make(chan struct{})
	stop := sync.OnceFunc(func() { close(enough) })
	load, err := driver.CostOf(cluster.PIDs(), func() error {
		_, err := driver.Flawless(workload.Observe(ctx, config, cluster.Target(), enough, func(call workload.Call) {
			if done.Add(int64(call.Operations)) >= c.operations {
				stop()
			}
		}))
		return err
	})
	if err != nil {
		return err
	}
	after, err := driver.CostOf(cluster.PIDs(), func() error { return finishBackground(ctx, t, cluster) })
	millions := float64(done.Load()) / 1e6
	later := after.CPU.Seconds() - idle*after.Took.Seconds()
	t.Add(of.config.Name+": processor s for a million operations", (load.CPU.Seconds()+later)/millions)
	t.Add(of.config.Name+": of these, after the last answer", later/millions)
	t.Add(of.config.Name+": operations a second", float64(done.Load())/load.Took.Seconds())
	return err
}

// finishBackground takes a snapshot, which makes the history due for compression. Then it waits
// until the files of the history, its index and its summaries have stopped changing.
func finishBackground(ctx context.Context, t *driver.Turn, cluster *driver.Cluster) error {
	const stillFor = 3 * time.Second // longer than any pause between two pieces of such work
	if err := cluster.Snapshot(ctx, cluster.Members...); err != nil {
		return err
	}
	var before driver.Files
	for changed := time.Now(); time.Since(changed) < t.Scaled(stillFor); {
		now := driver.Files{}
		for _, m := range cluster.Members {
			maps.Copy(now, driver.FilesIn(m.DataDir(), "journal"))
			maps.Copy(now, driver.FilesIn(m.DataDir(), "derived"))
		}
		if !maps.Equal(now, before) {
			before = now
			changed = time.Now()
		}
		if err := wait.For(ctx, t.Scaled(stillFor/12)); err != nil {
			return fmt.Errorf("wait for the members' background work: %w", err)
		}
	}
	return nil
}
