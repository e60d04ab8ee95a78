package docs

import (
	"os"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
)

// The table of kinds decides what is refused while memory is low, and two pages repeat it.
func TestPagesListWhatLowMemoryRefuses(t *testing.T) {
	for _, page := range []string{"docs/runbooks/memory-low.md", "internal/resources/README.md"} {
		text, err := os.ReadFile("../../" + page)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(strings.Join(strings.Fields(string(text)), " "), format.WhatGrows()) {
			t.Errorf("%s lacks the list %q", page, format.WhatGrows())
		}
	}
}
