package leader

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

// ClockConfig configures a Clock. Zero times mean the defaults.
type ClockConfig struct {
	// Own returns this member's clock, which may be wrong. Elapsed returns the time since a fixed
	// moment and never jumps.
	Own     func() time.Time
	Elapsed func() time.Duration
	Raft    cluster.Raft
	LocalID raft.ServerID
	Members ClockReader
	Logger  hclog.Logger
	// State says whether the cluster has a test clock. nil: it has none.
	State TestClockState
	// StepLimit is the largest step forward that the time follows by itself. 0: there is no limit.
	StepLimit time.Duration
	// Timeout bounds reading the clocks. Default 500 ms.
	Timeout time.Duration
	// Grace is how long to wait for voters beyond a majority. Default 20 ms.
	Grace time.Duration
	// Tolerance is how far this member's clock may be off before a warning is logged. Default 2 s.
	Tolerance time.Duration
}

// Clock is the cluster's time. It follows the median of the voters' clocks, so that no single wrong
// clock can change it.
//
//	time = offset + elapsed
//
// The leader adjusts the offset regularly, and in between only elapsed time counts. If the median
// is ahead, the time steps forward to it, unless that is further than StepLimit: see clock_step.go.
// If the median is behind, the time runs at half speed. The other members take the time from their
// leader, and continue it when they are elected: see clock_follow.go.
//
// If the cluster has a test clock, its time counts instead: see clock_stopped.go.
type Clock struct {
	cfg   ClockConfig
	start atomic.Int64 // see StartAt
	// reading is held while the voters' clocks are read, so that readings take effect in order.
	reading wait.Mutex
	// readErr is the error of the last reading. reading guards it.
	readErr error

	mu   sync.Mutex
	term uint64 // for which the offset was set; 0: never
	// known is set once a majority of the clocks has agreed, here or at a leader. Until then there
	// is no time to compare a step with.
	known    bool
	offset   time.Duration // Unix time minus elapsed
	median   time.Duration // the same for the median of the voters' clocks
	adjusted time.Duration // elapsed time at the last setting
	logTime  int64         // latest seen, Unix nanoseconds
	seenAt   time.Duration // elapsed time when it was first seen
	view     clocks        // the last reading of the voters' clocks
	readings uint64        // how many readings have begun
	own      time.Duration // offset of this member's clock at the last reading
	jumpedAt time.Duration // elapsed time when a reading last found that offset changed
}

// NewClock returns a Clock that shows the member's own time until it is set.
func NewClock(cfg ClockConfig) *Clock {
	cfg.Timeout = cmp.Or(cfg.Timeout, 500*time.Millisecond)
	cfg.Grace = cmp.Or(cfg.Grace, 20*time.Millisecond)
	cfg.Tolerance = cmp.Or(cfg.Tolerance, 2*time.Second)
	if cfg.Elapsed == nil {
		start := time.Now()
		cfg.Elapsed = func() time.Duration { return time.Since(start) }
	}
	return &Clock{cfg: cfg}
}

// Now returns the cluster's time. It is safe for concurrent use.
func (c *Clock) Now() time.Time {
	if at := c.TestTime(); at != 0 {
		return time.Unix(0, at)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term == 0 && !c.known {
		return c.cfg.Own()
	}
	return time.Unix(0, int64(c.offset+c.cfg.Elapsed()))
}

// Ready reports whether the time was set for term.
func (c *Clock) Ready(term uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.term >= term
}

// Observe records the log time of the state, in Unix nanoseconds. It shows how far the last
// leader's stamps have come.
func (c *Clock) Observe(logTime int64) {
	if c.TestTime() != 0 {
		return // it says nothing about the voters' clocks
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if logTime > c.logTime {
		c.logTime, c.seenAt = logTime, c.cfg.Elapsed()
	}
}

// Set reads the voters' clocks and sets the time for term, or adjusts it if it was already set.
// Callers that wait at the same time share one reading, which begins after their calls. After an
// error, the time is unchanged.
func (c *Clock) Set(ctx context.Context, term uint64) error {
	c.mu.Lock()
	before := c.readings
	c.mu.Unlock()
	if err := c.reading.LockWithin(ctx); err != nil {
		return err
	}
	defer c.reading.Unlock()
	if !c.beginReading(term, before) {
		return c.readErr
	}
	own := c.ownOffset()
	view, err := c.readVoters(ctx)
	c.readErr = err
	if err != nil {
		return err
	}
	if off := own - c.adjust(term, view, own); off.Abs() > c.cfg.Tolerance {
		c.cfg.Logger.Warn("this member's clock is off: correct it; proposals carry the median of the voters' clocks", "off", off)
	}
	return nil
}

// beginReading reports whether a caller still needs a reading. before is how many readings had
// begun when it called.
func (c *Clock) beginReading(term, before uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term > term || c.term == term && c.readings > before {
		return false
	}
	c.readings++
	return true
}

// adjust moves the time towards a reading of the voters' clocks, and returns the median's offset.
func (c *Clock) adjust(term uint64, view clocks, own time.Duration) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Elapsed()
	low, high, _ := view.bounds()
	if c.term != term {
		c.beginTerm(term, view.stamps, low, now)
	}
	if !c.known {
		c.median = c.offset
	}
	// The median moves only as far as a majority proves. So one wrong clock changes nothing even if
	// another voter does not answer.
	c.median = min(max(c.median, low), high)
	if step := c.median - c.offset; !c.tooFarBehind() {
		c.offset += max(step, -(now-c.adjusted)/2)
		if c.known && step > c.cfg.Tolerance {
			c.cfg.Logger.Info("the voters' clocks have stepped forward, and log time follows them", "step", step)
		}
	}
	c.known = c.known || view.settled(c.cfg.Tolerance)
	if (own - c.own).Abs() > c.cfg.Tolerance {
		c.jumpedAt = now
	}
	c.own = own
	c.view, c.adjusted = view, now
	return c.median
}

// beginTerm chooses the time from which a term starts. A member that has heard no leader since its
// start takes the time for stamps from the other voters. Only if none knows that time do the clocks
// decide. The caller holds mu.
func (c *Clock) beginTerm(term uint64, stamps []time.Duration, low, now time.Duration) {
	c.term = term
	switch {
	case c.known:
	case len(stamps) > 0:
		c.known, c.adjusted = true, now
		c.offset = slices.Max(stamps)
		c.median = c.offset
	default:
		c.offset, c.adjusted = low, now
	}
	if c.logTime > 0 {
		// The last leader's time, continued to now. After a restart, the log is read faster than it
		// was written, so this lies in the past.
		c.offset = max(c.offset, time.Duration(c.logTime)-c.seenAt)
	}
}
