package node

import (
	"cmp"
	"context"
	"time"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/status"
)

// reclaimWhenLow removes expired history at once while the disk is low, until ctx ends.
func (bf *backfilling) reclaimWhenLow(ctx context.Context) {
	for wait.For(ctx, spaceTick) == nil {
		if bf.room.space.State().Level >= resources.Low {
			bf.machine.ReclaimEarly()
		}
	}
}

// compressRetry is the pause after a segment could not be compressed.
const compressRetry = time.Minute

// compressJournal compresses finished segments until ctx ends. That frees space, so it goes on
// while the disk is low, as long as one more segment fits.
func (bf *backfilling) compressJournal(ctx context.Context) {
	for pause := spaceTick; wait.For(ctx, pause) == nil; {
		pause = spaceTick
		if disk := bf.room.space.State(); disk.Size > 0 && disk.Free < journal.DefaultSegmentBytes {
			continue
		}
		more, err := bf.machine.CompressJournal(ctx)
		switch {
		case err != nil && ctx.Err() == nil:
			bf.Logger.Warn("a segment of the journal stays uncompressed for now", "error", err)
			pause = compressRetry
		case more:
			pause = time.Millisecond
		}
	}
}

// growthTick is how often the growth of history is measured.
const growthTick = 10 * time.Second

// watchGrowth measures the growth of history until ctx ends. If entries cannot be read, the last
// result stays.
func (bf *backfilling) watchGrowth(ctx context.Context) {
	for wait.For(ctx, growthTick) == nil {
		growth, err := bf.machine.JournalGrowth(ctx, cmp.Or(bf.machine.TestTime(), time.Now().UnixNano()))
		if err == nil {
			bf.growth.Store(&growth)
		}
	}
}

// growthFacts returns when history will have filled the disk.
func (bf *backfilling) growthFacts() (f status.GrowthFacts) {
	if growth := bf.growth.Load(); growth != nil {
		f.PerDay = uint64(growth.PerDay)
		missing := bf.machine.JournalSpace(float64(bf.backfill.Progress().Bytes))
		f.Left, f.Fills = growth.Left(bf.room.space.State(), uint64(missing))
	}
	return f
}

// growthNotes announces a disk that is not low yet, but will be soon.
func (bf *backfilling) growthNotes() []string {
	f := bf.growthFacts()
	if !f.Fills || f.Left > resources.Notice || bf.room.space.State().Level >= resources.Low {
		return nil
	}
	return []string{resources.Forecast(f.Left, f.PerDay) + ": enlarge the disk, or set a retention (docs/runbooks/disk-full.md)"}
}
