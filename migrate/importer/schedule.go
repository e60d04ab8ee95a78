package importer

import (
	"fmt"
	"time"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
)

// The cluster takes a plan only if a period of its schedule ends exactly when the row says. This
// file finds such a schedule, and rejects a row whose dates do not fit the length of its periods.

// schedule divides time into periods. Periods of a fixed length have a length. All others have
// months or days, and follow the clocks of the zone.
type schedule struct {
	months, days int64
	length       time.Duration
	// anchor is the start of period 0, in the plan's zone.
	anchor time.Time
}

// newSchedule takes a period that has passed opinfo.CheckEvery.
func newSchedule(every string, anchor time.Time) schedule {
	s := schedule{anchor: anchor}
	switch months, isMonths := limits.ParseMonths(every); {
	case isMonths:
		s.months = months
	case every == "month":
		s.months = 1
	case every == "year":
		s.months = 12
	case every == "week":
		s.days = 7
	case every == "day":
		s.days = 1
	default:
		s.length, _ = quantity.ParseDuration(every) // it was checked
	}
	return s
}

func (s schedule) from(anchor time.Time) schedule {
	s.anchor = anchor
	return s
}

// wallClock returns what the clocks of a time's zone show, in Unix seconds as if that were UTC.
func wallClock(at time.Time) int64 {
	_, offset := at.Zone()
	return at.Unix() + int64(offset)
}

// atWallClock is the reverse of wallClock.
func atWallClock(seconds int64, zone *time.Location) time.Time {
	t := time.Unix(seconds, 0).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, zone)
}

const day = 24 * time.Hour

// start returns when period n begins.
func (s schedule) start(n int64) time.Time {
	if s.length != 0 {
		return s.anchor.Add(time.Duration(n) * s.length)
	}
	return atWallClock(limits.AddMonths(wallClock(s.anchor), n*s.months)+n*s.days*int64(day/time.Second), s.anchor.Location())
}

// usualLength returns about how long a period is.
func (s schedule) usualLength() time.Duration {
	return s.length + time.Duration(30*s.months+s.days)*day
}

// tolerance returns by how much two times may differ and still mean the same renewal.
func (s schedule) tolerance() time.Duration { return min(day, s.usualLength()/2) }

func (s schedule) isNear(a, b time.Time) bool { return a.Sub(b).Abs() < s.tolerance() }

// numberAt returns the period that contains a time. It is negative before the anchor.
func (s schedule) numberAt(at time.Time) int64 {
	n := int64(at.Sub(s.anchor) / s.usualLength())
	for s.start(n).After(at) {
		n--
	}
	for !s.start(n + 1).After(at) {
		n++
	}
	return n
}

// renewalNear returns the period whose start is nearest to a time.
func (s schedule) renewalNear(at time.Time) int64 {
	n := s.numberAt(at)
	if s.start(n+1).Sub(at) < at.Sub(s.start(n)) {
		return n + 1
	}
	return n
}

// renewingAt returns the schedule with its renewals moved to end, if one of them is near end.
func (s schedule) renewingAt(end time.Time) (moved schedule, ok bool) {
	n := s.renewalNear(end)
	if n < 1 || !s.isNear(s.start(n), end) {
		return s, false
	}
	if s.length != 0 {
		return s.from(s.anchor.Add(end.Sub(s.start(n)))), true
	}
	moved = s.from(atWallClock(wallClock(s.anchor)+wallClock(end)-wallClock(s.start(n)), end.Location()))
	if !moved.start(n).Equal(end) { // it was moved into a month that lacks the day of end
		return s.countedBackFrom(end), true
	}
	return moved, true
}

// countedBackFrom returns the schedule that renews at end, and on that day of each month. Its
// anchor is the newest earlier renewal that a short month or a change of the clocks has not moved.
func (s schedule) countedBackFrom(end time.Time) schedule {
	const leapYears = 8 // the longest wait for a 29 February
	for n := int64(1); n <= leapYears*12; n++ {
		if earlier := s.from(s.from(end).start(-n)); earlier.start(n).Equal(end) {
			return earlier
		}
	}
	return s.from(s.from(end).start(-1)) // the clocks show end twice, so the cluster decides
}

// startOfPeriodBefore returns when the period began that ends with a renewal.
func (s schedule) startOfPeriodBefore(renewal time.Time) time.Time {
	return s.start(s.renewalNear(renewal) - 1)
}

// covers reports whether the time from start to a renewal is at most one period.
func (s schedule) covers(start, renewal time.Time) bool {
	return s.startOfPeriodBefore(renewal).Sub(start) < s.tolerance()
}

// planDates are the dates in a plan's row. from and start are zero if the row lacks them.
type planDates struct {
	// from is when the plan began. start and end are those of its present period.
	from, start, end time.Time
	// mayHaveMoved means that start and end count, even if from does not lead to them.
	mayHaveMoved bool
}

// fit returns the schedule that renews at the end of the present period. The plan's start is the
// best anchor, because a short month may have moved the later dates.
func (d planDates) fit(every string) (schedule, error) {
	fromEnd := newSchedule(every, d.end).countedBackFrom(d.end)
	isLong := func(s schedule) bool { return !d.start.IsZero() && !s.covers(d.start, d.end) }
	anchoredAt := func(anchor time.Time) (schedule, bool) {
		if anchor.IsZero() {
			return fromEnd, false
		}
		s, ok := fromEnd.from(anchor).renewingAt(d.end)
		return s, ok && !isLong(s)
	}
	mayIgnoreFrom := d.mayHaveMoved || fromEnd.covers(d.from, d.end)
	byFrom, fromFits := anchoredAt(d.from)
	byStart, startFits := anchoredAt(d.start)
	hasMoved := !fromFits || !byFrom.isNear(byFrom.startOfPeriodBefore(d.end), d.start)
	if startFits && mayIgnoreFrom && hasMoved {
		return byStart, nil
	}
	if fromFits {
		return byFrom, nil
	}
	switch {
	case d.from.After(d.end) || d.start.After(d.end):
		return fromEnd, fmt.Errorf("its period ends on %s, before it begins", inWords(d.end))
	case isLong(fromEnd):
		return fromEnd, fmt.Errorf("its period runs from %s to %s, but a plan that renews every %s would have renewed on %s. "+
			"If a column has the number of such intervals in a period, give --every-count. Otherwise correct the row, as in 6months",
			inWords(d.start), inWords(d.end), every, inWords(fromEnd.from(d.start).start(1)))
	case !mayIgnoreFrom:
		s := fromEnd.from(d.from)
		n := s.numberAt(d.end)
		return s, fmt.Errorf("its period ends on %s, but a plan that began on %s and renews every %s does so on %s and on %s. "+
			"If its renewals have moved, give --period-starts with the column of the period's start",
			inWords(d.end), inWords(d.from), every, inWords(s.start(n)), inWords(s.start(n+1)))
	}
	return fromEnd, nil
}

func inWords(at time.Time) string { return at.Format(instantInWords) }
