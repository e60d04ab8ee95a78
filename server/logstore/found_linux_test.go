//go:build !portable

package logstore

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/cachetest"
)

// TestOpenSyncsWhatItFinds: what a killed process has written and not synced is on the disk before
// raft answers for it.
func TestOpenSyncsWhatItFinds(t *testing.T) {
	for _, kind := range Kinds() {
		t.Run(string(kind), func(t *testing.T) {
			options := Options{Dir: t.TempDir(), Kind: kind, Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) }}
			run := func(do func(*Store) error) {
				t.Helper()
				store, err := Open(options)
				if err != nil {
					t.Fatal(err)
				}
				if err := do(store); err != nil {
					t.Error(err)
				}
				if err := store.Close(); err != nil {
					t.Fatal(err)
				}
			}
			run(func(s *Store) error { return s.StoreLog(&raft.Log{Index: 1, Term: 1, Data: []byte("one")}) })
			path := kind.path(options.Dir)
			if segments, _ := filepath.Glob(filepath.Join(path, "*.wal")); len(segments) > 0 {
				path = segments[0]
			}
			file, err := os.OpenFile(path, os.O_RDWR, 0)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			page := make([]byte, 4096)
			if _, err := file.ReadAt(page, 0); err != nil {
				t.Fatal(err)
			}
			if _, err := file.WriteAt(page, 0); err != nil { // as it was, but not synced
				t.Fatal(err)
			}
			if unsynced(t, file) == 0 {
				t.Skip("this file system does not tell what is not on the disk")
			}
			run(func(*Store) error {
				if n := unsynced(t, file); n > 0 {
					t.Errorf("%d pages of the log that was found are not on the disk", n)
				}
				return nil
			})
		})
	}
}

// unsynced is how many pages of a file are in memory alone.
func unsynced(t *testing.T, file *os.File) uint64 {
	stat := cachetest.Stat(t, file)
	return stat.Dirty + stat.Writeback
}

// TestStartReadsFromTheDisk: what the kernel has in memory of a log is no proof that it is on the
// disk.
func TestStartReadsFromTheDisk(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	if cachetest.Pages(t, path) == 0 {
		t.Fatal("nothing of a new file is in memory")
	}
	if err := syncAndEvict(path); err != nil {
		t.Fatal(err)
	}
	if n := cachetest.Pages(t, path); n > 0 {
		t.Errorf("%d pages would be read from memory", n)
	}
}

// TestStartLeavesNothingAhead: what a start has read behind the log's end is not in memory when
// appends get there, because the kernel keeps it in large pieces.
func TestStartLeavesNothingAhead(t *testing.T) {
	dir := t.TempDir()
	store := openTest(t, dir, WAL)
	must(t, store.StoreLogs(entries(1, 3)))
	store = reopen(t, store, dir)
	segments, err := filepath.Glob(filepath.Join(WAL.path(dir), "*.wal"))
	if err != nil || len(segments) != 1 {
		t.Fatalf("expected one segment, found %v: %v", segments, err)
	}
	keepCached(t, segments[0], 4*4096) // as if the start's read-ahead were still running
	must(t, store.StoreLogs(entries(4, 5)))
	if n, most := cachetest.Pages(t, segments[0]), uint64(3*zeroAhead/4096); n > most {
		t.Errorf("%d pages of the segment are in memory, expected at most %d: what was written, in pieces of 256 KiB", n, most)
	}
	must(t, store.Close())
}

// keepCached maps the first bytes of a file, so that the kernel cannot drop them from its cache.
func keepCached(t *testing.T, path string, bytes int) {
	t.Helper()
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	mapped, err := unix.Mmap(int(file.Fd()), 0, bytes, unix.PROT_READ, unix.MAP_SHARED)
	must(t, err)
	t.Cleanup(func() { must(t, unix.Munmap(mapped)) })
	must(t, unix.Madvise(mapped, unix.MADV_RANDOM)) // or mapping them would read ahead itself
	must(t, unix.Madvise(mapped, unix.MADV_POPULATE_READ))
}
