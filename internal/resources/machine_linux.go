package resources

import "golang.org/x/sys/unix"

// machineMemory returns the machine's memory in bytes; 0 if unknown.
func machineMemory() uint64 {
	var info unix.Sysinfo_t // not /proc/meminfo, which a service with ProcSubset=pid does not have
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return info.Totalram * uint64(info.Unit)
}
