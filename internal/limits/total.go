package limits

// Total is the period of a calendar cap whose one window never ends.
const Total = "total"

// DefaultFrom lets the windows of a cap begin at midnight, on Monday, on the 1st, or on 1 January.
const DefaultFrom = "2001-01-01"

// NamesCalendar reports whether the time zone or the start of a cap differs from the default. A
// total cap has neither, but callers spell out the defaults for all caps of a list.
func NamesCalendar(timezone, from string) bool {
	hasZone := timezone != "" && timezone != "UTC"
	hasStart := from != "" && from != DefaultFrom
	return hasZone || hasStart
}
