//go:build !portable

package vfs

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// writeBackFlags write a range and wait until that is done. They also wait for earlier writes that
// are still running.
const writeBackFlags = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER

// WriteBack implements File. If the file system does not support it, Sync does the work.
func (f osFile) WriteBack(offset, length int64) error {
	err := diskCall(unix.SYS_SYNC_FILE_RANGE, f.File, offset, length, writeBackFlags)
	if err == nil || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.ESPIPE) {
		return nil
	}
	return &fs.PathError{Op: "writeback", Path: f.Name(), Err: err}
}

// SyncData returns once everything written to f is on the disk, including f's length.
func SyncData(f *os.File) error {
	if err := diskCall(unix.SYS_FDATASYNC, f, 0, 0, 0); err != nil {
		return &fs.PathError{Op: "fdatasync", Path: f.Name(), Err: err}
	}
	return nil
}

// Allocate implements allocator.
func (f osFile) Allocate(size int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, 0, size)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.ENOSYS):
			return errors.ErrUnsupported
		default:
			return err
		}
	}
}

func dropCache(f interface{ Fd() uintptr }, end int64) {
	_ = unix.Fadvise(int(f.Fd()), 0, end, unix.FADV_DONTNEED)
	runtime.KeepAlive(f)
}

// Evict removes a synced file from the kernel's cache, so that the next read comes from the disk.
func Evict(f *os.File) error { return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// DisableReadAhead asks the kernel to read only the parts of a file that are requested.
func DisableReadAhead(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_RANDOM) }

// NextData returns the first offset at or after from that may hold data, or size if only reserved
// space follows. Cached data counts as data.
func NextData(f *os.File, from, size int64) int64 {
	next, err := f.Seek(from, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) {
		return size
	}
	if err != nil {
		return from // this file system does not support it
	}
	return next
}
