package resources

import (
	"math"
	"testing"
	"time"
)

func TestTimeLeft(t *testing.T) {
	disk := DiskState{Free: 1100, Size: 5000, Low: 100}
	const never = -1
	for name, c := range map[string]struct {
		growth  Growth
		pending uint64
		want    time.Duration
	}{
		"no retention":            {Growth{50, math.Inf(1)}, 0, 20 * day},
		"no growth":               {Growth{0, math.Inf(1)}, 0, never},
		"a retention that fits":   {Growth{50, 900}, 0, never},
		"one that keeps too much": {Growth{50, 1001}, 0, 20 * day},
		"history is being copied": {Growth{50, 900}, 500, 10 * day},
		"the copy does not fit":   {Growth{}, 2000, 0},
	} {
		got, fills := c.growth.Left(disk, c.pending)
		if !fills {
			got = never
		}
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestEachVolumeGetsItsPartOfTheGrowth(t *testing.T) {
	on := func(name string, free uint64) DiskState { return DiskState{Volume: name, Free: free, Size: 5000} }
	for _, c := range []struct {
		entries, indexes DiskState
		volume           string
		days             time.Duration
	}{
		{on("data", 1200), on("data", 1200), "data", 12},
		{on("journal", 1200), on("data", 1200), "journal", 16},
		{on("journal", 1200), on("data", 100), "data", 4},
	} {
		volume, left, fills := Growth{100, math.Inf(1)}.Soonest(c.entries, c.indexes, 0.25, 0)
		if !fills || volume != c.volume || left != c.days*day {
			t.Errorf("%s is low after %v (%v), want %s after %d days", volume, left, fills, c.volume, c.days)
		}
	}
}
