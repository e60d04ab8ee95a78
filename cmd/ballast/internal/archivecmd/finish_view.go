package archivecmd

import (
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/views/activity"
)

// showSources says what each source adds, and what would be applied.
func (f *finisher) showSources() {
	a, loss := f.a, f.loss
	a.Note("Cluster %s has the old history up to entry %d. Its sources have:", f.source.own.Cluster, loss.Shared)
	for _, found := range slices.Concat(loss.Histories, loss.Tables) {
		a.Note("  %s: %s", found.Name, render.Count(found.Later, "later entry", "later entries"))
	}
	if len(loss.Tables) == 0 && !f.noTables {
		a.Note("If you have a PostgreSQL sink, its tables may have more, and must be rewound: add --postgres.")
	}
	type total struct {
		count int
		units big.Int
		scale uint32
	}
	totals, first := map[string]*total{}, f.c.Now().UnixNano()
	for _, item := range loss.Items {
		if item.Status != dropped.Missing {
			continue
		}
		e := item.Entry
		key := e.GetLedger() + ": " + activity.KindInWords(e)
		if totals[key] == nil {
			totals[key] = &total{scale: e.GetScale()}
		}
		totals[key].count++
		totals[key].units.Add(&totals[key].units, big.NewInt(e.GetAmount()+e.GetExcess()))
		first = min(first, e.GetLogTime())
	}
	if len(totals) > 0 {
		a.Note("The cluster lacks these operations:")
	}
	for _, key := range slices.Sorted(maps.Keys(totals)) {
		if t := totals[key]; t.units.Sign() == 0 {
			a.Note("  %s: %d", key, t.count)
		} else {
			a.Note("  %s: %d, for %s in all", key, t.count, decimal(&t.units, t.scale))
		}
	}
	if mayBeOfEarlierMonth(time.Unix(0, first), f.c.Now()) {
		a.Note("warning: in some time zone, a month has ended since some of them were first booked. They are booked again today, " +
			"so a closed month's reports change: see " + droppedPage + "#closed-months.")
	}
}

// mayBeOfEarlierMonth reports whether a month has ended between two times, in any time zone.
func mayBeOfEarlierMonth(then, now time.Time) bool {
	const month = "2006-01"
	for offset := -12 * time.Hour; offset <= 14*time.Hour; offset += 15 * time.Minute {
		if then.UTC().Add(offset).Format(month) < now.UTC().Add(offset).Format(month) {
			return true
		}
	}
	return false
}

func countOf(items []*dropped.Item, status dropped.Status) (n int) {
	for _, item := range items {
		if item.Status == status {
			n++
		}
	}
	return n
}
