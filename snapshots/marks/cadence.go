package marks

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/snapshots"
)

// writeFactor is how many times the size of the log a snapshot may write. The id of a credit alone
// adds 2.2 times as much to the state as the credit adds to the log. With a smaller factor, a
// snapshot of callers' operations would never be due.
const writeFactor = 3

const (
	// compression is roughly how many times smaller a compressed snapshot is than its pages.
	compression = 4
	// shortLog is how much log a restart applies in a few seconds. Below that, more frequent
	// snapshots are not worth their processor time.
	shortLog = 128 << 20
)

// cost returns how many bytes a snapshot counts for against the log.
func cost(w fsm.SnapshotStats) uint64 {
	if snapshots.Compresses(w.ClusterVersion) && w.LogBytes >= shortLog {
		return w.SnapshotBytes / compression
	}
	return w.SnapshotBytes
}

// Reason says why a mark is due.
type Reason string

// Reasons.
const (
	NotDue  Reason = ""
	Weight  Reason = "the log weighs what a snapshot writes"
	MaxLog  Reason = "the log reached its bound"
	Request Reason = "a member needs a newer snapshot"
	Expiry  Reason = "a snapshot frees more history than it writes"
)

// Members is what the leader knows about all members' snapshots.
type Members struct {
	// Writing means that less than a majority of the voters has finished the newest mark, and that
	// some voters that respond are still writing it.
	Writing bool
	// Outdated is the highest index after which a member needs a mark. 0: none.
	Outdated uint64
}

// Due returns why a mark is due, or NotDue. No mark is due while one is being written here, because
// this member would skip it. A member's request is met by any mark after the outdated index.
func Due(w fsm.SnapshotStats, s upkeep.Settings, outdated uint64) Reason {
	switch {
	case w.Busy:
	case outdated > 0 && outdated >= w.Mark:
		return Request
	case w.LogBytes >= s.SnapshotMaxLogBytes:
		return MaxLog
	case w.LogBytes >= s.SnapshotMinLogBytes && w.LogBytes*writeFactor >= cost(w):
		return Weight
	case w.ExpiredBytes > w.SnapshotBytes:
		return Expiry
	}
	return NotDue
}

// CadenceConfig configures a Cadence. Zero durations mean the defaults.
type CadenceConfig struct {
	// Leading reports whether this member leads and has applied everything that was committed
	// before its term.
	Leading func() bool
	// Weight and Settings return the state machine's values.
	Weight   func() fsm.SnapshotStats
	Settings func() upkeep.Settings
	// Members returns how far all members are with the mark at an index. Default: nothing is known.
	Members func(mark uint64) Members
	// Propose commits a mark and returns its index once it is applied here.
	Propose func(context.Context) (index uint64, err error)
	// Taken waits until no mark is being written here. It returns the newest snapshot's index if
	// that is at least index, otherwise 0.
	Taken  func(ctx context.Context, index uint64) (uint64, error)
	Logger hclog.Logger
	// Tick is the time between two checks. Default 100 ms.
	Tick time.Duration
	// Timeout limits one proposal. Default 5 s.
	Timeout time.Duration
	// Patience is how long a due mark waits for members that are still writing the previous one.
	// Default 1 min.
	Patience time.Duration
	// Now is the clock for Patience. Default time.Now.
	Now func() time.Time
}

// Cadence commits a leader's marks when they are due. Run is its only goroutine.
type Cadence struct {
	cfg CadenceConfig
	// waits is since when a due mark has been waiting for members, and after is the index of the
	// previous mark. Only Run uses them.
	waits time.Time
	after uint64
}

// NewCadence returns a Cadence, which does nothing until Run.
func NewCadence(cfg CadenceConfig) *Cadence {
	if cfg.Tick == 0 {
		cfg.Tick = 100 * time.Millisecond
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = 5 * time.Second
	}
	if cfg.Patience == 0 {
		cfg.Patience = time.Minute
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Members == nil {
		cfg.Members = func(uint64) Members { return Members{} }
	}
	return &Cadence{cfg: cfg}
}

// Run commits marks until ctx ends.
func (c *Cadence) Run(ctx context.Context) {
	for {
		c.step(ctx)
		select {
		case <-time.After(wait.UntilTick(c.cfg.Tick)):
		case <-ctx.Done():
			return
		}
	}
}

// step commits a mark if one is due. After a failure, the next step tries again if this member
// still leads.
func (c *Cadence) step(ctx context.Context) {
	if !c.cfg.Leading() {
		return
	}
	w := c.cfg.Weight()
	members := c.cfg.Members(w.Mark)
	reason := Due(w, c.cfg.Settings(), members.Outdated)
	if reason == NotDue || members.Writing && c.wait(&w) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	index, err := c.cfg.Propose(ctx)
	if err != nil {
		c.cfg.Logger.Warn("cannot commit a snapshot mark", "reason", reason, "error", err)
		return
	}
	c.cfg.Logger.Info("snapshot mark", "index", index, "reason", reason, "after", w.Mark, "log_bytes", w.LogBytes,
		"snapshot_bytes", w.SnapshotBytes)
}

// wait reports whether a due mark must wait for members that are still writing the previous one.
// They would skip it, and would then have fewer pages for members that catch up.
func (c *Cadence) wait(w *fsm.SnapshotStats) bool {
	now := c.cfg.Now()
	if c.after != w.Mark || c.waits.IsZero() {
		c.waits, c.after = now, w.Mark
	}
	if now.Sub(c.waits) < c.cfg.Patience {
		return true
	}
	c.cfg.Logger.Warn("stopped waiting for members that are still writing the previous snapshot; they will skip the next snapshot",
		"last", w.Mark,
		"waited", now.Sub(c.waits))
	return false
}

// ErrNotTaken: the mark is committed, but this member could not take a snapshot of it.
var ErrNotTaken = errors.New("this member could not take the requested snapshot")

// maxTakes limits how many marks Take commits. Each can be skipped because another one is being
// written.
const maxTakes = 3

// Take waits until this member has a snapshot at notBefore or later, and returns its index. If
// there is none, and none is being written, it commits a mark even if none is due. Before that, it
// waits up to Patience for other members to finish the previous mark. If notBefore is 0, it always
// commits a mark.
func (c *Cadence) Take(ctx context.Context, notBefore uint64) (index uint64, err error) {
	if notBefore > 0 {
		if index, err := c.cfg.Taken(ctx, notBefore); index > 0 || err != nil {
			return index, err
		}
	}
	for range maxTakes {
		if _, err := c.cfg.Taken(ctx, 0); err != nil { // otherwise the mark would be skipped
			return 0, err
		}
		if err := c.othersDone(ctx); err != nil {
			return 0, err
		}
		mark, err := c.cfg.Propose(ctx)
		if err != nil {
			return 0, err
		}
		if index, err := c.cfg.Taken(ctx, mark); index > 0 || err != nil {
			return index, err
		}
	}
	return 0, ErrNotTaken
}

// othersDone waits, at most for Patience, until enough members have finished the newest mark and
// would not skip the next one.
func (c *Cadence) othersDone(ctx context.Context) error {
	began := c.cfg.Now()
	for c.cfg.Members(c.cfg.Weight().Mark).Writing && c.cfg.Now().Sub(began) < c.cfg.Patience {
		if err := wait.For(ctx, c.cfg.Tick); err != nil {
			return err
		}
	}
	return nil
}

// Mark commits a mark even if none is due, and returns its index without waiting for the snapshot.
func (c *Cadence) Mark(ctx context.Context) (index uint64, err error) { return c.cfg.Propose(ctx) }
