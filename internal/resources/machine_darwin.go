package resources

import (
	"math"

	"golang.org/x/sys/unix"
)

// fileLimitSetting limits the open files of all processes together.
const fileLimitSetting = "kern.maxfiles"

// machineMemory returns the machine's memory in bytes; 0 if unknown.
func machineMemory() uint64 {
	bytes, err := unix.SysctlUint64("hw.memsize")
	if err != nil {
		return 0
	}
	return bytes
}

// maxFilesPerProcess returns the limit that macOS applies even if RLIMIT_NOFILE is higher, as after
// ulimit -n unlimited.
func maxFilesPerProcess() uint64 {
	files, err := unix.SysctlUint32("kern.maxfilesperproc")
	if err != nil {
		return math.MaxUint64
	}
	return uint64(files)
}

// threadLimit returns how many threads the kernel allows this process, and what sets that limit.
// The limit is 0 if it is unknown. On macOS, RLIMIT_NPROC counts only processes.
func threadLimit() (limit uint64, from string) {
	threads, err := unix.SysctlUint32("kern.num_taskthreads")
	if err != nil {
		return 0, ""
	}
	return uint64(threads), "the machine's kern.num_taskthreads"
}
