package console

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/period"
	"github.com/ballastdb/ballast/views/activity"
)

const (
	// zoneCookie holds the browser's time zone. The page's script sets it.
	zoneCookie = "ballast-console-zone"
	// clockTimeout limits the question about a test clock, so that pages still come if no member
	// answers.
	clockTimeout = time.Second
)

// calendar is the present in the user's time zone. Pages write all their times with it.
type calendar struct {
	Now time.Time
	// TestClock means that Now is the time of a test clock.
	TestClock bool
	// ZoneProblem is set if the address names a time zone that does not exist.
	ZoneProblem string
}

// readCalendar takes the time zone from the address, or else from the browser, or else UTC.
func (v *pageRequest) readCalendar() {
	ctx, cancel := context.WithTimeout(v.ctx, clockTimeout)
	defer cancel()
	if v.Now, v.TestClock, _ = v.client.Clock(ctx, client.Stale()); !v.TestClock {
		v.Now = v.Clock()
	}
	name := v.r.FormValue("zone")
	zone := findZone(name)
	if zone == nil && name != "" {
		v.ZoneProblem = "There is no time zone " + strconv.Quote(name) + ". Write it like Europe/Berlin."
	}
	if cookie, err := v.r.Cookie(zoneCookie); zone == nil && err == nil {
		zone = findZone(cookie.Value)
	}
	v.Now = v.Now.In(cmp.Or(zone, time.UTC))
}

var wordStart = regexp.MustCompile(`(^|[/_-])[a-z]`)

// findZone returns nil if there is no such zone. Most names may be in any letter case.
func findZone(name string) *time.Location {
	for _, spelling := range []string{name, wordStart.ReplaceAllStringFunc(strings.ToLower(name), strings.ToUpper), strings.ToUpper(name)} {
		if zone, err := period.Zone(spelling); err == nil && name != "" {
			return zone
		}
	}
	return nil
}

// Zone returns the name of the time zone.
func (c calendar) Zone() string { return c.Now.Location().String() }

// Layouts of the time of day.
const (
	secondLayout = ", 15:04:05"
	minuteLayout = ", 15:04"
)

// Moment writes Unix nanoseconds to the second.
func (c calendar) Moment(at int64) template.HTML { return c.element(at, secondLayout) }

// Minute writes Unix nanoseconds to the minute.
func (c calendar) Minute(at int64) template.HTML { return c.element(at, minuteLayout) }

func (c calendar) element(at int64, clock string) template.HTML {
	const form = `<time datetime="%[1]s" title="%[1]s">%s</time>`
	return template.HTML(fmt.Sprintf(form, time.Unix(0, at).UTC().Format(time.RFC3339), c.text(at, clock))) // only times
}

// text leaves out the present year.
func (c calendar) text(at int64, clock string) string {
	t := time.Unix(0, at).In(c.Now.Location())
	if t.Year() == c.Now.Year() {
		return t.Format("2 Jan" + clock)
	}
	return t.Format("2 Jan 2006" + clock)
}

// Left returns the time until Unix nanoseconds, in words.
func (c calendar) Left(until int64) string { return left(time.Unix(0, until).Sub(c.Now)) }

// Past reports whether an instant has come.
func (c calendar) Past(at int64) bool { return at <= c.Now.UnixNano() }

// style writes the amounts of a text without needless zeros, and its times in the page's zone.
// They always have a year, because the text may stand in a row of another year.
func (c calendar) style() activity.Style {
	withYear := func(at int64) string {
		return time.Unix(0, at).In(c.Now.Location()).Format("2 Jan 2006" + minuteLayout)
	}
	return activity.Style{Amount: amountText, Time: withYear}
}
