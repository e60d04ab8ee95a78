package cells

import "testing"

func TestSumsBelowATable(t *testing.T) {
	var s Sums
	yes, no := func() bool { return true }, func() bool { return false }
	for i, c := range []struct {
		amounts [3]int64
		label   func() bool
		want    bool
	}{
		{[3]int64{}, yes, false}, // no amounts, no sums
		{[3]int64{10}, yes, false},
		{[3]int64{10}, no, false}, // an ordinary row with the same amount
		{[3]int64{0, 7}, yes, false},
		{[3]int64{20, 8}, yes, false}, // one column has another sum, so it counts as a row
		{[3]int64{40}, yes, true},
		{[3]int64{40, 15}, yes, true}, // sums do not count
	} {
		if got := s.Repeats(c.amounts, c.label); got != c.want {
			t.Errorf("row %d: %v", i+1, got)
		}
	}
	for text, want := range map[string]bool{
		"Total": true, " SUMME: ": true, "Grand  total": false, "Total Energies": false, "": false, "alice": false,
	} {
		if SumLabel(text) != want {
			t.Errorf("%q: %v", text, !want)
		}
	}
}
