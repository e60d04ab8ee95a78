//go:build !linux || portable

package vfs

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// WriteBack implements File. It leaves all the work to Sync, and only checks that the file is open.
func (f osFile) WriteBack(_, _ int64) error {
	_, err := f.Stat()
	return err
}

// SyncData returns once everything written to f is on the disk. On macOS, fsync(2) leaves data in
// the drive's cache. File.Sync uses F_FULLFSYNC there, which flushes that cache too.
func SyncData(f *os.File) error { return f.Sync() }

// Allocate implements allocator. It makes the caller write zeros.
func (osFile) Allocate(int64) error { return errors.ErrUnsupported }

func dropCache(interface{ Fd() uintptr }, int64) {}

// Evict removes a synced file from the kernel's cache, so that the next read comes from the disk.
// macOS does that when a mapping of the file is invalidated.
func Evict(f *os.File) error {
	mapped, unmap, err := Map(osFile{f})
	if err != nil || len(mapped) == 0 {
		return err
	}
	return errors.Join(unix.Msync(mapped, unix.MS_INVALIDATE), unmap())
}

// DisableReadAhead does nothing on this system.
func DisableReadAhead(*os.File) {}

// NextData returns from, so that the caller reads everything. SEEK_DATA is not safe on macOS: from
// an offset inside data, it can skip the rest of that data.
func NextData(_ *os.File, from, _ int64) int64 { return from }
