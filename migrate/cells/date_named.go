package cells

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	// rfc2822 matches a date with its weekday, and maybe a comment: "Sat, 14 Mar ... (CET)".
	rfc2822 = regexp.MustCompile(`(?i)^(?:mon|tue|wed|thu|fri|sat|sun), *(\d[^(]*?)(?: *\(.*\))?$`)
	// lastDay is 31 December 9999 as a spreadsheet's day number, and in Unix time.
	lastDay = regexp.MustCompile(`^(2958465([.,]\d+)?|253402\d{6}(\d{3})?)$`)
)

// ReadNamed parses a cell of a column that is known to have dates. Beyond what Read does, it takes
// Unix milliseconds and RFC 2822. Read cannot learn these, because Canonical makes ids with it.
func (d *Dates) ReadNamed(text string, order Order, zone *time.Location) (time.Time, error) {
	text = strings.TrimFunc(text, blank)
	if len(text) == 13 && strings.Trim(text, "0123456789") == "" {
		milliseconds, _ := strconv.ParseInt(text, 10, 64) // only digits
		return checkRange(text, time.UnixMilli(milliseconds))
	}
	if parts := rfc2822.FindStringSubmatch(text); parts != nil {
		text = parts[1]
	}
	return d.Read(text, order, zone)
}

// EndOfTime reports whether a cell has a date in the year 9999, which databases write for "never".
func EndOfTime(text string) bool {
	parts, _, isDate := splitDate(text)
	return isDate && parts.year == 9999 || lastDay.MatchString(text)
}

// IsDate reports whether a cell has a date after 1970, in any order of day and month. Programs
// write earlier ones for "none".
func IsDate(text string) bool {
	if parts, _, isDate := splitDate(text); isDate {
		return parts.year > 1970 && parts.year != 9999
	}
	at, err := new(Dates).ReadNamed(text, AnyOrder, time.UTC)
	return err == nil && at.Year() > 1970
}
