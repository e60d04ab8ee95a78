package cells

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Order is the order of day and month in the dates of a column.
type Order uint8

// Orders.
const (
	// AnyOrder: no date shows the order, or all dates start with the year.
	AnyOrder Order = iota
	// DayFirst: 31/12/2026.
	DayFirst
	// MonthFirst: 12/31/2026.
	MonthFirst
)

// ErrNotDate means that a cell is not a date.
var ErrNotDate = errors.New("not a date")

// DayZero1900 is the day from which spreadsheets count days, except those of old Macs.
var DayZero1900 = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)

// Dates collects what the dates of a column reveal about their order.
type Dates struct {
	// DayZero is the day from which the numbers of a workbook count days. It is zero for a text
	// file, where only the day numbers of the years 1982 to 2063 are dates.
	DayZero time.Time

	day, month, open example
}

// See examines a cell. It ignores cells that are not dates.
func (d *Dates) See(text string, line int) {
	if d.day.line > 0 && d.month.line > 0 {
		return
	}
	parts, _, ok := splitDate(strings.TrimFunc(text, blank))
	if !ok || parts.ordered {
		return
	}
	switch {
	case parts.first > 12 || parts.dots:
		d.day.note(text, line)
	case parts.second > 12:
		d.month.note(text, line)
	case parts.first != parts.second:
		d.open.note(text, line)
	}
}

// AmbiguousDateError means that the dates can be read in two ways.
type AmbiguousDateError struct {
	// Text is the first such cell, on Line. If Other is set, the column uses both orders, and Other
	// is on OtherLine.
	Text, Other     string
	Line, OtherLine int
}

func (e *AmbiguousDateError) Error() string {
	if e.Other != "" {
		return fmt.Sprintf("line %d has %s and line %d has %s: one has the day first, the other the month. Give --day-first or "+
			"--month-first",
			e.Line, e.Text, e.OtherLine, e.Other)
	}
	parts, _, _ := splitDate(strings.TrimFunc(e.Text, blank))
	return fmt.Sprintf("line %d: %s is %d %s (--day-first) or %d %s (--month-first), and no other date shows which is meant",
		e.Line, e.Text, parts.first, time.Month(parts.second), parts.second, time.Month(parts.first))
}

// Order decides the order of day and month.
func (d *Dates) Order() (Order, error) {
	switch {
	case d.day.line > 0 && d.month.line > 0:
		return AnyOrder, &AmbiguousDateError{Text: d.day.text, Line: d.day.line, Other: d.month.text, OtherLine: d.month.line}
	case d.day.line > 0:
		return DayFirst, nil
	case d.month.line > 0:
		return MonthFirst, nil
	case d.open.line > 0:
		return AnyOrder, &AmbiguousDateError{Text: d.open.text, Line: d.open.line}
	}
	return AnyOrder, nil
}

// dateParts are the three numbers of a date. ordered means that first is the day and second the
// month, whatever the order of the column.
type dateParts struct {
	first, second, year int
	ordered, dots       bool
}

// Read parses a cell. A time without a zone is in the given one.
func (d *Dates) Read(text string, order Order, zone *time.Location) (time.Time, error) {
	text = strings.TrimFunc(text, blank)
	if t, ok := d.dayNumber(text); ok {
		return checkRange(text, time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), zone))
	}
	if len(text) == 10 {
		if seconds, err := strconv.ParseInt(text, 10, 64); err == nil {
			return checkRange(text, time.Unix(seconds, 0))
		}
	}
	parts, rest, ok := splitDate(text)
	if !ok {
		return time.Time{}, notDate(text)
	}
	day, month := parts.first, parts.second
	if order == MonthFirst && !parts.ordered && !parts.dots {
		day, month = month, day
	}
	date := fmt.Sprintf("%04d-%02d-%02d", parts.year, month, day)
	rest = strings.ToUpper(strings.Trim(strings.TrimLeft(rest, "T"), " ,"))
	rest = plainOffset(rest)
	for _, layout := range times {
		if t, err := time.ParseInLocation("2006-01-02"+layout, date+" "+rest, zone); err == nil {
			return checkZone(text, t, zone)
		}
	}
	return time.Time{}, notDate(text)
}

// Join returns one text for a date and a time of day that have a cell each.
func (d *Dates) Join(date, clock string) string {
	if clock == "" {
		return date
	}
	if day, ok := d.dayNumber(date); ok {
		date = day.Format(time.DateOnly)
	}
	part, err := strconv.ParseFloat(strings.Replace(clock, ",", ".", 1), 64)
	// In a text file, 0.30 may be half past midnight. A spreadsheet's fraction of a day is longer.
	isFraction := !d.DayZero.IsZero() || len(clock) > len("00.00")
	if err == nil && isFraction && part >= 0 && part < 1 {
		clock = DayZero1900.Add(time.Duration(min(math.Round(part*86400), 86399)) * time.Second).Format(time.TimeOnly)
	}
	return date + " " + clock
}

var looseOffset = regexp.MustCompile(`^(.+) (?:GMT|UTC)?([+-])(\d\d?)(?::?(\d\d))?$`)

// plainOffset rewrites a zone such as GMT+2 as +0200. Go accepts that name, but reads it as UTC.
func plainOffset(clock string) string {
	if !strings.Contains(clock, " ") {
		return clock
	}
	if m := looseOffset.FindStringSubmatch(clock); m != nil {
		return fmt.Sprintf("%s %s%02s%02s", m[1], m[2], m[3], m[4])
	}
	return clock
}

