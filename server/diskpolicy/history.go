package diskpolicy

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/status"
)

// History keeps the journal small on the disk, and forecasts when it will have filled the disk.
type History struct {
	Machine *fsm.FSM
	Room    *Room
	// Missing returns how many bytes of the journal are still to be fetched from other members.
	Missing func() uint64
	Logger  hclog.Logger
	// Now returns the time of day. Only WatchGrowth needs it.
	Now func() time.Time

	growth atomic.Pointer[resources.Growth] // nil: not measured yet
}

// ReclaimWhenLow removes expired history at once while the disk is low, until ctx ends.
func (h *History) ReclaimWhenLow(ctx context.Context) {
	for wait.For(ctx, spaceTick) == nil {
		if h.Room.Space.State().Level >= resources.Low {
			h.Machine.ReclaimEarly()
		}
	}
}

// compressRetry is the pause after a segment could not be compressed.
const compressRetry = time.Minute

// CompressJournal compresses finished segments until ctx ends. That frees space, so it goes on
// while the disk is low, as long as one more segment fits.
func (h *History) CompressJournal(ctx context.Context) {
	for pause := spaceTick; wait.For(ctx, pause) == nil; {
		pause = spaceTick
		if disk := h.Room.Space.StateOf(h.Room.dir.Journal()); disk.Size > 0 && disk.Free < journal.DefaultSegmentBytes {
			continue
		}
		more, err := h.Machine.CompressJournal(ctx)
		switch {
		case err != nil && ctx.Err() == nil:
			h.Logger.Warn("a segment of the journal stays uncompressed for now", "error", err)
			pause = compressRetry
		case more:
			pause = time.Millisecond
		}
	}
}

// growthTick is how often the growth of history is measured.
const growthTick = 10 * time.Second

// WatchGrowth measures the growth of history until ctx ends. If entries cannot be read, the last
// result stays.
func (h *History) WatchGrowth(ctx context.Context) {
	for wait.For(ctx, growthTick) == nil {
		growth, err := h.Machine.JournalGrowth(ctx, cmp.Or(h.Machine.TestTime(), h.Now().UnixNano()))
		if err == nil {
			h.growth.Store(&growth)
		}
	}
}

// GrowthFacts returns when history will have filled the disk.
func (h *History) GrowthFacts() (f status.GrowthFacts) {
	if growth := h.growth.Load(); growth != nil {
		f.PerDay = uint64(growth.PerDay)
		missing := h.Machine.JournalSpace(float64(h.Missing()))
		entries, indexes := h.Room.Space.StateOf(h.Room.dir.Journal()), h.Room.Space.StateOf(h.Room.dir.Index())
		f.Volume, f.Left, f.Fills = growth.Soonest(entries, indexes, h.Machine.IndexPart(), uint64(missing))
	}
	return f
}

// ExpireWithLeader lets history expire by the leader's reports while the disk is low, until ctx
// ends. A full disk takes no log and a low one no snapshot, so the expiry might never arrive.
func (h *History) ExpireWithLeader(ctx context.Context, expiredAtLeader func() uint64) {
	for wait.For(ctx, spaceTick) == nil {
		if h.Room.RoomToTakeIn() == nil {
			continue
		}
		err := h.Machine.ExpireAhead(expiredAtLeader())
		if err != nil {
			h.Logger.Debug("expired entries stay on the disk for now", "error", err)
		}
	}
}
