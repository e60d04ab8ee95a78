package sums

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/period"
)

// Period selects entries by their time.
type Period struct {
	// From is the first instant and Until the first one after the period, in Unix nanoseconds.
	// 0: no bound.
	From, Until int64
	// Zone is where days begin. nil: no sums by day are wanted.
	Zone *time.Location
	// ByEvent counts an entry by its event time if it has one. Otherwise all count by booking.
	ByEvent bool
}

// At returns the empty period whose closing balances are those before an instant. 0: the present
// balances.
func At(until int64, byEvent bool) Period {
	return Period{From: cmp.Or(until, math.MaxInt64), Until: until, ByEvent: byEvent}
}

// timeOf returns the instant from which something counts.
func (p *Period) timeOf(booked, event int64) int64 {
	if p.ByEvent && event != 0 {
		return event
	}
	return booked
}

func (p *Period) beginsAfter(t int64) bool { return p.From != 0 && t < p.From }

func (p *Period) endsBy(t int64) bool { return p.Until != 0 && t >= p.Until }

// endsBefore reports whether all entries of a piece are known to count after the period.
func (p *Period) endsBefore(entries *piece) bool { return !p.ByEvent && p.endsBy(entries.net.booked) }

// excludesUpTo reports whether all entries up to a log time count before the period. No entry is
// booked later than its log time, but its event time can be anything.
func (p *Period) excludesUpTo(logTime int64) bool { return !p.ByEvent && p.beginsAfter(logTime) }

// calendar finds the days of instants. It remembers them, because asking a zone is slow.
type calendar struct {
	zone *time.Location
	days []day // in order
	last int   // place of the day that was found last
}

// day is a calendar day in Unix nanoseconds, both ends included.
type day struct {
	first, last int64
	date        string
}

func (d *day) compare(t int64) int {
	if d.first <= t && t <= d.last {
		return 0
	}
	return cmp.Compare(d.first, t)
}

// dayOf returns the day of an instant. It is valid until the next call.
func (c *calendar) dayOf(t int64) *day {
	if len(c.days) > 0 && c.days[c.last].compare(t) == 0 {
		return &c.days[c.last]
	}
	at, found := slices.BinarySearchFunc(c.days, t, func(d day, t int64) int { return d.compare(t) })
	if !found {
		instant := time.Unix(0, t).In(c.zone)
		p := period.DayOf(instant)
		if !p.Contains(instant) { // the clocks were set back over midnight, when the next day had begun
			p = period.DayOf(p.Until)
		}
		c.days = slices.Insert(c.days, at, day{nanoseconds(p.From), nanoseconds(p.Last()), p.From.Format(time.DateOnly)})
	}
	c.last = at
	return &c.days[at]
}

// nanoseconds returns the Unix nanoseconds that are nearest to t. An event time may be any int64,
// so its day may begin or end outside that range.
func nanoseconds(t time.Time) int64 { return int64(t.Sub(time.Unix(0, 0))) }
