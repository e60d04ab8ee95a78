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
	for {
		err := unix.SyncFileRange(int(f.Fd()), offset, length, writeBackFlags)
		runtime.KeepAlive(f.File)
		switch {
		case err == nil || errors.Is(err, syscall.ENOSYS) || errors.Is(err, syscall.ESPIPE):
			return nil
		case !errors.Is(err, syscall.EINTR):
			return &fs.PathError{Op: "writeback", Path: f.Name(), Err: err}
		}
	}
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
