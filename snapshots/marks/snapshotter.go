package marks

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/snapshots"
)

// Raft is the part of *raft.Raft that a Snapshotter uses.
type Raft interface{ Snapshot() raft.SnapshotFuture }

// SnapshotterConfig configures a Snapshotter.
type SnapshotterConfig struct {
	Machine *fsm.FSM
	Store   *snapshots.RaftStore
	Raft    Raft
	Logger  hclog.Logger
	// Room returns an error if the disk has no room for a snapshot of about this size. nil: room
	// is not checked.
	Room func(bytes uint64) error
	// RoomForWhole is like Room, for the snapshot of TakeWhole, which can wait.
	RoomForWhole func(bytes uint64) error
	// Clock measures how long a snapshot takes. Default time.Now.
	Clock func() time.Time
}

// Status describes a member's snapshots since its process started.
type Status struct {
	// Index and Term identify the newest snapshot. They are 0 if there is none.
	Index, Term uint64
	// Taken, Failed and Skipped count marks. After a failure, the next mark makes up for it.
	Taken, Failed, Skipped uint64
	// Writing is the index of the mark that is being written, or 0. Pages of its OfPages pages are
	// done.
	Writing, Pages, OfPages uint64
	// Bytes is how much the newest successful snapshot wrote into its pack. Took is how long it
	// took, starting when the mark was picked up.
	Bytes uint64
	Took  time.Duration
	// Error is the newest failure, or nil.
	Error error
	// FailedInARow counts the failures since the last success, and Cause is the newest of them. A
	// snapshot that has given way to something else is not counted.
	FailedInARow uint64
	Cause        error
	// Delay is how long log entries have waited for snapshots in all.
	Delay time.Duration
}

// Snapshotter takes a snapshot at every mark that the state machine pins. Run is its only
// goroutine.
type Snapshotter struct {
	cfg SnapshotterConfig

	// saved is Mark.Changed of the newest mark that was published, and damaged is the damaged
	// snapshot's index at the last check. Only Run uses them.
	saved, damaged uint64
	// request waits for the next mark, or is nil. See Outdated for outdated.
	request  atomic.Pointer[request]
	outdated atomic.Uint64

	mu     sync.Mutex
	status Status
	failed uint64 // newest mark whose snapshot failed
	pages  atomic.Uint64
	// changed is closed and replaced after each mark.
	changed chan struct{}
}

// NewSnapshotter returns a Snapshotter, which does nothing until Run.
func NewSnapshotter(cfg SnapshotterConfig) *Snapshotter {
	if cfg.Clock == nil {
		cfg.Clock = time.Now
	}
	return &Snapshotter{cfg: cfg, changed: make(chan struct{})}
}

// Run takes snapshots until ctx ends. It then gives up the one that is being written.
func (s *Snapshotter) Run(ctx context.Context) {
	check := time.NewTimer(damageCheck)
	defer check.Stop()
	for {
		select {
		case m := <-s.cfg.Machine.Marks():
			if r := s.request.Load(); r != nil && m.Index() > r.after && s.request.CompareAndSwap(r, nil) {
				r.result <- s.take(ctx, m, r)
			} else {
				_ = s.take(ctx, m, &request{}) // the next mark makes up for a failure
			}
		case <-check.C:
			check.Reset(s.replaceDamaged(ctx))
		case <-ctx.Done():
			return
		}
	}
}

const (
	// damageCheck is how long a damaged snapshot waits for the leader's mark, at least.
	damageCheck = 2 * time.Second
	// damageRetry is the pause after an attempt to replace it without a mark.
	damageRetry = 10 * time.Second
)

// replaceDamaged takes a snapshot without a mark if the newest one has been damaged since the last
// call. It returns the time until the next call.
func (s *Snapshotter) replaceDamaged(ctx context.Context) time.Duration {
	before := s.damaged
	s.damaged = s.cfg.Store.Store.DamagedIndex()
	if s.damaged == 0 || s.damaged != before {
		return damageCheck
	}
	m, err := s.cfg.Machine.PinExact()
	if err != nil { // a mark or an install is under way, and replaces the snapshot
		return damageCheck
	}
	_ = s.take(ctx, m, &request{}) // the next call tries again
	return damageRetry
}

// Status returns the current status.
func (s *Snapshotter) Status() Status {
	s.mu.Lock()
	status := s.status
	s.mu.Unlock()
	status.Index, status.Term = s.cfg.Store.NewestSnapshot()
	status.Skipped = s.cfg.Machine.SnapshotStats().Skipped
	if status.Writing > 0 {
		status.Pages = min(s.pages.Load(), status.OfPages)
	}
	return status
}

