package config

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfKeys(t *testing.T) {
	rows := []string{manual.Header("key", "default", "meaning")}
	for _, key := range Keys() {
		preset := "none"
		if key.Default != "" {
			preset = manual.Code(key.Default)
		}
		rows = append(rows, manual.Row(manual.Code(key.Name), preset, manual.Markdown(key.Help)))
	}
	manual.Check(t, "reference/configuration.md", "keys", strings.Join(rows, ""))
}
