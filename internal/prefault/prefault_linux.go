//go:build !portable

// Package prefault asks the kernel for memory before it is used, and in huge pages.
//
// A growing state always touches new memory, and each 4 KiB of it costs a page fault. That takes a
// quarter of a microsecond on bare metal, but ten in some virtual machines. There, requesting the
// same memory in one system call (madvise(2), MADV_POPULATE_WRITE, since Linux 5.14) takes half as
// long, because the host still learns about each page separately. With pages of 2 MiB
// (MADV_HUGEPAGE), almost no cost is left.
//
// The advice is withdrawn once the pages exist. If the kernel supports neither, the memory faults
// in as usual.
package prefault

import (
	"os"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// hugePage is how much memory is requested at once. It is also the most that is resident without
// being used. The caller waits 0.1 ms for it, or 5 ms if the host has to find the memory first.
const hugePage = 2 << 20

// window is how much memory gets the advice for huge pages when its first part is requested. Go
// maps its heap in steps of the same size. Whatever others touched in a window before that stays in
// small pages.
const window = 4 << 20

const (
	// advisePopulate is MADV_POPULATE_WRITE, which package syscall lacks.
	advisePopulate = 23
	adviseHuge     = syscall.MADV_HUGEPAGE
	adviseSmall    = syscall.MADV_NOHUGEPAGE
)

// heap is Go's heap, which takes new memory at rising addresses.
var heap frontier

// Ahead makes the memory of s and what follows it resident, if it is the newest part of the heap.
// Call it with newly allocated memory, before writing to it. Usually it only compares two numbers.
func Ahead[T any](s []T) {
	var one T
	heap.pass(uintptr(unsafe.Pointer(unsafe.SliceData(s))), uintptr(len(s))*unsafe.Sizeof(one))
}

// frontier is the address up to which memory was requested.
type frontier struct{ reached atomic.Uintptr }

func (f *frontier) pass(at, size uintptr) {
	reached := f.reached.Load()
	if at+size <= reached {
		return
	}
	end := (at + size + hugePage - 1) &^ (hugePage - 1)
	if !f.reached.CompareAndSwap(reached, end) {
		return // another goroutine is requesting it
	}
	// After an error, the memory faults in when it is used.
	begin, until := max(at, reached)&^(window-1), (end+window-1)&^(window-1)
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, begin, until-begin, adviseHuge)
	from := max(at, reached) &^ (uintptr(os.Getpagesize()) - 1)
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, from, end-from, advisePopulate)
	f.withdraw(reached, begin, until)
}

// withdraw withdraws the advice from all windows except the newest. They already have their huge
// pages. While the advice stands, the kernel also turns memory that Go has released back into whole
// pages, and a process that has freed memory would grow again.
func (f *frontier) withdraw(reached, begin, until uintptr) {
	newest := until - window
	if before := (reached - 1) &^ (window - 1); reached > 0 && before < begin {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, before, window, adviseSmall)
	}
	if newest > begin {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, begin, newest-begin, adviseSmall)
	}
}
