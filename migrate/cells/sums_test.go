package cells

import "testing"

func TestLabelsOfTotals(t *testing.T) {
	for want, texts := range map[TotalLabel][]string{
		NoTotal:      {"", "alice", "Consumer", "TotalEnergies", "total-42", "sum@example.com"},
		TotalInName:  {"Total Fitness", "Europe Total", "May Sum"},
		TotalOrName:  {"Total", "TOTAL 4711", "Suma"},
		ClearlyTotal: {"Total:", "Total balance", "Grand  total", "Sub-total", "Subtotal Europe", "Total (USD)", "Summe Oktober 2026"},
	} {
		for _, text := range texts {
			if got := ReadTotalLabel(text); got != want {
				t.Errorf("%q: %d, want %d", text, got, want)
			}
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
