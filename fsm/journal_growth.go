package fsm

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/resources"
)

const (
	day = 24 * time.Hour
	// indexShare is the disk space of the indexes for one byte of entries.
	indexShare = 0.15
)

// JournalGrowth returns how history will grow on the disk if it goes on like the day or the week
// before now, whichever was faster. It reads the entries' own times, so a restart loses nothing.
func (f *FSM) JournalGrowth(ctx context.Context, now int64) (resources.Growth, error) {
	err := f.hasStarted()
	if err != nil {
		return resources.Growth{}, err
	}
	beginning := f.journal.Beginning().Position
	whole := beginning.Sequence // no entry after it is missing
	for _, h := range f.journal.Holes() {
		whole = h.Until.Sequence
	}
	end := f.journal.End()
	perDay := 0.0
	for _, days := range []int64{1, 7} {
		from, err := f.positionBefore(ctx, now-days*int64(day), whole, end.Sequence)
		if err != nil {
			return resources.Growth{}, err
		}
		perDay = max(perDay, float64(end.Bytes-from.Bytes)/float64(days))
	}
	more := f.mostKept(perDay) - float64(end.Bytes-beginning.Bytes)
	return resources.Growth{PerDay: f.JournalSpace(perDay), Most: f.JournalSpace(more)}, nil
}

// positionBefore returns where the entries from a log time on begin, between after and newest.
func (f *FSM) positionBefore(ctx context.Context, t int64, after, newest uint64) (journal.Position, error) {
	c := f.journal.Cursor()
	first, err := sequenceAt(ctx, c, t, after, newest)
	err = errors.Join(err, c.Close())
	if err != nil {
		return journal.Position{}, err
	}
	return f.journal.At(first - 1)
}

// mostKept returns the bytes of entries that the retention keeps at this growth, or infinity.
func (f *FSM) mostKept(perDay float64) float64 {
	within := func(d time.Duration) float64 { return perDay * float64(d) / float64(day) }
	care := f.retention()
	most := math.Inf(1)
	if care.JournalRetentionBytes > 0 {
		most = float64(care.JournalRetentionBytes)
	}
	if care.JournalRetentionTime > 0 {
		most = min(most, within(care.JournalRetentionTime))
	}
	f.Read(func(s *ledger.State) { most = max(most, within(s.Settings().IDWindow)) })
	return most + journal.DefaultSegmentBytes
}
