package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestEditsThatDoNotFitLeaveOnlyTheOtherOverlays(t *testing.T) {
	const other = `{"Replace":{"a.go":"b.go"}}`
	for name, e := range map[string]edit{
		"no such file":     atStart("runtime/gone.go", "schedule", ""),
		"no such function": atStart("runtime/proc.go", "gone", ""),
		"does not compile": atStart("internal/runtime/maps/table.go", "(t *table) split", "gone()"),
	} {
		folder := t.TempDir()
		path := filepath.Join(folder, "other.json")
		if err := os.WriteFile(path, []byte(other), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := run(folder, []string{path}, []edit{e}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := os.ReadFile(filepath.Join(folder, "overlay.json")); string(got) != other {
			t.Errorf("%s: the overlay is %s, %v", name, got, err)
		}
	}
}
