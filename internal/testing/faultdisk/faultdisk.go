// Package faultdisk applies the faults of a vfs.Mem to all file calls of a process. It works for
// every library, even one that maps its file into memory.
//
// The kernel intercepts each call that changes a file or makes it durable (seccomp_unotify(2)). The
// call is first done on the Mem, which decides whether it fails, and which knows what a power cut
// would leave. Then it is done on the real files, from which the process continues to read. Nothing
// is really synced. It works only on Linux.
package faultdisk

import "go.uber.org/goleak"

// Stays makes goleak ignore the goroutine that answers the calls, because it lives as long as the
// process.
func Stays() goleak.Option {
	return goleak.IgnoreAnyFunction("github.com/ballastdb/ballast/internal/testing/faultdisk.(*Disk).serve")
}
