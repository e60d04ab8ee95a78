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

// Soonest is Left for a history whose entries and indexes may be on different volumes. indexPart is
// the indexes' part of the growth, between 0 and 1. It also returns the volume that is low first.
func (g Growth) Soonest(entries, indexes DiskState, indexPart float64, pending uint64) (volume string, left time.Duration, fills bool) {
	parts := map[DiskState]float64{entries: 1}
	if indexes.Volume != entries.Volume {
		parts = map[DiskState]float64{entries: 1 - indexPart, indexes: indexPart}
	}
	for s, part := range parts {
		after, ok := Growth{g.PerDay * part, g.Most * part}.Left(s, uint64(float64(pending)*part))
		if ok && (!fills || after < left || after == left && s == entries) {
			volume, left, fills = s.Volume, after, true
		}
	}
	return volume, left, fills
}
