package node

import (
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/transport"
)

// judgeOffer compares an offered snapshot with the log and the state. Everything up to the
// snapshot's index is committed.
func (sn *snapshotting) judgeOffer(index, term uint64) (transport.Verdict, error) {
	held, conflict, err := sn.log.Contains(index, term)
	if err != nil {
		return transport.Wanted, err
	}
	newest, newestTerm := sn.snapshots.NewestSnapshot()
	applied, _ := sn.machine.Applied()
	switch {
	case held, newest == index && newestTerm == term:
		return transport.InLog, nil
	case applied >= index, newest >= index:
		return transport.Outgrown, nil
	case conflict:
		return transport.Conflicting, nil
	}
	return transport.Wanted, nil
}

// cutLog stops this member, because its log has a different entry at the index of the leader's
// snapshot. The entries from there on were never committed, but raft cannot remove them while it
// runs. They are removed when the log is next opened. Only the first call has an effect.
func (sn *snapshotting) cutLog(index, term uint64) {
	sn.cut.Do(func() {
		if err := sn.log.RequestCut(index, term); err != nil {
			sn.Logger.Error("the log conflicts with the leader's snapshot, but this could not be recorded", "index", index, "error", err)
			return // a log that cannot be written ends the process anyway
		}
		sn.failed <- fmt.Errorf("this member's log differs from the cluster's from index %d on, where the leader's snapshot has term %d; "+
			"start it again: it removes the entries that were never committed, and catches up", index, term)
	})
}

// noteOutgrown records that a member needs a newer snapshot than this leader has.
func (sn *snapshotting) noteOutgrown() {
	select {
	case sn.outgrown <- struct{}{}:
	default: // already recorded
	}
}

// newerWithin bounds the wait for a snapshot that a member needs. Raft keeps offering the current
// one.
const newerWithin = time.Minute

// startTakingNewer takes a snapshot when a member needs a newer one, even if none is due.
func (sn *snapshotting) startTakingNewer() error {
	sn.spawn("end taking snapshots that others need", func(ctx context.Context) {
		for {
			select {
			case <-sn.outgrown:
			case <-ctx.Done():
				return
			}
			sn.takeNewer(ctx)
		}
	})
	return nil
}

func (sn *snapshotting) takeNewer(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, newerWithin)
	defer cancel()
	index, err := sn.cadence.Take(ctx, 0)
	if err != nil {
		sn.Logger.Warn("a member needs a newer snapshot, but it could not be taken", "error", err)
		return
	}
	sn.Logger.Info("took a snapshot, because a member needed a newer one", "index", index)
}

// quietWithin bounds the wait for the state machine before a staged snapshot is installed.
const quietWithin = 5 * time.Second

// beforeInstall runs before raft gets a staged snapshot, because raft's main loop then waits for
// the installation. It stops this member from taking its own snapshots, and waits until the state
// machine's queue, which goes first, is empty.
func (sn *snapshotting) beforeInstall(ctx context.Context) (after func(), err error) {
	release, err := sn.machine.PauseSnapshots(ctx)
	if err != nil {
		return nil, err
	}
	if err := quiet(ctx, sn.queueEmpty); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// queueEmpty reports whether the state machine has nothing to do.
func (sn *snapshotting) queueEmpty() bool {
	// One batch may have left the queue without having begun, but not more.
	return sn.raft.Stats()["fsm_pending"] == "0" && sn.countingFSM.done.Load() == sn.countingFSM.begun.Load()
}

// quiet waits until the queue is empty.
func quiet(ctx context.Context, empty func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, quietWithin,
		fmt.Errorf("the state machine is still busy with its queue after %v; the snapshot stays staged", quietWithin))
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !empty() && guard.On("install-queue") {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
