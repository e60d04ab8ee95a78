package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

// recentDays are the numbers of days that the sums can cover if no dates are chosen. The second is
// the default.
var recentDays = []int{7, 30, 90}

// days is the part of a customer's history that the page shows. Dates limit both the sums and the
// activity. Without dates, the sums cover the Recent days, and the activity has no limit.
type days struct {
	// From and To are the first and the last day, as addresses have them. Either may be empty.
	From, To    string
	Recent      int
	ByEventTime bool

	now         time.Time
	from, until int64 // Unix nanoseconds; 0: no bound
}

// readDays reads the days from the address. problem says what is wrong with them.
func (v *pageRequest) readDays() (d days, problem string) {
	field := func(name string) string { return strings.TrimSpace(v.r.FormValue(name)) }
	d = days{From: field("from"), To: field("to"), Recent: recentDays[1], ByEventTime: field("by") == report.ByEventTime, now: v.Now}
	if n, _ := strconv.Atoi(field("days")); slices.Contains(recentDays, n) {
		d.Recent = n
	}
	if at := cmp.Or(field("at"), field("month")); at != "" {
		named, err := period.Parse(at, v.Now.Location())
		if err != nil {
			return d, capitalized(err.Error()) + "."
		}
		d.From, d.To = named.From.Format(time.DateOnly), named.Last().Format(time.DateOnly)
	}
	day := func(text string) period.Period {
		day, err := period.ParseDay(text, v.Now.Location())
		if err != nil {
			problem = strconv.Quote(text) + " is not a day. Write it like 2026-11-30."
		}
		return day
	}
	if d.From != "" {
		d.from = day(d.From).From.UnixNano()
	}
	if d.To != "" {
		d.until = day(d.To).Until.UnixNano()
	}
	if problem == "" && d.until != 0 && d.until <= d.from {
		problem = "The last day, " + d.To + ", is before the first. Swap the two dates."
	}
	return d, problem
}

// Dated reports whether the user has chosen dates.
func (d days) Dated() bool { return d.From+d.To != "" }

// summed returns the days that the sums cover, as dates.
func (d days) summed() days {
	if d.Dated() {
		return d
	}
	year, month, day := d.now.Date()
	firstNoon := time.Date(year, month, day+1-d.Recent, 12, 0, 0, 0, d.now.Location())
	d.From, d.To = firstNoon.Format(time.DateOnly), d.now.Format(time.DateOnly)
	d.from, d.until = period.DayOf(firstNoon).From.UnixNano(), period.DayOf(d.now).Until.UnixNano()
	return d
}

// wirePeriod returns the dates for a request. Without dates, that is all time.
func (d days) wirePeriod() *ballastv1.Period {
	p := &ballastv1.Period{From: d.from, Until: d.until, Timezone: d.now.Location().String()}
	if d.ByEventTime {
		p.By = ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME
	}
	return p
}

func (d days) at(nanoseconds int64) time.Time { return time.Unix(0, nanoseconds).In(d.now.Location()) }

func (d days) span() period.Period { return period.Period{From: d.at(d.from), Until: d.at(d.until)} }

// charted returns the days that the charts show. An open end becomes the nearest day that includes
// today and all days with movements.
func (d days) charted(moved []*ballastv1.DaySums) period.Period {
	first, last := d.now.UnixNano(), d.now.UnixNano()
	if len(moved) > 0 {
		first, last = moved[0].GetStart(), max(last, moved[len(moved)-1].GetStart())
	}
	if d.until != 0 {
		last = d.until - 1
	}
	first = cmp.Or(d.from, min(first, last))
	return period.Period{From: period.DayOf(d.at(first)).From, Until: period.DayOf(d.at(max(first, last))).Until}
}

// contains reports whether a row counts in the days.
func (d days) contains(r *row) bool {
	at := r.At
	if d.ByEventTime {
		at = cmp.Or(r.Entry.GetEventTime(), at)
	}
	hasBegun, hasEnded := d.from == 0 || at >= d.from, d.until != 0 && at >= d.until
	return hasBegun && !hasEnded
}

// booked returns the bounds of the entries' booking times. Event times are in no order, so they set
// no bounds.
func (d days) booked() (from, until int64) {
	if d.ByEventTime {
		return 0, 0
	}
	return d.from, d.until
}

// Name returns the days that the sums cover, in words.
func (d days) Name() string {
	const layout = "2 January 2006"
	switch span := d.span(); {
	case !d.Dated():
		return "Last " + plural(d.Recent, "day")
	case d.To == "":
		return "Since " + span.From.Format(layout)
	case d.From == "":
		return "Up to " + span.Last().Format(layout)
	case span.IsMonth(), span.IsDay():
		return span.Name()
	default:
		return span.From.Format(layout) + " to " + span.Last().Format(layout)
	}
}

// Month returns the month that the days are, as addresses have it, or "".
func (d days) Month() string {
	if !d.span().IsMonth() {
		return ""
	}
	return d.span().From.Format(period.MonthOnly)
}

// Months returns the months to choose from.
func (d days) Months() []choice {
	list := lastMonths(d.now)
	if shown := (choice{d.Month(), d.Name()}); shown.Value != "" && !slices.Contains(list, shown) {
		list = slices.Insert(list, 0, shown)
	}
	return list
}

// Lengths returns the numbers of recent days to choose from.
func (days) Lengths() []int { return recentDays }

// By returns the field "by" of an address.
func (d days) By() string {
	if d.ByEventTime {
		return report.ByEventTime
	}
	return ""
}

// fields returns the days as names and values for an address.
func (d days) fields() []string {
	fields := []string{"from", d.From, "to", d.To, "by", d.By()}
	if !d.Dated() && d.Recent != 0 && d.Recent != recentDays[1] {
		fields = append(fields, "days", strconv.Itoa(d.Recent))
	}
	return fields
}
