package importer

import (
	"errors"
	"regexp"
	"strings"
	"time"

	"github.com/ballastdb/ballast/migrate/cells"
)

// Without a time, a row with the account and amount of an earlier entry is either the same movement
// with a changed cell, or a new one, such as a monthly fee. This file tells the two apart by the
// dates in columns that the mapping does not read. The id of such a row records its date.
//
// A row is new if an entry records another date, or if the row's date is after the entry was
// written. Otherwise the import stops and asks.

const (
	// idDateLayout is the form of the DATE in an id. Spreadsheets drop seconds, so it has none.
	idDateLayout = "@200601021504"
	// maxZoneOffset is how far a date without a zone can be ahead of UTC.
	maxZoneOffset = 14 * time.Hour
)

var (
	// dateColumn matches the names of columns in which a bare number may be a day number.
	dateColumn   = regexp.MustCompile(`dat|day|tag|time|zeit|month|monat|period|created|booked|buchung|fecha`)
	monthLayouts = []string{"2006-01", "1/2006", "January 2006", "Jan 2006"}
)

// impliedDate returns the earliest date in the unused columns of a row; zero if it has none, or if
// the mapping reads a time. Later dates, such as that of the export, are more likely to change.
func (r *reading) impliedDate(row []string) (earliest time.Time) {
	for _, column := range r.layout.columns {
		if r.layout.timed || column.inUse {
			continue
		}
		if at, is := dateIn(cell(row, column.position), column.name); is && (earliest.IsZero() || at.Before(earliest)) {
			earliest = at
		}
	}
	return earliest
}

// dateIn reads a date or a month. Like cells.Canonical, it takes the day first if in doubt.
func dateIn(text, column string) (time.Time, bool) {
	if len(text) < len("46309") || !strings.ContainsAny(text, "0123456789") {
		return time.Time{}, false
	}
	isNumber := strings.Trim(text, "0123456789.,") == "" && strings.Count(text, ".") < 2
	if isNumber && !dateColumn.MatchString(column) {
		return time.Time{}, false
	}
	var dates cells.Dates
	dates.See(text, 1)
	order, _ := dates.Order() // with two readings, Read takes the day first
	at, err := dates.Read(text, order, time.UTC)
	for i := 0; err != nil && i < len(monthLayouts); i++ {
		at, err = time.Parse(monthLayouts[i], text)
	}
	return at, err == nil
}

// seeUnusedDates collects what the unused columns reveal about the order of day and month.
func (p *plan) seeUnusedDates(row []string, line int) {
	for _, column := range p.layout.columns {
		if !p.layout.timed && !column.inUse {
			p.unusedDates.See(cell(row, column.position), line)
		}
	}
}

// idDate returns the DATE part of an id; empty for the zero time.
func idDate(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.Format(idDateLayout)
}

// dateOfID returns the date that an id from content records; zero if it records none.
func dateOfID(id string) time.Time {
	date, _, _ := strings.Cut(id[strings.LastIndexByte(id, '@')+1:], "-")
	at, _ := time.Parse(idDateLayout, "@"+date) // zero if it fails
	return at
}

// swapped returns a date with day and month exchanged, or the same date if that is impossible.
func swapped(at time.Time) time.Time {
	if at.Day() > 12 {
		return at
	}
	return time.Date(at.Year(), time.Month(at.Day()), int(at.Month()), at.Hour(), at.Minute(), 0, 0, time.UTC)
}

// untimedEntries describes the entries from content that cannot be compared by their time.
type untimedEntries struct {
	all   *keys // by referenceKey
	dated *keys // by dateKey
	// undated has the entries whose id records no date, by amountKey. legacyTotals has those of
	// them that are totals of Ballast 0.2.0, by account.
	undated, legacyTotals *keys
	// lastUndated is when the newest of these was written.
	lastUndated time.Time
}

func dateKey(r *row, at time.Time) string { return amountKey(r) + idDate(at) }

// referenceKey has the reference, which is all that can tell two rows without dates apart.
func referenceKey(r *row) string { return amountKey(r) + "\x00" + cells.Canonical(r.reference) }

// add records an entry under its number.
func (u *untimedEntries) add(e *row, number int, written time.Time, isLegacyTotal bool) error {
	err := u.all.add(referenceKey(e), number)
	if date := dateOfID(e.id); !date.IsZero() {
		if other := swapped(date); other.Before(written.Add(maxZoneOffset)) { // its file may have had the month first
			err = errors.Join(err, u.dated.add(dateKey(e, other), number))
		}
		return errors.Join(err, u.dated.add(dateKey(e, date), number))
	}
	if written.After(u.lastUndated) {
		u.lastUndated = written
	}
	if isLegacyTotal {
		err = errors.Join(err, u.legacyTotals.add(e.account, number))
	}
	return errors.Join(err, u.undated.add(amountKey(e), number))
}

// datesOf returns when a row happened: no date, one, or the two readings of one.
func (s *duplicateSearch) datesOf(r *row) []time.Time {
	date := dateOfID(r.id)
	order, ambiguous := s.plan.unusedDates.Order()
	dayFirst := s.DayFirst || ambiguous == nil && order != cells.MonthFirst
	switch {
	case r.eventTime != 0:
		return []time.Time{time.Unix(0, r.eventTime)}
	case date.IsZero(), !dayFirst && s.Total: // the middle of misread dates means nothing
		return nil
	case dayFirst:
		return []time.Time{date}
	}
	return []time.Time{date, swapped(date)}
}

// mayPrecedeUndated reports whether a row may be older than an entry without a date. A date in the
// future is a term, such as a due date, and does not say when the row happened.
func (s *duplicateSearch) mayPrecedeUndated(r *row) bool {
	dates := s.datesOf(r)
	for _, date := range dates {
		if date.Before(s.untimed.lastUndated.Add(maxZoneOffset)) {
			return true
		}
	}
	return len(dates) == 1 && dates[0].After(s.Clock().Add(maxZoneOffset))
}

// pairUntimed does step 6. equal has the rows with the amount of an entry, and totals the totals
// whose usage an entry may include.
func (s *duplicateSearch) pairUntimed() (equal, totals lines, err error) {
	byReading := func(nth int) func(*row) string {
		return func(r *row) string {
			if dates := s.datesOf(r); nth < len(dates) {
				return dateKey(r, dates[nth].UTC())
			}
			return ""
		}
	}
	only := func(wanted func(*row) bool, keyOf func(*row) string) func(*row) string {
		return func(r *row) string {
			if !wanted(r) {
				return ""
			}
			return keyOf(r)
		}
	}
	hasNoDate := func(r *row) bool { return s.datesOf(r) == nil }
	err = errors.Join(
		s.pair(s.plan, s.untimed.dated, byReading(0), equal.add),
		s.pair(s.plan, s.untimed.dated, byReading(1), equal.add),
		s.pair(s.plan, s.untimed.undated, only(s.mayPrecedeUndated, amountKey), equal.add),
		s.pair(s.plan, s.untimed.all, only(hasNoDate, referenceKey), equal.add),
		s.pair(s.plan, s.untimed.legacyTotals, only(s.mayPrecedeUndated, func(r *row) string { return r.account }), totals.add),
	)
	return equal, totals, err
}
