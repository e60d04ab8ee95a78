//go:build !portable

package main

import (
	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// optionalCalls are the system calls without which a member works, but more slowly.
var optionalCalls = []struct {
	number       uintptr
	name, effect string
}{
	{unix.SYS_MINCORE, "mincore", "searches of a cold index wait in page faults, and index-uncached is never reported"},
	{unix.SYS_MADVISE, "madvise", "the index is not prefetched, and the state gets no huge pages"},
	{unix.SYS_FADVISE64, "fadvise64", "the kernel reads and caches more than is needed"},
	{unix.SYS_PRCTL, "prctl", "timers wake the member more often"},
}

// logRefusedCalls logs each optional system call that a filter refuses or the kernel lacks. The
// arguments are invalid, so a call that is allowed fails with another error, and does nothing.
func logRefusedCalls(logger hclog.Logger) {
	const invalid = ^uintptr(0)
	for _, call := range optionalCalls {
		_, _, errno := unix.Syscall(call.number, invalid, invalid, invalid)
		if errno == unix.EPERM || errno == unix.EACCES || errno == unix.ENOSYS {
			logger.Warn("a system call is refused, so the member is slower: allow it in the unit's SystemCallFilter or the seccomp profile",
				"call", call.name, "effect", call.effect, "error", errno)
		}
	}
}
