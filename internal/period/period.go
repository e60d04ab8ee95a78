// Package period turns days and months, as people name them, into instants. A period is half open:
// it includes its first instant, and its end belongs to the next period.
package period

import (
	"fmt"
	"iter"
	"time"
	_ "time/tzdata" // for hosts and images without time zones
)

// MonthOnly is the layout of a month, as time.DateOnly is that of a day.
const MonthOnly = "2006-01"

// The years that a period may lie in. Times are positive Unix nanoseconds, in every zone.
const (
	firstYear = 1971
	lastYear  = 2261
)

// Period is a day, a month, or any other span of time.
type Period struct {
	// From is its first instant, and Until the first instant after it. Both are in its time zone.
	From, Until time.Time
}

// Zone returns the time zone with an IANA name, such as Europe/Berlin. An empty name means UTC.
// "Local" is refused, because it would mean different zones to a caller and a member.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		return nil, fmt.Errorf("%.80q is not a time zone: write it like Europe/Berlin or UTC", name)
	}
	return zone, nil
}

// ParseDay reads a day such as 2026-11-30.
func ParseDay(text string, zone *time.Location) (Period, error) {
	date, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return Period{}, fmt.Errorf("%.80q is not a day: write it like 2026-11-30", text)
	}
	return between(date, date.AddDate(0, 0, 1), zone), checkYear(text, date)
}

// ParseMonth reads a month such as 2026-11.
func ParseMonth(text string, zone *time.Location) (Period, error) {
	date, err := time.Parse(MonthOnly, text)
	if err != nil {
		return Period{}, fmt.Errorf("%.80q is not a month: write it like 2026-11", text)
	}
	return between(date, date.AddDate(0, 1, 0), zone), checkYear(text, date)
}

// Parse reads a day or a month.
func Parse(text string, zone *time.Location) (Period, error) {
	if _, err := time.Parse(MonthOnly, text); err == nil {
		return ParseMonth(text, zone)
	}
	if _, err := time.Parse(time.DateOnly, text); err == nil {
		return ParseDay(text, zone)
	}
	return Period{}, fmt.Errorf("%.80q is neither a day nor a month: write it like 2026-11-30 or 2026-11", text)
}

func checkYear(text string, date time.Time) error {
	if date.Year() < firstYear || date.Year() > lastYear {
		return fmt.Errorf("%q: the year must lie between %d and %d", text, firstYear, lastYear)
	}
	return nil
}

// DayOf returns the day that contains an instant, in the instant's zone.
func DayOf(t time.Time) Period {
	date := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
	return between(date, date.AddDate(0, 0, 1), t.Location())
}

// MonthOf returns the month that contains an instant, in the instant's zone.
func MonthOf(t time.Time) Period {
	date := time.Date(t.Year(), t.Month(), 1, 0, 0, 0, 0, time.UTC)
	return between(date, date.AddDate(0, 1, 0), t.Location())
}

// between returns the period between two dates, each given as its midnight in UTC.
func between(from, until time.Time, zone *time.Location) Period {
	return Period{From: startOfDay(from, zone), Until: startOfDay(until, zone)}
}

// startOfDay returns the first instant at which the zone's clocks show a date or a later one. Some
// zones skip or repeat midnight, and time.Date does not say which instant it chooses then.
func startOfDay(date time.Time, zone *time.Location) time.Time {
	t := date.Add(-24 * time.Hour).In(zone) // no zone is a whole day ahead of UTC
	for {
		_, offset := t.Zone()
		midnight := date.Add(-time.Duration(offset) * time.Second).In(zone)
		_, change := t.ZoneBounds()
		switch {
		case midnight.Before(t): // the clocks have jumped over midnight
			return t
		case !change.After(t) || midnight.Before(change):
			return midnight
		}
		t = change
	}
}

// Last returns the last instant of the period. A balance at that instant is the closing balance. A
// balance at Until would include a renewal that is due when the next period begins.
func (p Period) Last() time.Time { return p.Until.Add(-time.Nanosecond) }

// Contains reports whether an instant lies in the period.
func (p Period) Contains(t time.Time) bool { return !t.Before(p.From) && t.Before(p.Until) }

// IsDay reports whether the period is one whole day.
func (p Period) IsDay() bool { return p.equal(DayOf(p.From)) }

// IsMonth reports whether the period is one whole month.
func (p Period) IsMonth() bool { return p.equal(MonthOf(p.From)) }

func (p Period) equal(other Period) bool {
	return p.From.Equal(other.From) && p.Until.Equal(other.Until)
}

// Days returns the days of the period in order. The first and the last are cut to the period.
func (p Period) Days() iter.Seq[Period] {
	return func(yield func(Period) bool) {
		for from := p.From; from.Before(p.Until); {
			until := DayOf(from).Until
			if !until.After(from) { // the clocks were set back over midnight
				until = DayOf(from.Add(24 * time.Hour)).Until
			}
			if until.After(p.Until) {
				until = p.Until
			}
			if !yield(Period{From: from, Until: until}) {
				return
			}
			from = until
		}
	}
}

// Name returns the period in words: "November 2026", "30 November 2026", or else its Instants.
func (p Period) Name() string {
	switch {
	case p.IsMonth():
		return p.From.Format("January 2006")
	case p.IsDay():
		return p.From.Format("2 January 2006")
	}
	return p.Instants()
}

// Instants returns both ends with their offsets: "from 2026-11-01T00:00:00+01:00 until
// 2026-12-01T00:00:00+01:00".
func (p Period) Instants() string {
	return "from " + p.From.Format(time.RFC3339Nano) + " until " + p.Until.Format(time.RFC3339Nano)
}
