package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/integrity"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/transport"
)

// This file lets a member without memory for two states take in the leader's snapshot. The member
// stages the pages on disk, stops, frees its state, and loads the snapshot in its next run.
// snapshots/README.md says why that is as safe as a restart.

// errReload ends a run, so that the next one loads the staged snapshot.
var errReload = errors.New("stopped to load the leader's snapshot")

const (
	// freeWithin bounds the wait for readers that still have the previous run's state, and
	// freeEvery is the time between two collections meanwhile.
	freeWithin = 10 * time.Second
	freeEvery  = 100 * time.Millisecond
	// After a reload has failed, the member keeps running for a pause that doubles with each
	// failure. Otherwise a bad snapshot would keep it from voting.
	firstReloadPause   = 10 * time.Second
	longestReloadPause = 30 * time.Minute
)

// reloads is what the runs of one process pass on to each other. None of it is on disk, so after a
// crash the member starts with its own snapshot, and the leader makes its offer again.
type reloads struct {
	// manifest belongs to the staged snapshot that the next run loads. nil: there is none.
	manifest []byte
	// identity is the member's at that time. A recovery between the runs begins another history.
	identity transport.Identity
	// collected reports whether the previous run's state is freed. nil: there was no previous run.
	collected func() bool
	// failure is why the last reload failed, at failedAt. The next one waits for pause.
	failure  error
	failedAt time.Time
	pause    time.Duration
	// count is the number of reloads, whatever their result.
	count atomic.Uint64
	// drifted is what the first run that was up found changed since the last good run. A later run
	// would compare the configuration with itself.
	drifted []config.Difference
}

// noteResult records how a reload has ended.
func (r *reloads) noteResult(failure error) {
	if failure == nil {
		r.failure, r.pause = nil, 0
		return
	}
	r.failure, r.failedAt = failure, time.Now()
	r.pause = min(max(2*r.pause, firstReloadPause), longestReloadPause)
}

// postponed returns an error during the pause after a failed reload.
func (r *reloads) postponed() error {
	left := r.pause - time.Since(r.failedAt)
	if left <= 0 {
		return nil
	}
	return fmt.Errorf("this member accepts no snapshot for another %v, because it could not load the last one: %w",
		left.Round(time.Second), r.failure)
}

// mustReload implements snapshots.RaftConfig.MustReload.
func (n *node) mustReload(pages uint64) (bool, error) {
	if applied, _ := n.machine.Applied(); applied == 0 { // there is no state to free
		return false, nil
	}
	if !n.Host.NoSecondState && n.memory.monitor.FitsBeside(fsm.FootprintOf(pages)) {
		return false, nil
	}
	if err := cmp.Or(n.memory.fits(pages), n.reloads.postponed()); err != nil {
		return false, diskpolicy.RefusedError{Reason: err}
	}
	return true, nil
}

// reload implements transport.Config.Reload.
func (n *node) reload(manifest []byte) {
	n.Logger.Info("this member has no memory for two states, so it starts again to load the leader's snapshot")
	n.reloads.manifest, n.reloads.identity = manifest, n.identity
	n.reloads.count.Add(1)
	n.fail(errReload)
}

// awaitFreed returns the memory of the previous run's state to the system, before another state is
// loaded.
func (n *node) awaitFreed(ctx context.Context) error {
	collected := n.reloads.collected
	if collected == nil {
		return nil
	}
	for deadline := time.Now().Add(freeWithin); !n.Host.Collect(collected); {
		if time.Now().After(deadline) {
			n.Logger.Error("the previous state is still in memory, so the kernel may kill this member while it loads; " +
				"starting it again is safe; please report this as a bug")
			return nil
		}
		if err := wait.For(ctx, freeEvery); err != nil {
			return err
		}
	}
	return nil
}

// collect is Host.Collect on the real machine.
func collect(collected func() bool) bool {
	debug.FreeOSMemory()
	return collected()
}

// loadStaged loads the snapshot that the previous run has staged, and reports whether it did. If
// not, the member starts with its own snapshot.
func (n *node) loadStaged(ctx context.Context, cfg integrity.LoaderConfig) bool {
	manifest := n.reloads.manifest
	n.reloads.manifest = nil
	if manifest == nil || n.reloads.identity != n.identity || n.logDamage != nil {
		return false
	}
	offer, err := snapshots.ReadOffer(manifest)
	if err == nil {
		err = n.beyondLog(offer.Index, offer.Term) // raft ran on after the staging
	}
	if err == nil {
		err = n.parts.loader.LoadStaged(ctx, cfg, offer.Index, manifest)
	}
	n.reloads.noteResult(err)
	if err == nil {
		n.machine.ExpectReceived()
		return true
	}
	if ctx.Err() == nil {
		n.Logger.Error("the leader's snapshot could not be loaded, so this member starts with its own and tries again later",
			"error", err, "pause", n.reloads.pause.String())
		n.Host.Collect(func() bool { return true }) // frees the part that was loaded
	}
	return false
}
