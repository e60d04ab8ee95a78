package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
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

// Options configure a measurement.
type Options struct {
	// Dir holds the cluster. Nothing in it is removed.
	Dir string
	// Kills is how many leaders are killed, and Transfers how often leadership is transferred.
	Kills, Transfers int
	// Faults is how often each of the other faults happens, to count the elections that it causes.
	Faults int
	// Program is another ballastd, built with the tag "faults". Empty: that of the working tree.
	Program string
	// Config has more keys for the members' configuration.
	Config map[string]string
	// Tell, if set, gets progress messages, one line at a time.
	Tell func(string)
}

// rig is one running measurement.
type rig struct {
	Options
	cluster *testcluster.Cluster
	client  *client.Client
	probe   *probe
	began   time.Time
}

func (r *rig) tell(format string, args ...any) {
	if r.Tell != nil {
		r.Tell(fmt.Sprintf("%6.1fs  ", time.Since(r.began).Seconds()) + fmt.Sprintf(format, args...))
	}
}

// Run measures. If it fails halfway, it reports what it has.
func Run(ctx context.Context, o Options) (report *Report, err error) {
	r := &rig{Options: o, began: time.Now()}
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.form(ctx); err != nil {
		return nil, err
	}
	report = &Report{Elections: map[string]uint64{}}
	if report.ElectionTimeout, err = time.ParseDuration(cmp.Or(o.Config["election_timeout"], config.Default("election_timeout"))); err != nil {
		return nil, err
	}
	for i := range o.Kills {
		took, err := r.kill(ctx)
		if err != nil {
			return report, fmt.Errorf("kill %d: %w", i+1, err)
		}
		report.Kills = append(report.Kills, took)
		r.tell("kill %d of %d: writes again after %d ms", i+1, o.Kills, took.Milliseconds())
	}
	for i := range o.Transfers {
		h, err := r.transfer(ctx)
		if err != nil {
			return report, fmt.Errorf("transfer %d: %w", i+1, err)
		}
		report.Handovers = append(report.Handovers, h)
		r.tell("transfer %d of %d: took %d ms; slowest write %d ms, before %d ms", i+1, o.Transfers, h.Took.Milliseconds(),
			h.Slowest.Milliseconds(), h.Before.Milliseconds())
	}
	for _, f := range otherFaults() {
		for i := range o.Faults {
			count, err := r.elections(ctx, f)
			if err != nil {
				return report, fmt.Errorf("%s %d: %w", f.name, i+1, err)
			}
			report.Elections[f.name] += count
			r.tell("%s %d of %d: %d elections", f.name, i+1, o.Faults, count)
		}
	}
	return report, r.settle(ctx, report)
}

func (r *rig) form(ctx context.Context) (err error) {
	keys := map[string]string{"log_level": "info"}
	maps.Copy(keys, r.Config)
	r.cluster, err = testcluster.New(ctx, testcluster.Options{
		Dir: filepath.Join(r.Dir, "cluster"), Program: r.Program, Config: keys, Env: childproc.Share(3),
	})
	if err != nil {
		return err
	}
	if err := r.cluster.StartAll(); err != nil {
		return err
	}
	if err := r.cluster.Form(ctx); err != nil {
		return err
	}
	if r.client, err = client.New(r.cluster.Endpoints()); err != nil {
		return err
	}
	r.probe, err = startProbe(ctx, r.client)
	return err
}

func (r *rig) close() error {
	var errs []error
	if r.probe != nil {
		r.probe.close()
	}
	if r.client != nil {
		errs = append(errs, r.client.Close())
	}
	if r.cluster != nil {
		errs = append(errs, r.cluster.Close())
	}
	return errors.Join(errs...)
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

// Handover is one transfer of leadership.
type Handover struct {
	// Took is how long the transfer took. Slowest is the slowest write around it, and Before the
	// slowest in the same time before.
	Took, Slowest, Before time.Duration
}

// transfer transfers leadership and returns what writes noticed.
func (r *rig) transfer(ctx context.Context) (h Handover, err error) {
	if _, err := r.whole(ctx); err != nil {
		return h, err
	}
	quiet := time.Now()
	if err := wait.For(ctx, window); err != nil {
		return h, err
	}
	begin := time.Now()
	if _, err := r.client.Operator().TransferLeadership(ctx, ""); err != nil {
		return h, err
	}
	h.Took = time.Since(begin)
	if err := wait.For(ctx, time.Until(begin.Add(window))); err != nil {
		return h, err
	}
	end := time.Now()
	// After that, earlier writes have ended, or are slower than all others.
	if _, err := r.probe.firstAfter(ctx, end); err != nil {
		return h, err
	}
	h.Before, h.Slowest = r.probe.slowest(quiet, begin), r.probe.slowest(begin, end)
	return h, nil
}

// settle ends the writes and compares the balances with what was acknowledged.
func (r *rig) settle(ctx context.Context, report *Report) (err error) {
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	r.probe.close()
	var last error
	report.Done, report.Failed, last = r.probe.outcome()
	report.Skipped = r.probe.skipped
	if last != nil {
		r.tell("%d writes failed, one with: %v", report.Failed, last)
	}
	if report.Balance, err = balance(ctx, r.client); err != nil {
		return err
	}
	return r.cluster.WaitEqual(ctx)
}
