package resources

import (
	"math"
	"testing"
	"time"
)

func TestTimeLeft(t *testing.T) {
	disk := DiskState{Free: 1100, Size: 5000, Thresholds: Thresholds{Low: 100}}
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
