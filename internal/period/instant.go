package period

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/timetext"
)

// ParseInstant reads a time as timetext.Parse does, but one without an offset is in this zone. A
// date means its first instant. A time that the zone's clocks skip or show twice is refused.
func ParseInstant(text string, zone *time.Location) (time.Time, error) {
	clock, err := timetext.Parse(text)
	if err != nil {
		return time.Time{}, err
	}
	if _, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return clock.In(zone), nil
	}
	if len(text) == len(time.DateOnly) {
		return startOfDay(clock, zone), nil
	}
	var found time.Time
	for _, around := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		_, offset := clock.Add(around).In(zone).Zone()
		t := clock.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); actual != offset {
			continue
		}
		if !found.IsZero() && !found.Equal(t) {
			return time.Time{}, fmt.Errorf("%q happens twice in %s: write %s or %s",
				text, zone, found.Format(time.RFC3339Nano), t.Format(time.RFC3339Nano))
		}
		found = t
	}
	if found.IsZero() {
		return found, fmt.Errorf("%q does not exist in %s, because the clocks skip it: choose another time", text, zone)
	}
	return found, nil
}
