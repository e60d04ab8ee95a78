package importer

import (
	"strings"
	"testing"
	"time"
)

func TestAScheduleFitsThePeriodOfItsRow(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	at := func(text string) time.Time {
		parsed, _ := time.ParseInLocation(time.DateTime[:len(text)], text, berlin)
		if text == "" {
			return time.Time{}
		}
		return parsed
	}
	for name, c := range map[string]struct {
		every, from, start, end string
		mayHaveMoved            bool
		want                    string // the anchor, or what the error says
	}{
		"an exact fit":                {"month", "2026-10-31", "", "2027-02-28", false, "2026-10-31 00:00:00"},
		"21 seconds later":            {"month", "2026-10-20 09:00:00", "", "2027-01-20 09:00:21", false, "2026-10-20 09:00:21"},
		"the last second":             {"month", "2026-10-01", "", "2026-12-31 23:59:59", false, "2026-10-31 23:59:59"},
		"a day early":                 {"month", "2026-10-20", "", "2027-01-19", false, "2026, 00:00:00 CET and on 20 January"},
		"a short first period":        {"month", "2027-01-10", "", "2027-01-20", false, "2026-12-20 00:00:00"},
		"after a short month":         {"month", "2027-02-28", "2027-02-28", "2027-03-31", false, "2027-01-31 00:00:00"},
		"into a short month":          {"month", "2026-05-07", "2027-01-31", "2027-02-28", true, "2027-01-31 00:00:00"},
		"a start that fits by chance": {"month", "2026-05-29", "2027-01-31", "2027-02-28", true, "2027-01-31 00:00:00"},
		"between two short months":    {"3months", "2026-08-31", "2026-11-30", "2027-02-28", true, "2026-08-31 00:00:00"},
		"moved, but not by request":   {"month", "2026-05-07", "2026-12-20", "2027-01-20", false, "give --period-starts"},
		"only the period":             {"year", "", "2027-06-01", "2028-02-29", true, "2024-02-29 00:00:00"},
		"six months":                  {"month", "2026-07-20", "2026-07-20", "2027-01-20", false, "would have renewed on 20 August 2026"},
		"two days too long":           {"month", "", "2026-12-18", "2027-01-20", true, "would have renewed on 18 January 2027"},
		"a fixed length":              {"30d", "2026-10-01 12:00:00", "", "2026-10-31 12:00:00", false, "2026-10-01 13:00:00"},
		"a week over the change":      {"week", "2026-10-01 12:00:00", "", "2026-10-29 12:00:00", false, "2026-10-01 12:00:00"},
		"an end before the start":     {"month", "2027-02-20", "", "2027-01-20", false, "before it begins"},
	} {
		s, err := planDates{at(c.from), at(c.start), at(c.end), c.mayHaveMoved}.fit(c.every)
		got := s.anchor.Format(time.DateTime)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// The start and the end of any period of any monthly plan lead to a schedule with that end, and
// with the plan's later renewals.
func TestAnyMonthlyPeriodKeepsItsRenewals(t *testing.T) {
	for days := range 2 * 366 {
		plan := newSchedule("month", time.Date(2027, 1, 1+days, 6, 30, 0, 0, time.UTC))
		for n := range int64(13) {
			found, err := planDates{start: plan.start(n), end: plan.start(n + 1), mayHaveMoved: true}.fit("month")
			if err != nil {
				t.Fatal(err)
			}
			for later := range int64(13) {
				if got, want := found.start(found.numberAt(plan.start(n+1))+later), plan.start(n+1+later); !got.Equal(want) {
					t.Fatalf("a plan from %v renews on %v, not on %v", plan.anchor, want, got)
				}
			}
		}
	}
}
