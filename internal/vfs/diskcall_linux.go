//go:build !portable

package vfs

import (
	"os"
	"runtime"
	"syscall"
	_ "unsafe" // for go:linkname
)

// diskCall makes a system call on f that waits for the disk, and lets other goroutines use the
// processor in the meantime. It repeats the call if a signal interrupts it.
//
// A goroutine in an ordinary system call keeps its processor until the runtime takes it away, which
// takes milliseconds. So a member with one processor would stand still during each wait. Linux's
// asynchronous IO would free the processor too. But it leaves a sync to a kernel thread that is
// bound to one CPU and lacks the member's priority, and every commit would wait for that thread.
func diskCall(number uintptr, f *os.File, offset, length int64, flags uintptr) error {
	defer runtime.KeepAlive(f)
	for {
		switch errno := callWithoutProcessor(number, f.Fd(), uintptr(offset), uintptr(length), flags); errno {
		case 0:
			return nil
		case syscall.EINTR:
		default:
			return errno
		}
	}
}

// callWithoutProcessor must not grow the stack while it has no processor.
//
//go:nosplit
//go:noinline
//go:norace
func callWithoutProcessor(number, fd, offset, length, flags uintptr) syscall.Errno {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall6(number, fd, offset, length, flags, 0, 0)
	exitsyscall()
	return errno
}

// Go does not export these two functions, but keeps them for programs that link to them:
// go.dev/issue/67401.

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
