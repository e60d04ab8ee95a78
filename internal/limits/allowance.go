package limits

import (
	"strconv"
	"strings"
	"time"
)

// IsAllowanceName reports whether a text can name an allowance: 1 to 32 of a-z, 0-9, '-', '_', '.'.
func IsAllowanceName(name string) bool {
	return name != "" && len(name) <= AllowanceName && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
}

// ParseMonths reads a period of several months, such as "3months". It returns false for any other
// text, and unless they are 2 to Months.
func ParseMonths(every string) (months int64, ok bool) {
	months, _ = strconv.ParseInt(strings.TrimSuffix(every, "months"), 10, 64)
	return months, months >= 2 && months <= Months && every == FormatMonths(months)
}

// FormatMonths is the reverse of ParseMonths.
func FormatMonths(months int64) string { return strconv.FormatInt(months, 10) + "months" }

// AddMonths returns the same day and time n months later, or the last day of a month that is too
// short. Times are what a zone's clocks show, in Unix seconds as if they were UTC.
func AddMonths(at, n int64) int64 {
	t := time.Unix(at, 0).UTC()
	first := time.Date(t.Year(), t.Month()+time.Month(n), 1, t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
	days := time.Date(first.Year(), first.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()
	return first.AddDate(0, 0, min(t.Day(), days)-1).Unix()
}
