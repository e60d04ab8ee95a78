package fsm

import (
	"math"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestJournalGrowth(t *testing.T) {
	const withIndexes = 1 + indexShare
	s, f := newScript(2).grow(100), openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	old, applied := f.JournalEnd().Bytes, len(s.logs)
	s.now += int64(30 * day)
	f.ApplyBatch(s.grow(100).logs[applied:])
	recent := float64(f.JournalEnd().Bytes-old) * withIndexes
	for days, want := range map[int64]float64{0: recent, 2: recent / 7, 8: 0} {
		got, err := f.JournalGrowth(t.Context(), s.now+days*int64(day))
		must(t, err)
		if math.Abs(got.PerDay-want) > 1 || !math.IsInf(got.Most, 1) {
			t.Errorf("after %d quiet days: %+v, want %.0f a day without an end", days, got, want)
		}
	}
	for retention, days := range map[int64]float64{20: 20, 1: 7} { // the id window is kept anyway
		care := f.Upkeep()
		care.JournalRetentionTime = time.Duration(retention) * day
		f.state.upkeep.Put(f.index, care)
		got, err := f.JournalGrowth(t.Context(), s.now)
		must(t, err)
		want := days*recent + float64(journal.DefaultSegmentBytes-f.JournalEnd().Bytes)*withIndexes
		if math.Abs(got.Most-want) > 1 {
			t.Errorf("with a retention of %d days: %+v, want at most %.0f more", retention, got, want)
		}
	}
}
