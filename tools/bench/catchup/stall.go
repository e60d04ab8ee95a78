package catchup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/faults"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const stallAccounts = 10_000

// Stall returns the benchmark of a log disk that stalls.
func Stall() *cobra.Command {
	cmd := &cobra.Command{Use: "stall", Short: "Measure callers at full load while the disk of a member's log stalls"}
	lengths := cmd.Flags().DurationSlice("lengths", []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}, "of the stalls")
	measure := func(ctx context.Context, t *driver.Turn, p driver.Program) error {
		c, err := start(ctx, t, p, driver.Shape{Voters: 3, Faults: true, Timeout: client.DefaultTimeout}, stallAccounts)
		if err != nil {
			return err
		}
		return witnessed(ctx, c, func() error {
			for _, role := range []string{"leader", "follower"} {
				for _, length := range *lengths {
					if err := stall(ctx, t, c, role, length); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
	return driver.Command(cmd, 3, func(ctx context.Context, r *driver.Run, _ []string) error {
		return r.Alternate(ctx, "a log disk stalls", r.EachProgram(measure)...)
	})
}

func stall(ctx context.Context, t *driver.Turn, c *driver.Cluster, role string, length time.Duration) error {
	m, before, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	if role == "follower" {
		m = c.Others(m)[0]
	}
	calm := t.Scaled(2 * time.Second)
	load := t.StartLoad(ctx, driver.Calls(stallAccounts, driver.Mixed, 0), c.Target())
	err = errors.Join(wait.For(ctx, calm), m.SetFaults(faults.Faults{LogStall: length}), wait.For(ctx, length))
	err = errors.Join(err, c.Heal(), wait.For(ctx, calm))
	result, stopped := load.Stop()
	_, after, asked := c.Leader(ctx)
	if err := errors.Join(err, stopped, asked); err != nil {
		return err
	}
	what := fmt.Sprintf("of a %s, for %v: ", role, length)
	t.Add(what+"the longest call, ms", driver.Milliseconds(result.Longest))
	t.Add(what+"elections", float64(after.Term-before.Term))
	t.Add(what+"calls that failed", float64(result.Failed))
	return c.CaughtUp(ctx, m)
}
