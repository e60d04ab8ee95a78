// Package compare measures the rates of Ballast beside raft alone, and beside other stores with the
// same promise: every write is on the disks of two of three servers. That promise is verified
// before and after each turn.
package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// comparison has the flags, and the systems. All of them run from the first case to the last.
type comparison struct {
	accounts         int
	warmup, duration time.Duration
	beside           []string
	ownIDs, profile  bool

	systems []*system
	pids    []int
}

// Command returns the benchmark of rates.
func Command() *cobra.Command {
	var c comparison
	cmd := &cobra.Command{
		Use:   "compare [CASE...]",
		Short: "Measure rates, beside raft alone and other databases",
		Long:  "Measures rates on three members, with TLS and a token. Without names, all cases run:\n",
		Args:  cobra.OnlyValidArgs,
	}
	for _, each := range cases() {
		cmd.ValidArgs = append(cmd.ValidArgs, each.config.Name)
		cmd.Long += fmt.Sprintf("\n  %-12s %s", each.config.Name, each.summary)
	}
	f := cmd.Flags()
	f.IntVar(&c.accounts, "accounts", 0, "accounts in every case (default: each case's own)")
	f.BoolVar(&c.ownIDs, "own-ids", false, "give Ballast's operations random ids like Stripe's instead of UUIDv7s")
	f.DurationVar(&c.warmup, "warmup", time.Second, "time before each measurement")
	f.DurationVar(&c.duration, "duration", 2*time.Second, "time of each measurement")
	f.StringSliceVar(&c.beside, "beside", nil, "more `systems` to measure: raft, redis, postgres, "+
		"and no-tls, which is Ballast without TLS and tokens")
	f.BoolVar(&c.profile, "profile", false, "save a CPU profile of the leader in --out, for the first column of each case")
	return driver.Command(cmd, 4, c.run)
}

func (c *comparison) run(ctx context.Context, r *driver.Run, names []string) error {
	chosen := slices.DeleteFunc(cases(), func(each loadCase) bool { return len(names) > 0 && !slices.Contains(names, each.config.Name) })
	accounts := 0
	for i := range chosen {
		config := &chosen[i].config
		config.Accounts = cmp.Or(c.accounts, config.Accounts)
		config.Warmup = c.warmup
		config.Duration = c.duration
		if err := config.Validate(); err != nil {
			return err
		}
		accounts = max(accounts, config.Accounts)
	}
	if err := c.start(ctx, r, driver.Accounts{Count: accounts}); err != nil {
		return err
	}
	var errs []error
	for _, each := range chosen {
		title := fmt.Sprintf("%s, %v", each.summary, driver.Accounts{Count: each.config.Accounts})
		if c.ownIDs {
			title += ", own ids"
		}
		errs = append(errs, r.Alternate(ctx, title, c.subjects(each)...))
	}
	return errors.Join(errs...)
}

func (c *comparison) start(ctx context.Context, r *driver.Run, accounts driver.Accounts) error {
	if err := driver.Among("beside", c.beside, slices.Sorted(maps.Keys(others))...); err != nil {
		return err
	}
	var starters []starter
	for _, p := range r.Programs {
		starters = append(starters, ballast(p, true))
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(c.beside))) {
		starters = append(starters, others[name])
	}
	for _, start := range starters {
		s, err := start(ctx, r, accounts)
		if err != nil {
			return err
		}
		c.systems = append(c.systems, s)
		c.pids = append(c.pids, s.pids...)
	}
	return nil
}

func (c *comparison) subjects(of loadCase) (subjects []driver.Subject) {
	for _, way := range of.ways {
		for _, s := range c.systems {
			calls := s.ways[way]
			if calls == nil {
				continue
			}
			if c.profile && len(subjects) == 0 {
				calls = profiled(calls, s)
			}
			measure := func(ctx context.Context, t *driver.Turn) error {
				config := load{Config: of.config, ownIDs: c.ownIDs}
				if way == viaHTTP {
					config.Warmup += t.Scaled(wrkHandshakes)
				}
				return c.measure(ctx, t, s, calls, config)
			}
			subjects = append(subjects, driver.Subject{Name: s.program + way, Measure: measure})
		}
	}
	return subjects
}

func (c *comparison) measure(ctx context.Context, t *driver.Turn, s *system, calls caller, config load) error {
	if err := errors.Join(t.Settle(ctx, c.pids), s.verify(ctx)); err != nil {
		return err
	}
	if len(s.pids) > 0 { // what runs in this process may use the whole machine
		defer childproc.TakeShare(len(s.pids) + 1)()
	}
	if t.Round == 1 { // pools make their connections
		config.Warmup += t.Scaled(time.Second)
	}
	config.Seed = uint64(t.Round)
	result, err := driver.Flawless(calls(ctx, t, config))
	if err != nil {
		return err
	}
	t.Add("operations a second", result.Throughput())
	t.Add("median wait, ms", driver.Milliseconds(result.Quantile(50)))
	t.Add("p99, ms", driver.Milliseconds(result.Quantile(99)))
	return s.verify(ctx)
}

// profiled also saves a CPU profile of the leader, over the middle of the measured time.
func profiled(calls caller, s *system) caller {
	return func(ctx context.Context, t *driver.Turn, config load) (workload.Result, error) {
		var profile errgroup.Group
		profile.Go(func() error {
			if err := wait.For(ctx, config.Warmup+config.Duration/4); err != nil {
				return err
			}
			return t.SaveProfile(ctx, s.cluster, s.leader, config.Duration/2, config.Name+".pprof")
		})
		result, err := calls(ctx, t, config)
		return result, errors.Join(err, profile.Wait())
	}
}
