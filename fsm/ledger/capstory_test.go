package ledger

import (
	"fmt"

	. "github.com/ballastdb/ballast/fsm/format"
)

// This file has what stories need for caps for codes, their alerts and their extra room.

func formatCalendarCaps(caps []CalendarCapUse) (s string) {
	for _, c := range caps {
		s += fmt.Sprintf(" cap %d of %d%s until %s", c.Used, c.Limit, formatExtra(c.Extra), instant(c.End))
		if c.HasAlerts {
			s += fmt.Sprint(" alerts ", c.Alerts.List())
		}
	}
	return s
}

func formatExtra(extra int64) string {
	if extra == 0 {
		return ""
	}
	return fmt.Sprint("+", extra)
}

// formatCapEntry returns what only cluster version 4 says about a cap.
func formatCapEntry(e *Entry) (s string) {
	x := e.More()
	if x.Alert != nil {
		s += formatExtra(x.Alert.Extra)
	}
	if e.Kind == EntryCapAlert && len(e.Caller) > 0 {
		s += fmt.Sprintf(" at %d%%", x.Alert.AlertPercent)
	}
	if c := x.Refusing; c != nil {
		s += fmt.Sprintf(", %s asked %d of cap %d, room at %s", e.Reference, e.Asked, c.Limit, instant(c.RoomAt))
	}
	if x.Terms != nil && x.Terms.Allowance == nil {
		s += forCodes(x.Terms.Only)
	}
	return s
}
