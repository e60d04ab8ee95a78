package resources

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime/metrics"
	"strings"

	"golang.org/x/sys/unix"
)

// Names of the resources that are counted.
const (
	Inodes    = "inodes"
	OpenFiles = "open_files"
	Threads   = "threads"
)

// Count says how much of a resource is in use.
type Count struct {
	Resource string
	// Limit is 0 if it is unknown, or if there is none. From describes what sets it.
	Used, Limit uint64
	From        string
	Level       Level
}

// Free returns how much is left.
func (c Count) Free() uint64 { return c.Limit - min(c.Used, c.Limit) }

// tighten keeps the limit that leaves less.
func (c *Count) tighten(used, limit uint64, from string) {
	other := Count{Resource: c.Resource, Used: used, Limit: limit, From: from}
	if limit > 0 && limit < math.MaxInt64/2 && (c.Limit == 0 || other.Free() < c.Free()) {
		*c = other
	}
}

// low returns how much must be left for the level to be ample.
func (c Count) low() uint64 { return min(c.Limit/autoLowPart, maxLowCount) }

// CountInodes counts the inodes of each volume below dir, and returns the count that is nearest to
// being low.
func CountInodes(dir string) Count {
	volumes, _ := FindVolumes(dir) // the DiskMonitor logs the error
	worst := Count{Resource: Inodes}
	for _, name := range volumes.names() {
		c, from := Count{Resource: Inodes}, "the file system"
		if name != dir {
			from += " of " + strings.ToValidUTF8(name, "?")
		}
		var stat unix.Statfs_t
		if unix.Statfs(name, &stat) == nil {
			c.tighten(stat.Files-min(stat.Ffree, stat.Files), stat.Files, from)
		}
		if worst.low() == 0 || float64(c.Free())*float64(worst.low()) < float64(worst.Free())*float64(c.low()) {
			worst = c
		}
	}
	return worst
}

// softLimit returns one of this process's limits.
func softLimit(resource int) uint64 {
	var limit unix.Rlimit
	if unix.Getrlimit(resource, &limit) != nil {
		return math.MaxUint64
	}
	return limit.Cur
}

// OpenFileLimit returns how many files and connections this process may have open.
func OpenFileLimit() uint64 { return min(softLimit(unix.RLIMIT_NOFILE), maxFilesPerProcess()) }

// listOpenFiles returns the numbers of this process's open files. It reads only names: on macOS,
// os.ReadDir fails at the kqueue of Go's runtime, because a kqueue in /dev/fd has no file status.
func listOpenFiles() ([]string, error) {
	dir, err := os.Open("/dev/fd")
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.Readdirnames(0)
}

// countOpenFiles reads the machine's numbers below root, which is "/" except in tests.
func countOpenFiles(root string) Count {
	c, limit := Count{Resource: OpenFiles}, OpenFileLimit()
	const own, machine = "its LimitNOFILE or ulimit -n", "the machine's " + fileLimitSetting
	switch open, err := listOpenFiles(); { // counting needs a file too
	case errors.Is(err, unix.EMFILE):
		c.tighten(limit, limit, own)
	case errors.Is(err, unix.ENFILE):
		c.tighten(limit, limit, machine)
	case err == nil:
		c.tighten(uint64(len(open)), limit, own)
	}
	var used, spare, most uint64
	text, _ := os.ReadFile(filepath.Join(root, "proc/sys/fs/file-nr"))
	if _, err := fmt.Sscan(string(text), &used, &spare, &most); err == nil {
		c.tighten(used, most, machine)
	}
	return c
}

// maxGoThreads is the number of threads at which Go's runtime ends a process.
const maxGoThreads = 10_000

// countThreads reads the control groups below root, which is "/" except in tests.
func countThreads(root string) Count {
	sample := []metrics.Sample{{Name: "/sched/threads/total:threads"}}
	metrics.Read(sample)
	c, own := Count{Resource: Threads}, sample[0].Value.Uint64()
	c.tighten(own, maxGoThreads, "Go's runtime")
	limit, from := threadLimit()
	c.tighten(own, limit, from)
	for _, g := range controlGroups(root, "pids") {
		c.tighten(readBytes(filepath.Join(g.dir, "pids.current")), readBytes(filepath.Join(g.dir, "pids.max")), "the control group "+g.name)
	}
	return c
}
