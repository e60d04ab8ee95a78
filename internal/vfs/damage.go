package vfs

import (
	"errors"
	"io/fs"
	"syscall"
)

// IsDamage reports whether the error of a read means that stored data is wrong, missing or
// unreadable on its device. It is false for trouble of the host, such as too many open files, too
// little memory or a missing permission: the data may be intact then.
func IsDamage(err error) bool {
	errno, ok := errors.AsType[syscall.Errno](err)
	if !ok {
		return err != nil && !errors.Is(err, fs.ErrClosed)
	}
	const unclean = syscall.Errno(117) // EUCLEAN: a Linux file system found its own structures damaged
	switch errno {
	case syscall.ENOENT, syscall.EIO, syscall.EBADMSG, syscall.EISDIR, syscall.EFBIG, unclean:
		return true
	}
	return false
}
