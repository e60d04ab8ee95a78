package failover

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	// restartAfter is how long a killed member stays down: RestartSec in deploy/ballastd.service.
	restartAfter = 2 * time.Second
	// rest is how long the cluster must be healthy before each change.
	rest = time.Second
	// window is the time around a transfer whose writes count for it. It starts just before and
	// ends long after the transfer.
	window = 2 * time.Second
	// patience limits every wait.
	patience = time.Minute
)

// counts says how often each change happens.
type counts struct{ kills, transfers, faults int }

// Command returns the benchmark of changes of the leader.
func Command() *cobra.Command {
	var n counts
	cmd := &cobra.Command{Use: "failover", Short: "Measure what callers notice when the leader is killed or hands over"}
	cmd.Flags().IntVar(&n.kills, "kills", 50, "how often the leader is killed")
	cmd.Flags().IntVar(&n.transfers, "transfers", 5, "how often leadership is handed over")
	cmd.Flags().IntVar(&n.faults, "faults", 0, "how often each of seven other faults happens, to count the elections that it causes")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		if min(n.kills, n.transfers, n.faults) < 0 {
			return errors.New("--kills, --transfers and --faults: want at least 0")
		}
		return r.Alternate(ctx, "the leader changes", r.EachProgram(n.measure)...)
	})
}

func (n counts) measure(ctx context.Context, t *driver.Turn, p driver.Program) error {
	r, err := start(ctx, t, p, n.faults > 0)
	if err != nil {
		return err
	}
	if err := timeEach(ctx, t, "from a kill to the next write", n.kills, r.kill); err != nil {
		return err
	}
	if err := timeEach(ctx, t, "added to the slowest write by a transfer", n.transfers, r.transfer); err != nil {
		return err
	}
	for _, f := range otherFaults() {
		for range n.faults {
			count, err := r.elections(ctx, f)
			if err != nil {
				return fmt.Errorf("%s: %w", f.name, err)
			}
			t.Add("elections for each "+f.name, float64(count))
		}
	}
	return r.settle(ctx, t)
}

// timeEach makes a change n times, and adds the median and the longest of its times.
func timeEach(ctx context.Context, t *driver.Turn, what string, n int, change func(context.Context) (time.Duration, error)) (err error) {
	times := make([]time.Duration, n)
	for i := range times {
		if times[i], err = change(ctx); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		t.Tell("%s, %d of %d: %d ms", what, i+1, n, times[i].Milliseconds())
	}
	if n > 0 {
		t.Add(what+": median, ms", driver.Milliseconds(driver.Median(times)))
		t.Add(fmt.Sprintf("%s: the most of %d, ms", what, n), driver.Milliseconds(slices.Max(times)))
	}
	return nil
}

// rig is a cluster with running writes.
type rig struct {
	cluster *driver.Cluster
	probe   *probe
}

func start(ctx context.Context, t *driver.Turn, p driver.Program, withFaults bool) (*rig, error) {
	c, err := t.StartCluster(ctx, p, driver.Shape{Voters: 3, Faults: withFaults, Timeout: client.DefaultTimeout})
	if err != nil {
		return nil, err
	}
	if err := c.Open(ctx, driver.Accounts{Count: accounts}); err != nil {
		return nil, err
	}
	return &rig{c, startWrites(ctx, t, func(ctx context.Context, i int) error {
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

// kill kills the leader, and returns how long no write was acknowledged.
func (r *rig) kill(ctx context.Context) (time.Duration, error) {
	leader, err := r.whole(ctx)
	if err != nil {
		return 0, err
	}
	signalled := time.Now()
	if err := leader.Kill(); err != nil {
		return 0, err
	}
	gone := time.Now()
	again := make(chan error, 1)
	restart := time.AfterFunc(restartAfter, func() { again <- leader.Start() })
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	acknowledged, err := r.probe.firstAfter(ctx, gone)
	if restart.Stop() { // a member may be used by only one goroutine at a time
		time.Sleep(time.Until(signalled.Add(restartAfter)))
		return acknowledged.Sub(signalled), errors.Join(err, leader.Start())
	}
	return acknowledged.Sub(signalled), errors.Join(err, <-again)
}

// transfer transfers leadership and returns how much slower the slowest write was than in the
// same time before.
func (r *rig) transfer(ctx context.Context) (time.Duration, error) {
	if _, err := r.whole(ctx); err != nil {
		return 0, err
	}
	quiet := time.Now()
	if err := wait.For(ctx, window); err != nil {
		return 0, err
	}
	begin := time.Now()
	if _, err := r.cluster.Client.Operator().TransferLeadership(ctx, ""); err != nil {
		return 0, err
	}
	if err := wait.For(ctx, time.Until(begin.Add(window))); err != nil {
		return 0, err
	}
	end := time.Now()
	// After that, earlier writes have ended, or are slower than all others.
	if _, err := r.probe.firstAfter(ctx, end); err != nil {
		return 0, err
	}
	return r.probe.slowest(begin, end) - r.probe.slowest(quiet, begin), nil
}

// settle ends the writes and compares the balances with what was acknowledged.
func (r *rig) settle(ctx context.Context, t *driver.Turn) error {
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	r.probe.close()
	done, failed, last := r.probe.outcome()
	if last != nil {
		t.Tell("%d writes failed, one with: %v", failed, last)
	}
	booked, err := balance(ctx, r.cluster.Client)
	if err != nil {
		return err
	}
	t.Add("writes", float64(done))
	t.Add("writes that failed or could not begin", float64(failed+r.probe.skipped))
	t.Add("writes that were lost or applied twice", math.Abs(float64(booked)-float64(done)))
	return r.cluster.Equal(ctx)
}
