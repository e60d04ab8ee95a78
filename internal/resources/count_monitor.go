package resources

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// countEvery is longer than the disk's period, because listing many open files takes a while.
	countEvery = 5 * time.Second
	// A count is low when less than an eighth of its limit is left, and less than maxLowCount.
	maxLowCount = 8192
)

// CountMonitor watches inodes, open files and threads. The zero value is ready to use.
type CountMonitor struct{ counts atomic.Pointer[[]Count] }

// Counts returns the results of the last check, without the resources that have no known limit.
func (m *CountMonitor) Counts() []Count {
	if counts := m.counts.Load(); counts != nil {
		return *counts
	}
	return nil
}

// CountAll counts the inodes of dir's volumes, and this process's open files and threads.
func CountAll(dir string) []Count {
	return []Count{CountInodes(dir), countOpenFiles("/"), countThreads("/")}
}

// Run checks until ctx ends. dir is the data directory, and count is usually CountAll.
func (m *CountMonitor) Run(ctx context.Context, dir string, count func(dir string) []Count, logger hclog.Logger) {
	for ctx.Err() == nil {
		m.rate(logger, count(dir)...)
		_ = wait.For(ctx, countEvery) // the loop sees the end of ctx
	}
}

// rate gives new counts their levels, by the same steps as a disk without a reserve.
func (m *CountMonitor) rate(logger hclog.Logger, measured ...Count) {
	before := map[string]Level{}
	for _, c := range m.Counts() {
		before[c.Resource] = c.Level
	}
	var counts []Count
	for _, c := range measured {
		was := max(before[c.Resource], Ample)
		c.Level = Thresholds{Low: c.low()}.Next(was, c.Free(), false)
		if c.Level == Unwatched {
			continue
		}
		counts = append(counts, c)
		fields := []any{"resource", c.Resource, "is", c.Level.String(), "used", c.Used, "limit", c.Limit, "from", c.From}
		switch {
		case c.Level == was:
		case c.Level == Ample:
			logger.Info("there is enough of a resource again", fields...)
		default:
			logger.Warn("a resource is running out: raise its limit, see docs/runbooks/limits.md", fields...)
		}
	}
	m.counts.Store(&counts)
}
