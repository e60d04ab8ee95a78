package cells

import (
	"strings"
	"testing"
	"time"
)

func TestReadDate(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text  string
		order Order
		zone  *time.Location
		want  string // empty: refused
	}{
		{"2026-01-31", AnyOrder, time.UTC, "2026-01-31T00:00:00Z"},
		{"2026-01-31 12:00:00", AnyOrder, time.UTC, "2026-01-31T12:00:00Z"},
		{"2026-01-31T12:00:00", AnyOrder, time.UTC, "2026-01-31T12:00:00Z"},
		{"2026-01-31T12:00:00.5Z", AnyOrder, berlin, "2026-01-31T12:00:00.5Z"},
		{"2026-01-31T12:00:00+01:00", AnyOrder, time.UTC, "2026-01-31T11:00:00Z"},
		{"2026/1/31 9:05", AnyOrder, time.UTC, "2026-01-31T09:05:00Z"},
		{"20260131", AnyOrder, time.UTC, "2026-01-31T00:00:00Z"},
		{"09.12.2026", DayFirst, berlin, "2026-12-08T23:00:00Z"},
		{"09.12.2026", MonthFirst, time.UTC, "2026-12-09T00:00:00Z"}, // points are never American
		{"05.12.26 07:47", DayFirst, time.UTC, "2026-12-05T07:47:00Z"},
		{"11/02/2026", DayFirst, time.UTC, "2026-02-11T00:00:00Z"},
		{"11/02/2026", MonthFirst, time.UTC, "2026-11-02T00:00:00Z"},
		{"11/02/2026 3:04 pm", MonthFirst, time.UTC, "2026-11-02T15:04:00Z"},
		{"2 Nov 2026", AnyOrder, time.UTC, "2026-11-02T00:00:00Z"},
		{"02-nov-26", AnyOrder, time.UTC, "2026-11-02T00:00:00Z"},
		{"18.06.2026 07:47:30 CEST", DayFirst, berlin, "2026-06-18T05:47:30Z"},
		{"18.06.2026 07:47:30 CEST", DayFirst, time.UTC, ""},
		{"Nov 2, 2026", DayFirst, time.UTC, "2026-11-02T00:00:00Z"},
		{"November 2, 2026 3:04 PM", AnyOrder, time.UTC, "2026-11-02T15:04:00Z"},
		{"November 2026", AnyOrder, time.UTC, ""},
		{"Nov 2 15:04:05", AnyOrder, time.UTC, ""},
		{"2026-06-18 07:47:30 GMT+2", AnyOrder, time.UTC, "2026-06-18T05:47:30Z"},
		{"2026-06-18 07:47:30 +02", AnyOrder, time.UTC, "2026-06-18T05:47:30Z"},
		{"2026-06-18 07:47 UTC-03:30", AnyOrder, time.UTC, "2026-06-18T11:17:00Z"},
		{"1700000000", AnyOrder, time.UTC, "2023-11-14T22:13:20Z"},
		{"31.02.2026", DayFirst, time.UTC, ""},
		{"13/13/2026", DayFirst, time.UTC, ""},
		{"0001-01-01", AnyOrder, time.UTC, ""},
		{"9999-01-01", AnyOrder, time.UTC, ""},
		{"", AnyOrder, time.UTC, ""},
		{"soon", AnyOrder, time.UTC, ""},
		{"12.50", AnyOrder, time.UTC, ""},
		{"2026-01-31 25:00", AnyOrder, time.UTC, ""},
	} {
		got, err := (&Dates{}).Read(c.text, c.order, c.zone)
		if text := got.Format(time.RFC3339Nano); (err == nil) != (c.want != "") || err == nil && text != c.want {
			t.Errorf("%q in order %d: %s, %v, want %q", c.text, c.order, text, err, c.want)
		}
	}
	if got, err := (&Dates{DayZero: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)}).Read("46054.5", AnyOrder, time.UTC); err != nil ||
		got.Format(time.DateTime) != "2026-02-01 12:00:00" {
		t.Errorf("a spreadsheet's date: %v, %v", got, err)
	}
}

func TestDateAndTimeInTwoCellsOfASheet(t *testing.T) {
	d := Dates{DayZero: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)}
	for _, c := range [][2]string{{"46054", "0.5"}, {"46054", "12:00"}, {"01.02.2026", "0.5"}, {"46054.5", ""}} {
		if got, err := d.Read(d.Join(c[0], c[1]), DayFirst, time.UTC); err != nil || got.Format(time.DateTime) != "2026-02-01 12:00:00" {
			t.Errorf("%q: %v, %v", c, got, err)
		}
	}
}

func TestOrderIsDecidedByTheColumn(t *testing.T) {
	for _, c := range []struct {
		cells string
		want  Order
		says  string
	}{
		{"03/04/2026 31/12/2026", DayFirst, ""},
		{"12/31/2026 03/04/2026", MonthFirst, ""},
		{"03/04/2026", AnyOrder, "line 1: 03/04/2026 is 3 April (--day-first) or 4 March (--month-first)"},
		{"03/03/2026 2026-01-05", AnyOrder, ""},
		{"31/12/2026 12/31/2026", AnyOrder, "line 1 has 31/12/2026 and line 2 has 12/31/2026"},
		{"03.04.2026", DayFirst, ""},
		{"x", AnyOrder, ""},
	} {
		var d Dates
		for i, cell := range strings.Fields(c.cells) {
			d.See(cell, i+1)
		}
		got, err := d.Order()
		if got != c.want || (err != nil) != (c.says != "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %d, %v", c.cells, got, err)
		}
	}
}

func FuzzReadDate(f *testing.F) {
	for _, seed := range []string{"2026-01-31", "31.12.26", "2 Nov 2026 3:04 PM", "46054.5", "20260131T1200", "-1-1-1", "1/2/3"} {
		f.Add(seed)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		d := Dates{DayZero: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)}
		d.See(text, 1)
		order, err := d.Order()
		if err == nil {
			_, _ = d.Read(text, order, time.UTC)
		}
	})
}
