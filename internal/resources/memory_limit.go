package resources

import (
	"bufio"
	"bytes"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// MemoryLimit is how much memory a process may use.
type MemoryLimit struct {
	// Bytes is the limit; 0 if unknown.
	Bytes uint64
	// From describes what sets the limit.
	From string
}

// lower keeps the lower of two limits.
func (l *MemoryLimit) lower(bytes uint64, from string) {
	if bytes > 0 && (l.Bytes == 0 || bytes < l.Bytes) {
		l.Bytes, l.From = bytes, from
	}
}

// FindMemoryLimit returns the lowest limit of this process: from its control groups, the machine,
// or GOMEMLIMIT. It can change at any time.
func FindMemoryLimit() MemoryLimit {
	l := groupLimit("/")
	l.lower(machineMemory(), "the machine")
	if ownLimit {
		if bytes := debug.SetMemoryLimit(-1); bytes < math.MaxInt64 {
			l.lower(uint64(bytes), "GOMEMLIMIT")
		}
	}
	return l
}

// ownLimit means that the environment already sets a limit for the garbage collector.
var ownLimit = os.Getenv("GOMEMLIMIT") != ""

// Collect makes the garbage collector work harder when the process gets near its limit, so that
// garbage alone never exceeds it. If GOMEMLIMIT is set, nothing changes.
func (l MemoryLimit) Collect() {
	if ownLimit || l.Bytes == 0 {
		return
	}
	debug.SetMemoryLimit(int64(l.Bytes - min(max(l.Bytes/16, 16<<20), l.Bytes/2)))
}

// groupLimit returns the lowest limit of this process's control groups, of version 1 or 2. root is
// "/", except in tests.
func groupLimit(root string) (l MemoryLimit) {
	// Without control groups there is no such limit.
	groups, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	mounts, _ := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	for line := range strings.Lines(string(groups)) {
		part := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(part) != 3 {
			continue
		}
		files := []string{"memory.max", "memory.high"}
		if part[1] != "" {
			if !slices.Contains(strings.Split(part[1], ","), "memory") {
				continue
			}
			files = []string{"memory.limit_in_bytes"}
		}
		top, below, ok := findMount(mounts, part[1] != "", part[2])
		if !ok {
			continue
		}
		for dir := below; ; dir = filepath.Dir(dir) {
			// A group's limit also applies to all groups below it.
			for _, file := range files {
				l.lower(readBytes(filepath.Join(root, top, dir, file)), "the control group "+filepath.Join("/", dir))
			}
			if dir == "/" || dir == "." {
				break
			}
		}
		// A container cannot see the groups above its own. Only version 1 reports their limit.
		stat, _ := os.ReadFile(filepath.Join(root, top, below, "memory.stat"))
		for line := range strings.Lines(string(stat)) {
			if number, found := strings.CutPrefix(line, "hierarchical_memory_limit "); found {
				l.lower(parseBytes(number), "a control group above this container")
			}
		}
	}
	return l
}

// findMount finds the mount point of the control groups that limit memory, and the position of a
// group below it: see proc_pid_mountinfo(5).
func findMount(mounts []byte, first bool, group string) (top, below string, ok bool) {
	for lines := bufio.NewScanner(bytes.NewReader(mounts)); lines.Scan(); {
		place, kind, found := strings.Cut(lines.Text(), " - ")
		f, k := strings.Fields(place), strings.Fields(kind)
		if !found || len(f) < 5 || len(k) < 3 {
			continue
		}
		isVersion1 := k[0] == "cgroup" && slices.Contains(strings.Split(k[2], ","), "memory")
		if first && !isVersion1 || !first && k[0] != "cgroup2" {
			continue
		}
		below, err := filepath.Rel(f[3], group)
		if err != nil || strings.HasPrefix(below, "..") {
			// A container sees its own group as the top.
			below = "/"
		}
		return f[4], filepath.Join("/", below), true
	}
	return "", "", false
}

// readBytes returns the number in a file; 0 if there is none, or no limit.
func readBytes(path string) uint64 {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0
	}
	return parseBytes(string(text))
}

func parseBytes(text string) uint64 {
	n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
	if err != nil || n >= math.MaxInt64/2 {
		// Version 2 has "max" for no limit, version 1 a very large number.
		return 0
	}
	return n
}
