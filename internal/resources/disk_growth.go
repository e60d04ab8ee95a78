package resources

import "time"

const (
	day = 24 * time.Hour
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
