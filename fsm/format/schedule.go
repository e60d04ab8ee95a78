package format

import (
	"time"

	"github.com/ballastdb/ballast/internal/limits"
)

// Period is the unit of a Schedule. The numbers are stored, so they never change.
type Period uint8

// Periods.
const (
	PeriodDay   Period = 1
	PeriodWeek  Period = 2
	PeriodMonth Period = 3
	PeriodYear  Period = 4
	// PeriodFixed has a fixed length, whatever the calendar says.
	PeriodFixed Period = 5
	// PeriodTotal is only for a calendar cap, whose one window then never ends. It needs cluster
	// version 11. The number 6 is skipped, because it is the CapID of a rolling cap.
	PeriodTotal Period = 7
)

// PeriodNames has the names of the calendar's periods in ballast.v1.
var PeriodNames = [...]string{PeriodDay: "day", PeriodWeek: "week", PeriodMonth: "month", PeriodYear: "year", PeriodTotal: limits.Total}

// IsForCaps reports whether a calendar cap can have the period.
func (p Period) IsForCaps() bool { return int(p) < len(PeriodNames) && PeriodNames[p] != "" }

// Limits of schedules, in nanoseconds.
const (
	// MinFixedPeriod and MaxFixedPeriod limit Schedule.Length: 1 hour to 400 days.
	MinFixedPeriod = limits.MinFixedPeriod
	MaxFixedPeriod = limits.MaxFixedPeriod
	// EarliestAnchor and LatestAnchor limit Schedule.From: the years 2000 to 2099.
	EarliestAnchor = 946_684_800 * int64(time.Second)
	LatestAnchor   = 4_102_444_800*int64(time.Second) - 1
)

// MaxMonths is the most months in a period.
const MaxMonths = limits.Months

// Schedule divides time into periods. Allowances and calendar caps use it.
type Schedule struct {
	Period Period
	// Length of a PeriodFixed, in nanoseconds. For PeriodMonth it is 0, or for an allowance 2 to
	// MaxMonths months.
	Length int64
	// Zone is the name of the time zone whose calendar counts. In an operation, empty keeps the
	// zone of the schedule that is replaced, and UTC must be named. Elsewhere, empty means UTC.
	Zone string
	// From is the start of period 0. For PeriodFixed it is an instant in Unix nanoseconds.
	// Otherwise it is what the zone's clocks show then, written as if it were UTC. 0: not given.
	From int64
	// Unconverted means that an operation has From in the other of its two forms. Only the state
	// can convert it, because the operation need not name the zone.
	Unconverted bool
}

// UTC is the zone that needs no rules.
const UTC = "UTC"

func (v *Schedule) code(c *coder) {
	codeUint(c, &v.Period)
	c.text(&v.Zone)
	c.ints(&v.Length, &v.From)
	c.flags(&v.Unconverted)
}

var (
	errPeriod = &FieldError{"period", "want day, week, month or year, or for an allowance 2 to 12 months or a length of 1 hour to 400 days"}
	errZone   = &FieldError{"timezone", "want the name of a time zone, such as Europe/Berlin"}
	errFrom   = &FieldError{"from", "want a time in the years 2000 to 2099, in whole seconds"}
)

// Validate returns the first field that is outside its limits, or nil.
func (v *Schedule) Validate() *FieldError {
	fixed := v.Period == PeriodFixed
	months := v.Period == PeriodMonth && v.Length >= 2 && v.Length <= MaxMonths
	hasFraction := v.From%int64(time.Second) != 0
	fromInRange := v.From >= EarliestAnchor && v.From <= LatestAnchor
	switch {
	case v.Period < PeriodDay || v.Period > PeriodFixed:
		return errPeriod
	case fixed && (v.Length < MinFixedPeriod || v.Length > MaxFixedPeriod), !fixed && !months && v.Length != 0:
		return errPeriod
	case v.Zone != "" && !isZoneName(v.Zone):
		return errZone
	case (v.From != 0 || v.Unconverted) && (!fromInRange || !fixed && hasFraction):
		return errFrom
	}
	return nil
}
