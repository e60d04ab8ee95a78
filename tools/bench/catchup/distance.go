package catchup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const distanceAccounts = 10_000

// Distance returns the benchmark of a distant voter.
func Distance() *cobra.Command {
	cmd := &cobra.Command{Use: "distance", Short: "Measure a distant voter's lag, and the pause when the near follower is killed"}
	roundTrips := cmd.Flags().DurationSlice("round-trips", []time.Duration{150 * time.Millisecond, 300 * time.Millisecond},
		"between the distant voter and the others")
	duration := cmd.Flags().Duration("duration", time.Minute, "of each load")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) (err error) {
		for _, roundTrip := range *roundTrips {
			err = errors.Join(err, driver.AtLeast("round-trips", roundTrip, time.Millisecond))
		}
		if err := errors.Join(err, driver.AtLeast("duration", *duration, time.Millisecond)); err != nil {
			return err
		}
		for _, roundTrip := range *roundTrips {
			for _, callers := range []int{1, 256} {
				load := workload.Config{
					Name: "load", Accounts: distanceAccounts, Mix: driver.Mixed, Callers: callers, Operations: 1, Duration: *duration,
				}
				measure := func(ctx context.Context, t *driver.Turn, p driver.Program) error {
					return distantVoter(ctx, t, p, roundTrip, load)
				}
				title := fmt.Sprintf("a round trip of %v, callers: %d", roundTrip, callers)
				err = errors.Join(err, r.Alternate(ctx, title, r.EachProgram(measure)...))
			}
		}
		return err
	})
}

func distantVoter(ctx context.Context, t *driver.Turn, p driver.Program, roundTrip time.Duration, load workload.Config) error {
	shape := driver.Shape{Voters: 3, Faults: true, TLS: true, Distance: roundTrip, Timeout: client.DefaultTimeout}
	c, err := start(ctx, t, p, shape, distanceAccounts)
	if err != nil {
		return err
	}
	far := c.Members[shape.Voters-1]
	leader, _, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	if leader == far {
		leader = c.Others(far)[0]
		if _, err := c.Client.Operator().TransferLeadership(ctx, leader.Name); err != nil {
			return err
		}
	}
	if err := c.CaughtUp(ctx, far); err != nil {
		return err
	}

	meter := &lagMeter{leader: leader, follower: far}
	endMeter := driver.Repeat(ctx, 20*time.Millisecond, func(context.Context) error { return meter.look(ctx) })
	result, err := driver.Flawless(workload.Run(ctx, load, c.Target()))
	if err := errors.Join(err, endMeter()); err != nil {
		return err
	}
	t.Add("writes a second", result.Throughput())
	t.Add("median lag, ms", driver.Milliseconds(driver.Median(meter.lags)))
	t.Add("worst lag, ms", driver.Milliseconds(slices.Max(meter.lags)))

	return witnessed(ctx, c, func() error { return killUnderLoad(ctx, t, c, c.Others(leader, far)[0], load) })
}

func killUnderLoad(ctx context.Context, t *driver.Turn, c *driver.Cluster, m *driver.Member, config workload.Config) error {
	calm := t.Scaled(2 * time.Second)
	config.Duration = driver.Patience
	load := t.StartLoad(ctx, config, c.Target())
	err := errors.Join(wait.For(ctx, calm), m.Kill(), wait.For(ctx, calm))
	result, stopped := driver.Flawless(load.Stop())
	if err := errors.Join(err, stopped); err != nil {
		return err
	}
	t.Add("the near follower is killed: the longest call, ms", driver.Milliseconds(result.Longest))
	return nil
}

// lagMeter samples the age of the oldest committed entry that a follower has not applied.
type lagMeter struct {
	leader, follower *driver.Member
	// unapplied has the leader's commit indexes that the follower has not reached, oldest first.
	unapplied []commitSeen
	lags      []time.Duration
}

type commitSeen struct {
	index uint64
	at    time.Time
}

func (m *lagMeter) look(ctx context.Context) error {
	leader, err := m.leader.Status(ctx)
	if err != nil {
		return err
	}
	m.unapplied = append(m.unapplied, commitSeen{leader.GetCommitIndex(), time.Now()})
	follower, err := m.follower.Status(ctx)
	if err != nil {
		return err
	}
	m.unapplied = slices.DeleteFunc(m.unapplied, func(c commitSeen) bool { return c.index <= follower.GetAppliedIndex() })
	var lag time.Duration
	if len(m.unapplied) > 0 {
		lag = time.Since(m.unapplied[0].at)
	}
	m.lags = append(m.lags, lag)
	return nil
}
