package period

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func zone(t testing.TB, name string) *time.Location {
	t.Helper()
	z, err := Zone(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// The odd days are those that "zdump -v" lists for these zones.
func TestPeriodsBeginAndEndWhenTheZonesClocksSaySo(t *testing.T) {
	for _, c := range []struct{ text, zone, from, until string }{
		{"2026-11", "", "2026-11-01T00:00:00Z", "2026-12-01T00:00:00Z"},
		{"2026-10", "Europe/Berlin", "2026-10-01T00:00:00+02:00", "2026-11-01T00:00:00+01:00"},
		{"2024-02-29", "Asia/Kathmandu", "2024-02-29T00:00:00+05:45", "2024-03-01T00:00:00+05:45"},
		{"2018-11-04", "America/Sao_Paulo", "2018-11-04T01:00:00-02:00", "2018-11-05T00:00:00-02:00"}, // no midnight
		{"2018-02-17", "America/Sao_Paulo", "2018-02-17T00:00:00-02:00", "2018-02-18T00:00:00-03:00"}, // 23:00 twice
		{"2020-11", "America/Havana", "2020-11-01T00:00:00-04:00", "2020-12-01T00:00:00-05:00"},       // midnight twice
		{"2023-10", "America/Asuncion", "2023-10-01T01:00:00-03:00", "2023-11-01T00:00:00-03:00"},     // no midnight
		{"2011-12-30", "Pacific/Apia", "2011-12-31T00:00:00+14:00", "2011-12-31T00:00:00+14:00"},      // no such day
		{"2040-12-31", "Europe/Berlin", "2040-12-31T00:00:00+01:00", "2041-01-01T00:00:00+01:00"},     // by rule, in a leap year
	} {
		p, err := Parse(c.text, zone(t, c.zone))
		if want := "from " + c.from + " until " + c.until; err != nil || p.Instants() != want {
			t.Errorf("%s in %s: %s, %v; want %s", c.text, c.zone, p.Instants(), err, want)
		}
	}
}

func TestDaysFillTheirMonth(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Havana", "America/Sao_Paulo", "America/St_Johns", "Australia/Lord_Howe"} {
		month := MonthOf(time.Date(2005, 1, 15, 0, 0, 0, 0, zone(t, name)))
		for ; month.From.Year() < 2045; month = MonthOf(month.Until) {
			days := slices.Collect(month.Days())
			if len(days) != month.Last().Day() || !days[len(days)-1].Until.Equal(month.Until) {
				t.Fatalf("%s has %d days", month.Name(), len(days))
			}
			for i, day := range days {
				if day.From.Day() != i+1 || !day.IsDay() || !day.Contains(day.Last()) || day.Contains(day.Until) {
					t.Fatalf("day %d of %s is %s", i+1, month.Name(), day.Instants())
				}
			}
		}
	}
}

func TestNames(t *testing.T) {
	month, _ := ParseMonth("2026-11", zone(t, "Europe/Berlin"))
	if got := month.Name(); got != "November 2026" {
		t.Errorf("the month is %q", got)
	}
	if got := DayOf(month.Last()).Name(); got != "30 November 2026" {
		t.Errorf("its last day is %q", got)
	}
}

func TestBadInputSaysWhatToWrite(t *testing.T) {
	for text, want := range map[string]string{
		"": "neither", "2026-13": "neither", "2026-02-30": "neither", "11/2026": "neither", "1970-01": "1971", "2262-01-01": "2261",
	} {
		if _, err := Parse(text, time.UTC); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	for _, name := range []string{"Berlin", "Local", "+01:00"} {
		if _, err := Zone(name); err == nil {
			t.Errorf("%q was taken for a zone", name)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("2026-11")
	f.Add("2018-11-04")
	saoPaulo := zone(f, "America/Sao_Paulo")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text, saoPaulo)
		if err != nil {
			return
		}
		if p.From.UnixNano() <= 0 || !strings.HasPrefix(p.From.Format(time.DateOnly), text) || !p.IsDay() && !p.IsMonth() {
			t.Errorf("%q became %s", text, p.Instants())
		}
	})
}

func TestInstantsInAZone(t *testing.T) {
	for text, want := range map[string]string{
		"2026-12-01":           "2026-12-01T00:00:00+01:00",
		"2026-07-01 12:00:00":  "2026-07-01T12:00:00+02:00",
		"2026-07-01T12:00:00Z": "2026-07-01T14:00:00+02:00",
		"2026-03-29 03:00:00":  "2026-03-29T03:00:00+02:00",
		"2026-03-29 02:30:00":  "does not exist",
		"2026-10-25 02:30:00":  "write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00",
		"soon":                 "must look like",
	} {
		at, err := ParseInstant(text, zone(t, "Europe/Berlin"))
		got := at.Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
