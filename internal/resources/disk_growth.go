package resources

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/render"
)

const (
	day = 24 * time.Hour
	// Notice is how long before a disk gets low an operator is told.
	Notice = 30 * day
	// horizonDays is how far a forecast looks.
	horizonDays = 3650
)

// Growth is how the data on a disk grows, in bytes.
type Growth struct {
	// PerDay is added each day, until Most has been added. Most may be infinite.
	PerDay, Most float64
}

// Left returns the time until the growth makes the disk low, or false if it does not within ten
// years. pending is how many bytes are about to be written besides.
func (g Growth) Left(s DiskState, pending uint64) (time.Duration, bool) {
	room := float64(s.Free) - float64(s.Low) - float64(pending)
	switch {
	case s.Size == 0: // not measured
		return 0, false
	case room <= 0:
		return 0, true
	case room > min(g.Most, g.PerDay*horizonDays):
		return 0, false
	}
	return time.Duration(room / g.PerDay * float64(day)), true
}

// Forecast says when a member's disk will be low.
func Forecast(left time.Duration, perDay uint64) string {
	when := "within a day"
	if left >= day {
		when = "in " + render.Count(int(left/day), "day", "days")
	}
	return fmt.Sprintf("history will fill its disk %s, and grows by %s a day", when, render.Bytes(perDay))
}
