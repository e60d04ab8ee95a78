package vfs

// DropCache asks the kernel to drop its cached pages of a file before end, if they are already on
// the device. Reading them again then needs the device. This is only a hint: if the kernel cannot
// follow it, nothing happens.
//
// Written data stays in the kernel's page cache until something else needs the memory. A member
// that writes 100 MB per second fills all memory with a log that is never read. That has a cost:
// the kernel must find each new page. On a host that gives memory to a virtual machine page by
// page, one page takes 8 µs, twenty times as long as the write itself. A page that was released
// before costs nothing.
func DropCache(f interface{ Fd() uintptr }, end int64) {
	if end > 0 { // 0 would mean the whole file
		dropCache(f, end)
	}
}

// Forget asks the kernel to drop its cached pages of a file before end, if they were written back:
// see DropCache.
func Forget(f File, end int64) {
	if f, ok := unwrap(f).(osFile); ok {
		DropCache(f, end)
	}
}
