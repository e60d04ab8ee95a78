package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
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
	staging      *staging
	latencyRatio *pace.LatencyRatio // how much bulk work slows down callers
	// outgrown signals that a member refused this one's latest snapshot as too old. It has a buffer
	// of one.
	outgrown chan struct{}
	// cut runs once, when the log conflicts with the leader's snapshot.
	cut sync.Once
}

// paceSnapshots slows this member's own snapshots down for callers. Waits are short because of the
// lowest rate, so a writer can check after each wait whether to continue.
func (sn *snapshotting) paceSnapshots() func(bytes int) {
	bulk := func() bool { return sn.machine.Snapshotting() || sn.transport.Felt() }
	sn.latencyRatio = pace.NewLatencyRatio(sn.proposing.commits.Read, sn.logWrites, bulk)
	p := pace.New(pace.Config{
		Busy: func() float64 {
			return sn.transport.LatencyRatio()
		}, Limit: snapshotLimit, Minimum: snapshotLowest, Start: snapshotStart, Step: snapshotStep, Slack: snapshotSlack,
	})
	return func(bytes int) { _ = p.Wait(context.Background(), bytes) } // a context that does not end
}

func (sn *snapshotting) openStaging() error {
	sn.staging = &staging{Stager: sn.snapshots, room: sn.room.roomToTakeIn, fits: sn.memory.fits, fatal: sn.Fatal}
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
		Machine: sn.machine, Store: sn.snapshots, Raft: sn.raft, Room: sn.beforeSnapshot, Logger: sn.Logger.Named("snapshots"),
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

// stateOwner adapts the state machine for the snapshots.
type stateOwner struct{ machine *fsm.FSM }

// Receive implements snapshots.Owner.
func (o stateOwner) Receive(meta []byte, digest page.Digest) (snapshots.Receiver, error) {
	r, err := o.machine.Receive(meta, digest)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// roomForSnapshot returns nil if this member may write its own snapshot. On a low disk, it may if
// the snapshot fits, because the log can then be cut.
func (sn *snapshotting) roomForSnapshot() error {
	s := sn.room.space.State()
	if s.Level <= resources.Ample {
		return nil
	}
	weight := sn.machine.SnapshotStats().SnapshotBytes
	if s.Level == resources.Low && s.Free >= weight+s.Low/2 {
		return nil
	}
	return fmt.Errorf("%w: %s free, and a snapshot would write about %s: free some space",
		errNoRoom, render.Bytes(s.Free), render.Bytes(weight))
}

func (sn *snapshotting) snapshotFacts() *status.SnapshotFacts {
	st := sn.snapshotter.Status()
	f := &status.SnapshotFacts{
		Taken: st.Taken, Skipped: st.Skipped, Failed: st.Failed, Took: st.Took, Written: st.Bytes,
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