// Taken waits until no mark is being written. It returns the newest snapshot's index if that is at
// least index, otherwise 0. If the snapshot at index failed, the error says why.
func (s *Snapshotter) Taken(ctx context.Context, index uint64) (uint64, error) {
	for {
		s.mu.Lock()
		changed, failed, why := s.changed, s.failed, s.status.Error
		s.mu.Unlock()
		at, _ := s.cfg.Store.NewestSnapshot()
		switch {
		case index > 0 && at >= index:
			return at, nil
		case index > 0 && failed == index:
			return 0, fmt.Errorf("snapshot of index %d: %w", index, why)
		case !s.cfg.Machine.Snapshotting():
			return 0, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
}

// take handles one mark, and logs how that went.
func (s *Snapshotter) take(ctx context.Context, m *fsm.Mark, r *request) error {
	s.mu.Lock()
	s.status.Writing, s.status.OfPages = m.Index(), m.Pages()
	s.pages.Store(0)
	s.mu.Unlock()
	began := s.cfg.Clock()
	written, err := s.publish(ctx, m, r.whole)
	s.note(m, written, s.cfg.Clock().Sub(began), err)
	if r.whole && err == nil {
		r.pack, err = s.wholePack()
	}
	m.Release()
	s.mu.Lock() // waiting callers now see the result and that the mark is released
	defer s.mu.Unlock()
	close(s.changed)
	s.changed = make(chan struct{})
	return err
}

// publish writes the snapshot and makes raft publish it.
func (s *Snapshotter) publish(ctx context.Context, m *fsm.Mark, whole bool) (written uint64, err error) {
	prepare, pages := s.cfg.Store.Prepare, min(m.Changed()-s.saved, m.Pages()) // with those of marks that were skipped or failed
	if whole {
		prepare = s.cfg.Store.PrepareWhole // TakeWhole has checked the room for the other pages
	}
	if s.cfg.Room != nil {
		if err := s.cfg.Room(estimate(m, pages)); err != nil {
			return 0, err
		}
	}
	work := pace.Slices{Job: pace.Snapshot}
	rest := func() {
		if !m.Urgent() {
			work.Rest()
		}
	}
	ended := func() error {
		rest()
		return errors.Join(ctx.Err(), m.Err())
	}
	p, err := prepare(m.Index(), m.Term(), m.ClusterVersion(), ended)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, p.Drop()) }()
	p.Configured(m.Configuration())
	if err := m.Write(counted{p, &s.pages, rest}); err != nil {
		return 0, err
	}
	if err := p.Seal(); err != nil {
		return 0, err
	}
	if err := s.offer(ctx, m); err != nil {
		return 0, errors.Join(err, m.Err()) // raft's own error has the cause only as text
	}
	s.saved = m.Changed()
	return p.Written(), nil
}

// estimate returns about how many bytes a snapshot writes for so many pages.
func estimate(m *fsm.Mark, pages uint64) uint64 {
	bytes := pages * page.Size
	if snapshots.Compresses(m.ClusterVersion()) {
		return bytes / compression
	}
	return bytes
}

// offer makes raft publish the mark. It returns when raft has noted the snapshot or shuts down.
// Until then the mark stays pinned: see fsm.PauseSnapshots. Raft refuses while a committed
// configuration is not applied here yet. offer then waits for that and asks again.
func (s *Snapshotter) offer(ctx context.Context, m *fsm.Mark) error {
	// The first error may have another cause. If a snapshot could not be published, it is given up,
	// and asking again is refused.
	var before error
	for {
		applied := s.cfg.Machine.SnapshotStats().Configuration
		m.Offer()
		err := s.cfg.Raft.Snapshot().Error()
		if err == nil {
			return nil
		}
		if !s.configured(ctx, m, applied) {
			return errors.Join(before, err)
		}
		before = err
	}
}

// configured waits briefly until a newer configuration than the given one is applied.
func (s *Snapshotter) configured(ctx context.Context, m *fsm.Mark, behind uint64) bool {
	for range settling {
		switch {
		case m.Err() != nil:
			return false
		case s.cfg.Machine.SnapshotStats().Configuration > behind:
			return true
		case wait.For(ctx, settlingTick) != nil:
			return false
		}
	}
	return false
}

// How long configured waits: a number of ticks. A healthy state machine applies a committed
// configuration sooner.
const (
	settling     = 100
	settlingTick = 5 * time.Millisecond
)

// counted is a sink that counts pages, and rests between them.
type counted struct {
	*snapshots.Prepared
	pages *atomic.Uint64
	rest  func()
}

// Page implements fsm.PageSink.
func (c counted) Page(p page.Page) error {
	c.pages.Add(1)
	c.rest()
	return c.Prepared.Page(p)
}

func (s *Snapshotter) note(m *fsm.Mark, written uint64, took time.Duration, err error) {
	s.mu.Lock()
	s.status.Writing, s.status.OfPages = 0, 0
	s.status.Delay += m.Delay()
	if err == nil {
		s.status.Taken++
		s.status.Bytes, s.status.Took = written, took
		s.status.FailedInARow, s.status.Cause = 0, nil
	} else {
		s.status.Failed++
		s.status.Error, s.failed = err, m.Index()
		if !givenUp(err) {
			s.status.FailedInARow++
			s.status.Cause = err
		}
	}
	s.mu.Unlock()

	log := s.cfg.Logger.With("index", m.Index(), "term", m.Term(), "took", took)
	if delay := m.Delay(); delay > 0 {
		log.Warn("writes were slowed down, because there was little memory for the records that changed during the snapshot; "+
			"if this happens often, give the member more memory", "waited", delay)
	}
	switch {
	case err == nil:
		log.Info("took a snapshot", "bytes", written)
	case givenUp(err):
		log.Info("a snapshot is given up", "reason", err)
	default:
		log.Error("no snapshot could be taken at this mark; this member will try again at the next mark", "error", err)
	}
}

// givenUp reports whether the snapshot gave way to something else, which is not a failure.
func givenUp(err error) bool {
	return errors.Is(err, fsm.ErrPaused) || errors.Is(err, fsm.ErrShuttingDown) || errors.Is(err, fsm.ErrReplaced) ||
		errors.Is(err, context.Canceled) || errors.Is(err, raft.ErrRaftShutdown)
}
