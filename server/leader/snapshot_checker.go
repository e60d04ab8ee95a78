package leader

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/server/cluster"
)

// guardUnreadable: raft keeps a leader that cannot read its snapshot, so members wait for ever.
const guardUnreadable guard.Name = "readable-snapshot"

// errProbeHangs: reading the latest snapshot takes too long to be useful to another member.
var errProbeHangs = errors.New("reading the snapshot takes too long")

// SnapshotCheckerConfig configures a SnapshotChecker. Zero times mean the defaults.
type SnapshotCheckerConfig struct {
	Raft cluster.Raft
	// Probe opens the latest snapshot and reads some of it. It returns nil if there is no snapshot.
	// It may hang.
	Probe  func(ctx context.Context) error
	Logger hclog.Logger
	// Period is the time between two probes. Default 5 s.
	Period time.Duration
	// Limit bounds a probe. Default 10 s.
	Limit time.Duration
}

// SnapshotChecker reports a leader that cannot read its snapshot, so that Handovers replaces it.
// The raft library lets such a leader continue, and a member that needs the snapshot waits for
// ever (hashicorp/raft #522). Run is its only goroutine, except for the probe.
type SnapshotChecker struct {
	cfg SnapshotCheckerConfig

	mu  sync.Mutex
	bad error // the last probe's error

	// Only Run's goroutine uses it: the result channel of the current probe, or nil.
	probing chan error
}

// NewSnapshotChecker returns a SnapshotChecker. It does nothing until Run.
func NewSnapshotChecker(cfg SnapshotCheckerConfig) *SnapshotChecker {
	cfg.Period = cmp.Or(cfg.Period, 5*time.Second)
	cfg.Limit = cmp.Or(cfg.Limit, 10*time.Second)
	return &SnapshotChecker{cfg: cfg}
}

// Run probes until ctx ends. It waits for a hanging probe no longer than Limit. The probe ends when
// the disk answers or the process ends.
func (c *SnapshotChecker) Run(ctx context.Context) {
	ticker := time.NewTicker(c.cfg.Period)
	defer ticker.Stop()
	for {
		c.step(ctx)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			_ = c.await(context.WithoutCancel(ctx)) // its result is not needed any more
			return
		}
	}
}

// Conditions reports a snapshot that cannot be read.
func (c *SnapshotChecker) Conditions() []conditions.Condition {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bad == nil {
		return nil
	}
	found := conditions.SnapshotUnreadable.New("its latest snapshot cannot be read, so it leads only if no other member can: %v", c.bad)
	return []conditions.Condition{found}
}

// step probes once if this member leads. After a failure it also probes as a follower, so that the
// lead does not come back before the snapshot can be read.
func (c *SnapshotChecker) step(ctx context.Context) {
	_, leads := cluster.Leads(c.cfg.Raft)
	wasBad := len(c.Conditions()) > 0
	if !leads && !wasBad || !guard.On(guardUnreadable) {
		return
	}
	err := c.probe(ctx)
	if ctx.Err() != nil {
		return
	}
	c.note(err)
	if err != nil && !wasBad {
		c.cfg.Logger.Error("the latest snapshot cannot be read", "error", err)
	}
}

// probe returns the result of a probe. If an earlier one still hangs, it waits for that one: there
// is never more than one.
func (c *SnapshotChecker) probe(ctx context.Context) error {
	if c.probing == nil {
		done := make(chan error, 1)
		go func() { done <- c.cfg.Probe(ctx) }()
		c.probing = done
	}
	return c.await(ctx)
}

// await waits for the current probe, if there is one.
func (c *SnapshotChecker) await(ctx context.Context) error {
	if c.probing == nil {
		return nil
	}
	limit := time.NewTimer(c.cfg.Limit)
	defer limit.Stop()
	select {
	case err := <-c.probing:
		c.probing = nil
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-limit.C:
		return errProbeHangs
	}
}

func (c *SnapshotChecker) note(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bad = err
}
