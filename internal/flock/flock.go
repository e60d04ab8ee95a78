// Package flock locks files and directories with flock(2).
package flock

import (
	"os"
	"syscall"
)

// Mode is the kind of a lock.
type Mode int

// Many holders can share a lock, or one can hold it alone.
const (
	Shared    Mode = syscall.LOCK_SH
	Exclusive Mode = syscall.LOCK_EX
)

// ErrHeld means that another holder's lock is in the way.
var ErrHeld error = syscall.EWOULDBLOCK

// File is an open file or directory that can be locked. Its lock ends with Close, or with the
// process.
type File struct{ *os.File }

// Open opens path for reading. It takes no lock.
func Open(path string) (File, error) { return OpenFile(path, os.O_RDONLY, 0) }

// OpenFile opens path as [os.OpenFile] does. It takes no lock.
func OpenFile(path string, flag int, perm os.FileMode) (File, error) {
	f, err := os.OpenFile(path, flag, perm)
	return File{f}, err
}

// TryLock takes the lock without waiting.
func (f File) TryLock(mode Mode) error { return syscall.Flock(int(f.Fd()), int(mode)|syscall.LOCK_NB) }

// Close releases the lock and closes the file. Closing alone would leave the lock with any child
// process that is between its fork and its exec.
func (f File) Close() error {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // fails only where there is no lock to release
	return f.File.Close()
}
