package docs

import (
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
)

// The table of kinds decides what is refused while memory is low, and three pages repeat it.
func TestPagesListWhatLowMemoryRefuses(t *testing.T) {
	for _, page := range []string{"runbooks/memory-low.md", "reference/results.md", "internals/resources.md"} {
		text, err := os.ReadFile("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(string(text)), " "), format.WhatGrows()) {
			t.Errorf("docs/%s lacks the list %q", page, format.WhatGrows())
		}
	}
}
