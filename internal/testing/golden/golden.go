// Package golden compares what a test printed with a file in its folder testdata.
package golden

import (
	"os"
	"path/filepath"
	"testing"
)

// Check fails the test if got differs from testdata/name. UPDATE_GOLDEN=1 writes the file anew.
func Check(t testing.TB, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if os.Getenv("UPDATE_GOLDEN") != "" {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s differs; to rewrite the file, run UPDATE_GOLDEN=1 go test:\n%s", path, got)
	}
}
