package node

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/server/diskpolicy"
	"github.com/ballastdb/ballast/server/status"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/marks"
)

// Rates for writing this member's own snapshots, in bytes per second. Writing starts at the initial
// rate and gains speed four times a second while callers are not disturbed. It never falls below
// the lowest rate, which a disk hardly notices and which bounds the time for the largest state. It
// never exceeds the limit: a faster write would end sooner but disturb callers more.
const (
	snapshotStart  = 32 << 20
	snapshotLowest = 16 << 20
	snapshotStep   = 4 << 20
	snapshotLimit  = 96 << 20
	// snapshotSlack is how much time a writer may make up for when it wakes up late, as it always
	// does on an overloaded machine.
	snapshotSlack = 100 * time.Millisecond
)

// snapshotting takes this member's snapshots, and receives those of a leader.
type snapshotting struct {
	*consensus
	proposing *proposing
	memory    *memoryWatch

	snapshotter  *marks.Snapshotter
	cadence      *marks.Cadence
	staging      *diskpolicy.Staging
	latencyRatio *pace.LatencyRatio // how much bulk work slows down callers
	offers       *diskpolicy.Offers
	eraser       *diskpolicy.Eraser
}

// paceSnapshots slows this member's own snapshots down for callers, unless their writes would then
// wait for the snapshot. Waits are short because of the lowest rate, so a writer can check after
// each wait whether to continue.
func (sn *snapshotting) paceSnapshots() func(bytes int) {
	bulk := func() bool { return sn.machine.Snapshotting() || sn.transport.Felt() }
	sn.latencyRatio = pace.NewLatencyRatio(sn.proposing.commits.Read, sn.logWrites, bulk)
	p := pace.New(pace.Config{
		Busy: func() float64 {
			return sn.transport.LatencyRatio()
		}, Limit: snapshotLimit, Minimum: snapshotLowest, Start: snapshotStart, Step: snapshotStep, Slack: snapshotSlack,
	})
	return func(bytes int) {
		if !sn.machine.SnapshotIsUrgent() {
			_ = p.Wait(context.Background(), bytes) // a context that does not end
		}
	}
}

// openStaging prepares for the snapshots of a leader.
func (sn *snapshotting) openStaging() error {
	sn.offers = diskpolicy.NewOffers(diskpolicy.OffersConfig{
		Log: sn.log, Snapshots: sn.snapshots, Machine: sn.machine, QueueEmpty: sn.queueEmpty, Fail: sn.fail, Logger: sn.Logger,
	})
	sn.staging = &diskpolicy.Staging{Stager: sn.snapshots, Room: sn.room.RoomToTakeIn, Fits: sn.memory.fits, Fatal: sn.Fatal}
	return nil
}

func (sn *snapshotting) startTakingNewer() error {
	sn.spawn("end taking snapshots that others need", func(ctx context.Context) { sn.offers.TakeNewer(ctx, sn.cadence) })
	return nil
}

func (sn *snapshotting) watchLatencies() error {
	sn.spawn("end the watch over latencies", sn.latencyRatio.Run)
	return nil
}

// startSnapshots takes a snapshot at every mark. It can stop only after raft, which answers it
// during its shutdown at the latest. A snapshot in progress ends with the state machine.
func (sn *snapshotting) startSnapshots() {
	sn.snapshotter = marks.NewSnapshotter(marks.SnapshotterConfig{
		Machine: sn.machine, Store: sn.snapshots, Raft: sn.raft, Room: sn.beforeSnapshot,
		RoomForWhole: sn.room.RoomFor(sn.dir.Snapshots()), Logger: sn.Logger.Named("snapshots"),
	})
	sn.spawn("end taking snapshots", sn.snapshotter.Run)
}

// startMarking commits snapshot marks while this member leads.
func (sn *snapshotting) startMarking() error {
	sn.cadence = marks.NewCadence(marks.CadenceConfig{
		Leading: func() bool { return sn.leading() && sn.machine.MarkerTerm() == sn.raft.CurrentTerm() },
		Weight:  sn.machine.SnapshotStats, Settings: sn.machine.Upkeep, Propose: sn.proposing.proposer.Mark, Taken: sn.snapshotter.Taken,
		Members: sn.snapshotProgress,
		Logger:  sn.Logger.Named("marks"),
	})
	sn.spawn("end committing marks", sn.cadence.Run)
	return nil
}

// startErasing removes the erased values of labels from this member's files.
func (sn *snapshotting) startErasing() error {
	sn.eraser = &diskpolicy.Eraser{
		Newest: func() (erasure uint64) {
			sn.machine.Read(func(s *ledger.State) { erasure = s.NewestErasure() })
			return erasure
		},
		SnapshotIndex: sn.snapshots.NewestIndex,
		Retention:     func() time.Duration { return sn.machine.Upkeep().LogRetentionTime },
		Log:           sn.log, TakeWhole: sn.snapshotter.TakeWhole, PackBefore: sn.snapshots.Store.PackBefore,
		Turn: sn.turn, Notes: sn.dir, Logger: sn.Logger.Named("eraser"),
	}
	sn.spawn("end removing erased values", sn.eraser.Run)
	return nil
}

// turn implements diskpolicy.Eraser.Turn. The leader goes first, because it learns of an erasure
// first.
func (sn *snapshotting) turn() (ahead int, write time.Duration) {
	_, leader := sn.raft.LeaderWithID()
	for _, s := range sn.servers() {
		if sn.id != leader && (s.ID == leader || s.ID < sn.id) {
			ahead++
		}
	}
	return ahead, sn.log.Writes().Last
}

func (sn *snapshotting) snapshotFacts() *status.SnapshotFacts {
	st := sn.snapshotter.Status()
	f := &status.SnapshotFacts{
		Taken: st.Taken, Skipped: st.Skipped, Failed: st.Failed, Took: st.Took, Written: st.Bytes,
		FailedInARow: st.FailedInARow, Cause: st.Cause, Delay: st.Delay, Reloads: sn.reloads.count.Load(),
		Writing: st.Writing, WritingPages: st.Pages, WritingOf: st.OfPages,
	}
	d, ok := sn.snapshots.Describe()
	if !ok {
		return f
	}
	f.Index = d.Index
	f.Term = d.Term
	f.Pages = d.Pages
	f.Bytes = d.Bytes
	f.Packs = len(d.Packs)
	f.PackBytes = d.PackBytes
	if info, err := os.Stat(filepath.Join(sn.dir.Snapshots(), snapshots.ManifestFile(d.Index, d.Term))); err == nil {
		f.At = info.ModTime()
	}
	return f
}

// beforeSnapshot returns nil if this member may write its own snapshot.
func (sn *snapshotting) beforeSnapshot(bytes uint64) error {
	err := sn.room.RoomForSnapshot(bytes)
	if err == nil {
		sn.owner().RaiseFormat(sn.machine.ClusterVersion())
	}
	return err
}

// queueEmpty reports whether the state machine has nothing to do.
func (sn *snapshotting) queueEmpty() bool {
	// One batch may have left the queue without having begun, but not more.
	return sn.raft.Stats()["fsm_pending"] == "0" && sn.countingFSM.done.Load() == sn.countingFSM.begun.Load()
}
