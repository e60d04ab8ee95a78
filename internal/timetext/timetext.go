// Package timetext parses times as people and files write them.
package timetext

import (
	"fmt"
	"time"
)

// Parse reads a date (2026-01-31), a date and time (2026-01-31 12:00:00, with a T or a space) or
// RFC 3339. A time without a zone is UTC. The year must be between 1678 and 2261, to fit Unix
// nanoseconds.
func Parse(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339Nano, time.DateTime, "2006-01-02T15:04:05"} {
		t, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		if t.Year() < 1678 || t.Year() > 2261 {
			return time.Time{}, fmt.Errorf("%q: the year must lie between 1678 and 2261", text)
		}
		return t.UTC(), nil
	}
	return time.Time{}, fmt.Errorf("%.80q: it must look like 2026-01-31, 2026-01-31 12:00:00 or 2026-01-31T12:00:00Z", text)
}

const fixedZeros = "0000-00-00T00:00:00.000000000Z"

// FormatFixed formats Unix nanoseconds as RFC 3339 in UTC, always with nine decimal places. So the
// texts sort like the times, and columns align. 0 becomes an empty text.
func FormatFixed(nanoseconds int64) string {
	if nanoseconds == 0 {
		return ""
	}
	// Package time formats RFC 3339 much faster than other layouts, but drops the zeros at the end.
	text := time.Unix(0, nanoseconds).UTC().AppendFormat(make([]byte, 0, len(fixedZeros)), time.RFC3339Nano)
	text = text[:len(text)-len("Z")]
	return string(append(text, fixedZeros[len(text):]...))
}

// Format formats Unix nanoseconds as RFC 3339 in UTC. 0 becomes an empty text.
func Format(nanoseconds int64) string {
	if nanoseconds == 0 {
		return ""
	}
	return time.Unix(0, nanoseconds).UTC().Format(time.RFC3339Nano)
}

// Words formats Unix nanoseconds for people, to the second: 2026-01-31 12:00:00 UTC. 0 becomes an
// empty text.
func Words(nanoseconds int64) string {
	if nanoseconds == 0 {
		return ""
	}
	return time.Unix(0, nanoseconds).UTC().Format(time.DateTime + " UTC")
}
