package money

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // a leader knows the zones even if its machine has no zone files

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/quantity"
)

// This file converts the periods, dates and time zones of allowances and caps.

// localLayouts are the ways to write a time by a zone's clocks, the shortest first.
var localLayouts = []string{time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05"}

// zones has the zones that were loaded, by name. A change of the zone files counts after a restart.
var zones sync.Map

// zoneName keeps other spellings of the same file out of zones, and out of the state.
var zoneName = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+-]*(/[A-Z][A-Za-z0-9_+-]*){0,2}$`)

// loadZone returns the rules of a zone. They are nil for UTC, and if the name is empty.
func loadZone(name string) (z *format.Zone, ok bool) {
	if name == "" || name == format.UTC {
		return nil, true
	}
	if loaded, ok := zones.Load(name); ok {
		return loaded.(*format.Zone), true
	}
	if len(name) > format.MaxZoneName || name == "Local" || !zoneName.MatchString(name) {
		return nil, false
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil, false
	}
	z = &format.Zone{Name: name, Shifts: shiftsOf(location)}
	zones.Store(name, z)
	return z, true
}

// shiftsOf returns a zone's changes of offset in the years for which schedules are made.
func shiftsOf(location *time.Location) (shifts []format.Shift) {
	for t := time.Unix(0, format.EarliestAnchor).In(location); t.UnixNano() <= format.LatestAnchor && len(shifts) < format.MaxShifts; {
		switch _, offset := t.Zone(); {
		case len(shifts) == 0:
			shifts = append(shifts, format.Shift{Offset: int32(offset)})
		case int32(offset) != shifts[len(shifts)-1].Offset:
			shifts = append(shifts, format.Shift{At: uint32(t.Unix()), Offset: int32(offset)})
		}
		_, end := t.ZoneBounds()
		if end.IsZero() {
			break
		}
		if !end.After(t) { // on the last day of a leap year, ZoneBounds reports an end that has passed
			end = t.Add(24 * time.Hour)
		}
		t = end
	}
	return shifts
}

// schedule converts a schedule from the wire. field is the name of the period's field. The zone
// joins the operation's facts if the state needs it.
func (r *operationReader) schedule(field, period, from, timezone string) (v format.Schedule, err error) {
	v.Period = format.Period(max(0, slices.Index(format.PeriodNames[:], period)))
	if months, ok := limits.ParseMonths(period); ok && field == "every" {
		v.Period, v.Length = format.PeriodMonth, months
	} else if v.Period == 0 || v.Period == format.PeriodTotal {
		if field != "every" {
			return v, &format.FieldError{Field: field, Problem: "want day, week, month, year or total"}
		}
		length, err := quantity.ParseDuration(period)
		if v.Period, v.Length = format.PeriodFixed, int64(length); err != nil || v.Length < format.MinFixedPeriod ||
			v.Length > format.MaxFixedPeriod {
			return v, &format.FieldError{Field: field, Problem: "want day, week, month, year, 2months to 12months, or a length from 1h to 400d"}
		}
	}
	err = r.startAndZone(&v, from, timezone)
	return v, err
}

// startAndZone converts the rest of a schedule. Its period is 0 if a merge keeps that.
func (r *operationReader) startAndZone(v *format.Schedule, from, timezone string) error {
	rules, ok := loadZone(timezone)
	if !ok {
		return &format.FieldError{Field: "timezone", Problem: "want the name of a time zone, such as Europe/Berlin"}
	}
	if v.From, v.Unconverted, ok = parseFrom(from, v.Period); !ok {
		return &format.FieldError{Field: "from", Problem: "want a date in the years 2000 to 2099, such as 2027-01-31 or 2027-01-31T06:00"}
	}
	if v.Zone = timezone; rules != nil {
		r.addZone(rules)
	}
	return nil
}

// addZone lets the operation carry a zone into the log, unless the state has it or an earlier
// operation of the request carries it.
func (r *operationReader) addZone(z *format.Zone) {
	if slices.Contains(r.zones, z) {
		return
	}
	if r.zones = append(r.zones, z); r.hasZone != nil && r.hasZone(z) {
		return
	}
	if r.op.Facts == nil {
		r.op.Facts = &format.Facts{}
	}
	r.op.Facts.Zones = append(r.op.Facts.Zones, *z)
}

// parseFrom returns From and Unconverted of a format.Schedule. The text is a time by the zone's
// clocks, or an instant in the form of RFC 3339.
func parseFrom(text string, period format.Period) (from int64, unconverted, ok bool) {
	if text == "" {
		return 0, false, true
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	isInstant := err == nil
	for i := 0; i < len(localLayouts) && err != nil; i++ {
		t, err = time.Parse(localLayouts[i], text)
	}
	year := t.UTC().Year()
	return t.UnixNano(), isInstant != (period == format.PeriodFixed), err == nil && year >= 2000 && year < 2100
}

// scheduleTexts returns the period and the start of a schedule as callers write them.
func scheduleTexts(v *format.Schedule) (period, from string) {
	t := time.Unix(0, v.From).UTC()
	switch {
	case v.Period == format.PeriodFixed:
		return quantity.Duration(time.Duration(v.Length)), t.Format(time.RFC3339Nano)
	case v.From != 0:
		from = strings.TrimSuffix(strings.TrimSuffix(t.Format(localLayouts[2]), ":00"), "T00:00")
	}
	if v.Length != 0 {
		return limits.FormatMonths(v.Length), from
	}
	return format.PeriodNames[v.Period], from
}
