// Package catchup measures what callers notice when members fall behind, and when they catch up.
package catchup

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// storm lets four of six members catch up at once, at half load. The leader and one voter stay.
type storm struct {
	accounts int
	// empty means that the four come with empty disks. Otherwise they were cut off.
	empty bool
}

// stormRun is one run of a storm, on a cluster of its own.
type stormRun struct {
	storm
	*driver.Cluster
	// like is set in a control run, which has the same rate and times, but in which nobody returns.
	like       *stormRun
	stay, come []*driver.Member

	rate       float64
	away, back time.Duration
	returned   time.Time
}

// Storm returns the benchmark of four members that catch up at once.
func Storm() *cobra.Command {
	var s storm
	cmd := &cobra.Command{Use: "storm", Short: "Measure callers while four of six members return from beyond the log"}
	cmd.Flags().IntVar(&s.accounts, "accounts", 1_000_000, "accounts in the state")
	cmd.Flags().BoolVar(&s.empty, "empty", false, "the four come with empty disks")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		accounts := driver.Accounts{Count: s.accounts}
		if err := accounts.Check(); err != nil {
			return err
		}
		return r.Alternate(ctx, accounts.String()+", half load", r.EachProgram(s.measure)...)
	})
}

func (s storm) measure(ctx context.Context, t *driver.Turn, p driver.Program) error {
	first := &stormRun{storm: s}
	for _, run := range []*stormRun{first, {storm: s, like: first}} {
		if err := run.form(ctx, t, p); err != nil {
			return err
		}
		if err := run.underLoad(ctx, t); err != nil {
			return err
		}
		for _, m := range run.Running() {
			if err := m.Kill(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *stormRun) form(ctx context.Context, t *driver.Turn, p driver.Program) (err error) {
	shape := driver.Shape{Voters: 3, NonVoters: 3, Faults: true, Timeout: client.DefaultTimeout}
	if s.empty {
		shape = driver.Shape{Voters: 2, NonVoters: 4, Timeout: client.DefaultTimeout}
	}
	if s.Cluster, err = start(ctx, t, p, shape, s.accounts); err != nil {
		return err
	}
	// The control run measures it too, so that both have the same history.
	full, err := t.Capacity(ctx, s.accounts, driver.Mixed, s.Target())
	if err != nil {
		return err
	}
	s.rate = full / 2
	if s.like != nil {
		s.rate = s.like.rate
	}
	leader, _, err := s.Leader(ctx)
	s.stay = []*driver.Member{leader, s.Others(leader)[0]}
	s.come = s.Others(s.stay...)
	return err
}

func (s *stormRun) underLoad(ctx context.Context, t *driver.Turn) error {
	config := driver.Calls(s.accounts, driver.Mixed, s.rate)
	config.Callers = min(256, 1+int(config.Rate)) // enough to keep the rate while calls are slow
	load := t.StartLoad(ctx, config, s.Target())
	err := witnessed(ctx, s.Cluster, func() error {
		if err := s.leave(ctx, t); err != nil {
			return err
		}
		return errors.Join(s.comeBack(ctx), wait.For(ctx, t.Scaled(15*time.Second)))
	})
	result, stopped := load.Stop()
	if err := errors.Join(err, stopped); err != nil {
		return err
	}
	p99 := load.Between(load.Second(s.returned), load.Second(s.returned.Add(s.back))).P99
	if s.like != nil {
		t.Add("p99 in a run without them, ms", p99)
		return nil
	}
	fromLeader, fromOthers, err := driver.Fetched(s.returned, s.come...)
	t.Add("all have caught up after, s", s.back.Seconds())
	t.Add("operations a second", result.Throughput())
	t.Add("calls that failed", float64(result.Failed))
	t.Add("pages sent by followers, MB", fromOthers/driver.MB)
	t.Add("pages sent by the leader, MB", fromLeader/driver.MB)
	t.Add("p99 while they catch up, ms", p99)
	return errors.Join(err, s.Equal(ctx))
}

// leave takes the four away, until the log is no longer enough for them.
func (s *stormRun) leave(ctx context.Context, t *driver.Turn) error {
	err := wait.For(ctx, t.Scaled(20*time.Second))
	began := time.Now()
	for _, m := range s.come {
		if s.empty {
			err = errors.Join(err, s.Remove(ctx, m))
		} else {
			err = errors.Join(err, s.Isolate(m))
		}
	}
	if err := errors.Join(err, wait.For(ctx, t.Scaled(15*time.Second)), s.Snapshot(ctx, s.stay...)); err != nil {
		return err
	}
	err = s.TrimLog(ctx, s.stay...)
	s.away = time.Since(began)
	if err != nil || s.like == nil {
		return err
	}
	return wait.For(ctx, s.like.away-s.away)
}

func (s *stormRun) comeBack(ctx context.Context) (err error) {
	s.returned = time.Now()
	defer func() { s.back = time.Since(s.returned) }()
	switch {
	case s.like != nil:
		return wait.For(ctx, s.like.back)
	case s.empty:
		err = s.Add(ctx, s.come...)
	default:
		err = s.Heal()
	}
	if err != nil {
		return err
	}
	return s.CaughtUp(ctx, s.come...)
}
