package overload

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// quota has a cgroup for each server. It is empty if the servers are not limited.
type quota []string

func newQuota(t *driver.Turn, cpus float64) (q quota, _ error) {
	const (
		period = 10_000 // microseconds; with the usual 100 ms, a server would pause instead of being slow
		shares = 30_000 // the load generator must not take a server's time
	)
	for cpus > 0 && len(q) < servers {
		group, err := t.NewCgroup("cpu")
		if err == nil {
			err = errors.Join(set(group, "cpu.cfs_period_us", period), set(group, "cpu.cfs_quota_us", int(cpus*period)),
				set(group, "cpu.shares", shares))
		}
		if err != nil {
			return nil, fmt.Errorf("--cpus needs root, cgroup v1, and at least 0.1; use --cpus 0 to run without a quota: %w", err)
		}
		q = append(q, group)
	}
	return q, nil
}

func (q quota) apply(pids []int) (err error) {
	for i := range min(len(q), len(pids)) {
		err = errors.Join(err, set(q[i], "cgroup.procs", pids[i]))
	}
	return err
}

func set(group, file string, value int) error {
	return os.WriteFile(filepath.Join(group, file), []byte(strconv.Itoa(value)), 0)
}
