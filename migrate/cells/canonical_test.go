package cells

import (
	"testing"
	"time"
)

// Operation ids are made from these results, so they must never change.
func TestCanonical(t *testing.T) {
	for want, spellings := range map[string][]string{
		"300":                  {"300", "300,00", "300.0", "0300", "+300", "3.0E2"},
		"-1234.5":              {"-1234.50", "-1.234,50", "(1,234.5)"},
		"0":                    {"0", "0.00", "-0"},
		"46309":                {"2026-10-14", "14.10.26", "10/14/2026", "14 Oct 2026", "46309"},
		"2026-10-14T09:30:00Z": {"2026-10-14 09:30", "14.10.2026 09:30:00", "2026-10-14T11:30:00+02:00"},
		"09:30:00":             {"9:30", "09:30:00", "9:30 AM"},
		"1.5":                  {"1.500", "1,5"},
		"46115":                {"03/04/2026", "3/4/26", "2026-04-03"},
		"INV-001":              {"INV-001"},
		"José M":               {" Jose\u0301  M\t"},
	} {
		for _, text := range spellings {
			if got := Canonical(text); got != want {
				t.Errorf("%q is %q, want %q", text, got, want)
			}
		}
	}
}

func TestExponents(t *testing.T) {
	for text, want := range map[string]string{
		"1e+05": "100000", "1.5e+06": "1500000", "1.5E+3": "1500", "1.5e-05": "0.000015", "1.23457e+06": "", "1.23E+03": "",
	} {
		if got, err := ReadNumber(text, Point); got.Decimal != want || (err != nil) != (want == "") {
			t.Errorf("%s is %q, %v", text, got.Decimal, err)
		}
	}
}

func TestDayNumbersInText(t *testing.T) {
	var d Dates
	for text, want := range map[string]string{
		"46309": "2026-10-14 00:00:00", "46309,5": "2026-10-14 12:00:00", d.Join("46309", "0.39583333"): "2026-10-14 09:30:00",
		"2026": "", "261014": "", "041026": "", d.Join("46309", "0.30"): "",
	} {
		got, err := d.Read(text, AnyOrder, time.UTC)
		if (err != nil) != (want == "") || err == nil && got.Format(time.DateTime) != want {
			t.Errorf("%s is %v, %v", text, got, err)
		}
	}
}
