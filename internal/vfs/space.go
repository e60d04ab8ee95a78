package vfs

import (
	"errors"
	"syscall"
)

// NoSpace reports whether a write failed for lack of disk space, inodes or quota. Such a write can
// succeed later.
func NoSpace(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
