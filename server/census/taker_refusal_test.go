package census

import (
	"strings"
	"testing"
)

// A refusal names what the disk lacks, also if all of its numbers equal the remembered ones.
func TestShortfallNamesTheDifference(t *testing.T) {
	remembered := Progress{Boots: 4, Token: 1, Term: 5, Applied: 90}
	for want, opening := range map[string]Report{
		"ends at index 89":               {Progress: Progress{Boots: 5, Term: 5}, Last: 89},
		"only term 4":                    {Progress: Progress{Boots: 5, Term: 4}, Last: 90},
		"boot count 3 before this start": {Progress: Progress{Boots: 4, Term: 5}, Last: 90},
		"refused at an earlier start":    {Progress: Progress{Boots: 5, Term: 5}, Last: 90},
	} {
		if got := shortfall(opening, remembered); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
