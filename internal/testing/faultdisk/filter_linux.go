package faultdisk

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// own is the last argument of calls that the filter lets through, because this package makes them
// itself. No file call has six arguments.
const own = 0xba11a57

// decided are the calls that change files or make them durable. write(2) is not included: the Go
// runtime uses it, too, and would block.
var decided = []uint32{
	unix.SYS_PWRITE64, unix.SYS_FTRUNCATE, unix.SYS_FALLOCATE, unix.SYS_FSYNC, unix.SYS_FDATASYNC,
	unix.SYS_MKDIRAT, unix.SYS_RENAMEAT, unix.SYS_UNLINKAT,
}

// listen makes the kernel hold these calls of all threads until they are answered through the
// descriptor. That lasts for the lifetime of the process.
func listen() (int, error) {
	// Offsets in struct seccomp_data: the call, and its arguments of 8 bytes.
	const number, flags, last = 0, 16 + 2*8, 16 + 5*8
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	answer := func(what uint32) unix.SockFilter { return unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: what} }
	skip := func(test uint16, value uint32, yes, no uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_K | test, K: value, Jt: yes, Jf: no}
	}
	filter := []unix.SockFilter{load(last), skip(unix.BPF_JEQ, own, 0, 1), answer(unix.SECCOMP_RET_ALLOW), load(number)}
	for _, call := range decided {
		filter = append(filter, skip(unix.BPF_JEQ, call, 0, 1), answer(unix.SECCOMP_RET_USER_NOTIF))
	}
	filter = append(filter, skip(unix.BPF_JEQ, unix.SYS_OPENAT, 0, 2),
		load(flags), skip(unix.BPF_JSET, unix.O_CREAT, 1, 0),
		answer(unix.SECCOMP_RET_ALLOW), answer(unix.SECCOMP_RET_USER_NOTIF))
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("cannot set no_new_privs, which a seccomp filter requires: %w", err)
	}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|
		unix.SECCOMP_FILTER_FLAG_TSYNC|unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH|unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
		uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, fmt.Errorf("cannot filter system calls: %w; this needs Linux 5.19 or newer, and a container that allows seccomp(2)", errno)
	}
	return int(fd), nil
}