// times are formats for the time of day, with and without a zone.
var times = []string{
	" ", " 15:04:05", " 15:04", " 15:04:05Z07:00", " 15:04:05 Z07:00", " 15:04:05 -0700", " 15:04:05-0700", " 15:04:05-07",
	" 15:04:05 MST", " 15:04 MST", " 15:04Z07:00", " 15:04 -0700", " 3:04 PM", " 3:04PM", " 3:04:05 PM", " 3:04:05PM", " 150405", " MST",
}

// checkZone refuses an abbreviated zone that is unknown here. Go would read it as UTC.
func checkZone(text string, t time.Time, zone *time.Location) (time.Time, error) {
	name, offset := t.Zone()
	isUTC := t.Location() == time.UTC || name == "UTC" || name == "GMT" || name == ""
	if offset == 0 && !isUTC && t.Location() != zone {
		return time.Time{}, fmt.Errorf("%w: %.80q: the time zone abbreviation %s is ambiguous, because its meaning depends on the country. "+
			"Give --timezone, such as Europe/Berlin",
			ErrNotDate, text, name)
	}
	return checkRange(text, t)
}

func notDate(text string) error {
	return fmt.Errorf("%w: %.80q, expected a date such as 2026-01-31, 2026-01-31 12:00:00, "+
		"2026-01-31T12:00:00Z or 31.01.2026", ErrNotDate, text)
}

// checkRange refuses times that do not fit Unix nanoseconds.
func checkRange(text string, t time.Time) (time.Time, error) {
	if t.Year() < 1678 || t.Year() > 2261 {
		return time.Time{}, fmt.Errorf("%w: %.80q: the year must lie between 1678 and 2261", ErrNotDate, text)
	}
	return t.UTC(), nil
}

// dayNumber reads a spreadsheet's number of days. Text files have them if a column of dates lost
// its format before it was saved.
func (d *Dates) dayNumber(text string) (time.Time, bool) {
	zero, first, last := d.DayZero, 1.0, 2958465.0
	if zero.IsZero() {
		zero, first, last = DayZero1900, 30000, 59900
		if text = strings.Replace(text, ",", ".", 1); !plain(text) || text[0] == '0' {
			return time.Time{}, false
		}
	}
	days, err := strconv.ParseFloat(text, 64)
	if err != nil || !(days >= first && days <= last) {
		return time.Time{}, false
	}
	whole, part := math.Modf(days)
	seconds := math.Round(part * 86400)
	return zero.AddDate(0, 0, int(whole)).Add(time.Duration(seconds) * time.Second), true
}

// splitDate splits the date off the start of a text.
func splitDate(text string) (parts dateParts, rest string, ok bool) {
	if len(text) >= 8 && strings.Trim(text[:8], "0123456789") == "" && (len(text) == 8 || text[8] == 'T' || text[8] == ' ') {
		text = text[:4] + "-" + text[4:6] + "-" + text[6:]
	}
	if text != "" && !digit(rune(text[0])) {
		return splitMonthFirst(text)
	}
	yearFirst := len(text) > 4 && strings.Trim(text[:4], "0123456789") == ""
	a, separator, text := number(text)
	if separator == "" || strings.Trim(separator, ".-/, ") != "" {
		return parts, "", false
	}
	if month, after, named := monthName(text); named { // 2 Nov 2026, 02-Nov-26
		year, _, end := number(strings.TrimLeft(after, ".-/, "))
		if a < 1 || a > 31 || year < 0 {
			return parts, "", false
		}
		return dateParts{first: a, second: int(month), year: century(year), ordered: true}, end, true
	}
	b, second, text := number(text)
	if b < 0 || strings.TrimSpace(second) != strings.TrimSpace(separator) {
		return parts, "", false
	}
	c, after, end := number(text)
	if c < 0 {
		return parts, "", false
	}
	parts = dateParts{first: a, second: b, year: c, dots: strings.HasPrefix(separator, ".")}
	if yearFirst {
		parts = dateParts{first: c, second: b, year: a, ordered: true}
	} else if parts.year = century(c); strings.HasPrefix(text, "00") {
		return parts, "", false // the year 0001
	}
	valid := parts.first >= 1 && parts.second >= 1 && min(parts.first, parts.second) <= 12 && max(parts.first, parts.second) <= 31
	return parts, after + end, valid && parts.year >= 100
}

// splitMonthFirst splits a date such as Nov 2, 2026 off the start of a text.
func splitMonthFirst(text string) (parts dateParts, rest string, ok bool) {
	month, rest, named := monthName(text)
	day, _, rest := number(strings.TrimLeft(rest, ".-/ "))
	year, _, rest := number(rest)
	return dateParts{first: day, second: int(month), year: year, ordered: true}, rest, named && day >= 1 && day <= 31 && year >= 1000
}

// century completes a year of two digits. Up to 68 it is in this century.
func century(year int) int {
	switch {
	case year >= 100 || year < 0:
		return year
	case year <= 68:
		return 2000 + year
	}
	return 1900 + year
}

// number splits up to four digits and the separators after them off the start of a text. value is
// -1 if there are no digits.
func number(text string) (value int, separator, rest string) {
	end := 0
	for end < len(text) && end < 5 && text[end] >= '0' && text[end] <= '9' {
		end++
	}
	if end == 0 || end > 4 {
		return -1, "", text
	}
	value, _ = strconv.Atoi(text[:end]) // only digits
	rest = strings.TrimLeft(text[end:], ".-/, ")
	return value, text[end : len(text)-len(rest)], rest
}

func monthName(text string) (month time.Month, rest string, ok bool) {
	for m := time.January; m <= time.December; m++ {
		for _, name := range []string{m.String(), m.String()[:3]} {
			if len(text) >= len(name) && strings.EqualFold(text[:len(name)], name) {
				return m, text[len(name):], true
			}
		}
	}
	return 0, text, false
}
