package vfs

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A recovery keeps the old snapshots by hard links.
func TestFreeLeavesAnotherLinkWhole(t *testing.T) {
	dir := t.TempDir()
	live, kept, data := filepath.Join(dir, "live"), filepath.Join(dir, "kept"), []byte("three steps.")
	if err := errors.Join(os.WriteFile(live, data, 0o600), os.Link(live, kept), Free(OS{}, live, 4)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(live); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the freed name: %v", err)
	}
	if got, err := os.ReadFile(kept); err != nil || !bytes.Equal(got, data) {
		t.Errorf("the other name has %q, %v", got, err)
	}
}
