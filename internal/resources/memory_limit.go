package resources

import (
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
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
	groups := controlGroups(root, "memory")
	for _, g := range groups {
		for _, file := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} {
			l.lower(readBytes(filepath.Join(g.dir, file)), "the control group "+g.name)
		}
	}
	for _, g := range groups {
		if !g.own {
			continue
		}
		// A container cannot see the groups above its own. Only version 1 reports their limit.
		stat, _ := os.ReadFile(filepath.Join(g.dir, "memory.stat"))
		for line := range strings.Lines(string(stat)) {
			if number, found := strings.CutPrefix(line, "hierarchical_memory_limit "); found {
				l.lower(parseBytes(number), "a control group above this container")
			}
		}
	}
	return l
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
