package ledger

import (
	"math"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
)

// calendar is a Schedule as records hold it. Its anchor is always set.
type calendar struct {
	period Period
	zone   uint32 // slot + 1; 0: UTC
	length int64  // as in Schedule
	anchor int64
}

const secondsPerDay = 24 * 60 * 60

// never stands for an instant that does not come.
const never = math.MaxInt64

// boundary returns the instant at which period n begins. It is computed from the anchor and never
// from the period before, so a month that begins on the 31st does not drift to the 28th.
func (c *calendar) boundary(n int64, z *Zone) int64 {
	local := c.anchor / int64(time.Second)
	switch c.period {
	case PeriodFixed:
		if n > (never-c.anchor)/c.length {
			return never
		}
		return c.anchor + n*c.length
	case PeriodDay:
		local += n * secondsPerDay
	case PeriodWeek:
		local += n * 7 * secondsPerDay
	case PeriodMonth:
		local = limits.AddMonths(local, max(1, c.length)*n)
	case PeriodYear:
		local = limits.AddMonths(local, 12*n)
	}
	if at := z.InstantOf(local); at < never/int64(time.Second) {
		return at * int64(time.Second)
	}
	return never
}

// averageSeconds is the average length of each calendar period.
var averageSeconds = [...]int64{PeriodDay: secondsPerDay, PeriodWeek: 7 * secondsPerDay, PeriodMonth: 2_629_746, PeriodYear: 31_556_952}

// averageLength returns the average length of the calendar's periods, in nanoseconds.
func (c *calendar) averageLength() int64 {
	if c.period == PeriodFixed {
		return c.length
	}
	return max(1, c.length) * averageSeconds[c.period] * int64(time.Second)
}

// numberAt returns the number of the period that contains an instant. It is negative before the
// anchor.
func (c *calendar) numberAt(at int64, z *Zone) int64 {
	n := (at - c.anchor) / c.averageLength()
	for c.boundary(n, z) > at {
		n--
	}
	for next := c.boundary(n+1, z); next <= at && next != never; next = c.boundary(n+1, z) {
		n++
	}
	return n
}

// window is one period of a calendar. It includes its start, but not its end.
type window struct {
	n          int64
	start, end int64
}

// windowAt returns the period that contains an instant.
func (c *calendar) windowAt(at int64, z *Zone) window {
	n := c.numberAt(at, z)
	return window{n, c.boundary(n, z), c.boundary(n+1, z)}
}

// windowAfter returns the period for an instant at or after the end of w. It is never w again, even
// if the zone's rules have changed since w began.
func (c *calendar) windowAfter(w window, at int64, z *Zone) window {
	n := max(w.n+1, c.numberAt(at, z))
	start := w.end
	if n > w.n+1 {
		start = c.boundary(n, z)
	}
	return window{n, start, c.boundary(n+1, z)}
}
