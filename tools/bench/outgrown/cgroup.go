package outgrown

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// ErrNoCgroups means that this machine cannot limit a member.
var ErrNoCgroups = errors.New("this benchmark needs root, and the memory and blkio controllers of cgroup v1")

// cgroup limits and measures one member.
type cgroup struct {
	// memory and blkio are its folders, below those of this process.
	memory, blkio string
	// disk is the device of the benchmark's folder, as MAJOR:MINOR.
	disk string
}

// diskReads is what a member has read from the disk.
type diskReads struct{ count, bytes float64 }

// newCgroup makes a cgroup, which is removed at the end of the run.
func newCgroup(r *driver.Run) (g *cgroup, err error) {
	g = &cgroup{}
	if g.memory, err = r.NewCgroup("memory"); err == nil {
		g.blkio, err = r.NewCgroup("blkio")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoCgroups, err)
	}
	if g.disk, err = diskOf(r.Dir); err != nil {
		return nil, fmt.Errorf("%w, and a --dir on a disk: %w", ErrNoCgroups, err)
	}
	return g, g.limitReads(0) // newer kernels count reads only once a limit was set
}

// diskOf returns the whole disk on which a folder lies, because a partition cannot be limited.
func diskOf(folder string) (string, error) {
	var stat unix.Stat_t
	if err := unix.Stat(folder, &stat); err != nil {
		return "", err
	}
	device, err := filepath.EvalSymlinks(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev)))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(device, "partition")); err == nil {
		device = filepath.Dir(device)
	}
	number, err := os.ReadFile(filepath.Join(device, "dev"))
	return strings.TrimSpace(string(number)), err
}

// starter writes a script that runs a program in the cgroup, and returns its path. Memory that a
// process has used before it is moved would not count.
func (g *cgroup) starter(folder, program string) (string, error) {
	quote := func(path string) string { return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'" }
	path := filepath.Join(folder, "in-cgroup")
	script := fmt.Sprintf("#!/bin/sh -e\necho $$ >%s/cgroup.procs\necho $$ >%s/cgroup.procs\nexec %s \"$@\"\n",
		quote(g.memory), quote(g.blkio), quote(program))
	return path, os.WriteFile(path, []byte(script), 0o755)
}

// limitMemory limits all memory, including the page cache. 0 removes the limit.
func (g *cgroup) limitMemory(bytes int) error {
	if bytes == 0 {
		bytes = -1
	}
	return os.WriteFile(filepath.Join(g.memory, "memory.limit_in_bytes"), []byte(strconv.Itoa(bytes)), 0)
}

// limitPageCache limits the memory to what is allocated at present, and so many bytes more.
func (g *cgroup) limitPageCache(bytes int) error {
	allocated, err := number(filepath.Join(g.memory, "memory.stat"), "total_rss ")
	if err != nil {
		return err
	}
	return g.limitMemory(int(allocated) + bytes)
}

// limitReads limits the reads from the disk in each second. 0 removes the limit.
func (g *cgroup) limitReads(reads int) error {
	return os.WriteFile(filepath.Join(g.blkio, "blkio.throttle.read_iops_device"), fmt.Appendf(nil, "%s %d", g.disk, reads), 0)
}

func (g *cgroup) reads() (diskReads, error) {
	count, err := number(filepath.Join(g.blkio, "blkio.throttle.io_serviced"), g.disk+" Read ")
	bytes, also := number(filepath.Join(g.blkio, "blkio.throttle.io_service_bytes"), g.disk+" Read ")
	return diskReads{count, bytes}, errors.Join(err, also)
}

// number returns the rest of the line of a file that begins with a prefix.
func number(path, prefix string) (float64, error) {
	text, err := os.ReadFile(path)
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, prefix); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, errors.Join(err, fmt.Errorf("%s has no line %q", path, prefix))
}
