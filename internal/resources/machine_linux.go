package resources

import (
	"math"
	"os"

	"golang.org/x/sys/unix"
)

// fileLimitSetting limits the open files of all processes together.
const fileLimitSetting = "fs.file-max"

// machineMemory returns the machine's memory in bytes; 0 if unknown.
func machineMemory() uint64 {
	var info unix.Sysinfo_t // not /proc/meminfo, which a service with ProcSubset=pid does not have
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return info.Totalram * uint64(info.Unit)
}

// maxFilesPerProcess returns no limit, because Linux keeps RLIMIT_NOFILE within its own limit.
func maxFilesPerProcess() uint64 { return math.MaxUint64 }

// threadLimit returns how many threads the kernel allows this process, and what sets that limit.
// The limit is 0 if there is none.
func threadLimit() (limit uint64, from string) {
	if os.Getuid() == 0 { // the kernel exempts root
		return 0, ""
	}
	return softLimit(unix.RLIMIT_NPROC), "its LimitNPROC or ulimit -u"
}
