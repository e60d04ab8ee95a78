package limits

import (
	"strings"
	"testing"
)

func TestNoErrorRepeatsAValue(t *testing.T) {
	for _, pairs := range [][]string{
		{"Scott"}, {"name=Dana", "Scott"}, {"name=Scott", "name=Dana"}, {"name=Scott\n"}, {"name=" + strings.Repeat("Scott", 50)},
	} {
		if _, err := ParseLabels(pairs); err == nil || strings.Contains(err.Error(), "Scott") {
			t.Errorf("%q: %v", pairs, err)
		}
	}
}
