//go:build !portable

// Package cachetest tells tests how much of a file the kernel has in its page cache.
package cachetest

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// Stat returns how many pages of a file are cached. It skips the test if that says nothing about a
// disk. That is the case for file systems in memory, whose files are always there, for overlays,
// which always report 0, and for kernels before 6.5, which do not report it.
func Stat(t testing.TB, file *os.File) (stat unix.Cachestat_t) {
	t.Helper()
	var system unix.Statfs_t
	err := unix.Fstatfs(int(file.Fd()), &system)
	if err != nil || system.Type == unix.TMPFS_MAGIC || system.Type == unix.OVERLAYFS_SUPER_MAGIC {
		t.Skipf("%s has no disk behind it, where this can be seen: set TMPDIR to a directory that has (%v)", file.Name(), err)
	}
	if err := unix.Cachestat(uint(file.Fd()), &unix.CachestatRange{}, &stat, 0); err != nil {
		t.Skipf("the kernel does not tell what is in memory: %v", err)
	}
	return stat
}

// Pages returns how many pages of a file are cached.
func Pages(t testing.TB, path string) uint64 {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	return Stat(t, file).Cache
}
