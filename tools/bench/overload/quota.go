package overload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// quotaPeriod is short. With the usual 100 ms, a server would pause instead of being slow.
const quotaPeriod = 10 * time.Millisecond

// limiter limits the processor time of servers until the turn ends.
type limiter func(ctx context.Context, pids []int) error

// newLimiter must be called before the servers start.
func (b *benchmark) newLimiter(t *driver.Turn) (limiter, error) {
	if !b.signals {
		q, err := newQuota(t, b.cpus)
		return q.apply, err
	}
	runs := time.Duration(min(b.cpus, 1) * float64(quotaPeriod))
	return func(ctx context.Context, pids []int) error {
		t.Cleanup(driver.Repeat(ctx, runs, func(ctx context.Context) error {
			err := signalAll(pids, syscall.SIGSTOP)
			_ = wait.For(ctx, quotaPeriod-runs) // the turn's end interrupts it
			return errors.Join(err, signalAll(pids, syscall.SIGCONT))
		}))
		return nil
	}, nil
}

func signalAll(pids []int, signal syscall.Signal) (err error) {
	for _, pid := range pids {
		err = errors.Join(err, syscall.Kill(pid, signal))
	}
	return err
}

// quota has a cgroup for each server. It is empty if the servers are not limited.
type quota []string

func newQuota(t *driver.Turn, cpus float64) (q quota, _ error) {
	const (
		leastQuota = 1000   // the kernel's limit in microseconds, so a smaller share needs a longer period
		shares     = 30_000 // the load generator must not take a server's time
	)
	for cpus > 0 && len(q) < servers {
		runTime := max(cpus*float64(quotaPeriod.Microseconds()), leastQuota)
		group, err := t.NewCgroup("cpu")
		if err == nil {
			err = errors.Join(set(group, "cpu.cfs_period_us", int(runTime/cpus)), set(group, "cpu.cfs_quota_us", int(runTime)),
				set(group, "cpu.shares", shares))
		}
		if err != nil {
			return nil, fmt.Errorf("--cpus needs root and cgroup v1; add --signals --stop 0s to do without cgroups: %w", err)
		}
		q = append(q, group)
	}
	return q, nil
}

func (q quota) apply(_ context.Context, pids []int) (err error) {
	for i := range min(len(q), len(pids)) {
		err = errors.Join(err, set(q[i], "cgroup.procs", pids[i]))
	}
	return err
}

func set(group, file string, value int) error {
	return os.WriteFile(filepath.Join(group, file), []byte(strconv.Itoa(value)), 0)
}
