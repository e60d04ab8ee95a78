package main

import (
	"os"

	"golang.org/x/sys/unix"
)

const (
	// memoryFiles is where Linux keeps files in memory.
	memoryFiles = "/dev/shm"
	// enoughMemory for the files of all tests that run at the same time: 3 GiB, and as much again.
	enoughMemory = 6 << 30
)

// scratch returns a directory in memory for the temporary files of tests with clusters, or "" if
// there is too little. Members sync every write: a disk that stalls for some seconds, as a shared
// one does, would have them elect another leader, which is not what these tests are about.
func scratch() string {
	var files unix.Statfs_t
	var memory unix.Sysinfo_t
	if unix.Statfs(memoryFiles, &files) != nil || unix.Sysinfo(&memory) != nil {
		return ""
	}
	if files.Flags&unix.ST_NOEXEC != 0 { // as in Docker; tests start the programs that they build there
		return ""
	}
	if files.Bavail*uint64(files.Bsize) < enoughMemory || memory.Totalram*uint64(memory.Unit) < 2*enoughMemory {
		return ""
	}
	dir, err := os.MkdirTemp(memoryFiles, "ballast-")
	if err != nil || os.Chmod(dir, 0o711) != nil { // PostgreSQL runs as a user of its own
		return ""
	}
	return dir
}
