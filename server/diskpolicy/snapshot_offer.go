package diskpolicy

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/marks"
	"github.com/ballastdb/ballast/transport"
)

// OffersConfig configures Offers.
type OffersConfig struct {
	Log       *logstore.Store
	Snapshots *snapshots.RaftStore
	Machine   *fsm.FSM
	// QueueEmpty reports whether the state machine has nothing to do.
	QueueEmpty func() bool
	// Fail stops the member.
	Fail   func(error)
	Logger hclog.Logger
}

// Offers acts on the snapshots that a leader offers to this member, and on the refusals of those
// that this member offers.
type Offers struct {
	cfg OffersConfig
	// outgrown signals that a member refused this one's latest snapshot as too old. It has a buffer
	// of one.
	outgrown chan struct{}
	// cut runs once, when the log conflicts with the leader's snapshot.
	cut sync.Once
}

// NewOffers returns Offers.
func NewOffers(cfg OffersConfig) *Offers { return &Offers{cfg: cfg, outgrown: make(chan struct{}, 1)} }

// Judge compares an offered snapshot with the log and the state. Everything up to the
// snapshot's index is committed.
func (sn *Offers) Judge(index, term uint64) (transport.Verdict, error) {
	held, conflict, err := sn.cfg.Log.Contains(index, term)
	if err != nil {
		return transport.Wanted, err
	}
	newest, newestTerm := sn.cfg.Snapshots.NewestSnapshot()
	applied, _ := sn.cfg.Machine.Applied()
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

// CutLog stops this member, because its log has a different entry at the index of the leader's
// snapshot. The entries from there on were never committed, but raft cannot remove them while it
// runs. They are removed when the log is next opened. Only the first call has an effect.
func (sn *Offers) CutLog(index, term uint64) {
	sn.cut.Do(func() {
		if err := sn.cfg.Log.RequestCut(index, term); err != nil {
			sn.cfg.Logger.Error("the log conflicts with the leader's snapshot, but this could not be recorded", "index", index, "error", err)
			return // a log that cannot be written ends the process anyway
		}
		sn.cfg.Fail(fmt.Errorf("this member's log differs from the cluster's from index %d on, where the leader's snapshot has term %d; "+
			"start the member again: it then removes the entries that were never committed, and catches up", index, term))
	})
}

// NoteOutgrown records that a member needs a newer snapshot than this leader has.
func (sn *Offers) NoteOutgrown() {
	select {
	case sn.outgrown <- struct{}{}:
	default: // already recorded
	}
}

// newerWithin bounds the wait for a snapshot that a member needs. Raft keeps offering the current
// one.
const newerWithin = time.Minute

// TakeNewer takes a snapshot whenever a member needs a newer one, even if none is due, until ctx
// ends.
func (sn *Offers) TakeNewer(ctx context.Context, cadence *marks.Cadence) {
	for {
		select {
		case <-sn.outgrown:
		case <-ctx.Done():
			return
		}
		sn.takeNewer(ctx, cadence)
	}
}

func (sn *Offers) takeNewer(ctx context.Context, cadence *marks.Cadence) {
	ctx, cancel := context.WithTimeout(ctx, newerWithin)
	defer cancel()
	index, err := cadence.Take(ctx, 0)
	if err != nil {
		sn.cfg.Logger.Warn("a member needs a newer snapshot, but it could not be taken", "error", err)
		return
	}
	sn.cfg.Logger.Info("took a snapshot, because a member needed a newer one", "index", index)
}

// quietWithin bounds the wait for the state machine before a staged snapshot is installed.
const quietWithin = 5 * time.Second

// BeforeInstall runs before raft gets a staged snapshot, because raft's main loop then waits for
// the installation. It stops this member from taking its own snapshots, and waits until the state
// machine's queue, which goes first, is empty.
func (sn *Offers) BeforeInstall(ctx context.Context) (after func(), err error) {
	release, err := sn.cfg.Machine.PauseSnapshots(ctx)
	if err != nil {
		return nil, err
	}
	if err := quiet(ctx, sn.cfg.QueueEmpty); err != nil {
		release()
		return nil, err
	}
	return release, nil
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
