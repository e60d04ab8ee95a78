package vfs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/stopwatch"
)

func TestWatchedReads(t *testing.T) {
	var reads stopwatch.Meter
	fsys, dir := WatchReads(OS{}, &reads), t.TempDir()
	name := filepath.Join(dir, "file")
	if err := WriteFile(fsys, name, []byte("abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	// The end of a file is no failure. A directory cannot be read.
	for failures, path := range []string{name, dir} {
		f, err := fsys.OpenFile(path, os.O_RDONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		_, err = f.ReadAt(make([]byte, 10), 0)
		if got := reads.Read().Failures; got != uint64(failures) {
			t.Errorf("%d failures after %v", got, err)
		}
		if _, ok := unwrap(f).(mapper); !ok {
			t.Error("the file cannot be mapped")
		}
	}
}
