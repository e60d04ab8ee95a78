package conditions

import (
	"errors"
	"slices"
	"strings"
	"syscall"
)

// limitErrors are the errors of the operating system that mean a limit, and not a fault.
var limitErrors = []error{syscall.EMFILE, syscall.ENFILE, syscall.EDQUOT, syscall.ENOSPC, syscall.ENOMEM}

// OfDiskError returns the condition for the error with which a write failed.
func OfDiskError(err error) Condition {
	return ofDisk(err.Error(), func(code error) bool { return errors.Is(err, code) })
}

// OfDiskProblem is OfDiskError for a member that has reported only the text of the error. Such a
// text ends with the system's message, and the path before that may have any words.
func OfDiskProblem(problem string) Condition {
	spelling := strings.NewReplacer("disc quota", "disk quota") // macOS and Linux differ
	return ofDisk(problem, func(code error) bool {
		return strings.HasSuffix(spelling.Replace(problem), spelling.Replace(code.Error()))
	})
}

func ofDisk(problem string, is func(code error) bool) Condition {
	kind := DiskNotWritable
	if is(syscall.EROFS) {
		kind = DiskReadOnly
	}
	c := kind.New("it cannot write to its disk: %s", problem)
	if slices.ContainsFunc(limitErrors, is) {
		c.Do, c.Page = "the disk is not failing, but something has run out: free some, or raise its limit", InodesLow.Runbook
	}
	return c
}

// IsDiskFault reports whether a condition says that a member cannot write to its disk.
func IsDiskFault(c Condition) bool { return DiskNotWritable.Is(c) || DiskReadOnly.Is(c) }
