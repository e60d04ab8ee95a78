// Package procstat reads the resource usage of processes from Linux's /proc.
package procstat

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/procfs"
)

// Usage is what processes have used since their start.
type Usage struct {
	// CPU is the processor time, user and system.
	CPU time.Duration
}

// clockTick is the unit of CPU times in /proc: USER_HZ, which is 100 on every Linux that Go runs
// on.
const clockTick = 10 * time.Millisecond

// Of adds up the usage of processes and their descendants, including those that have ended and were
// waited for. If one of roots has ended, it returns an error.
func Of(roots []int) (Usage, error) {
	var u Usage
	for _, pid := range family(roots) {
		stat, err := readStat(pid)
		if err != nil {
			if slices.Contains(roots, pid) {
				return u, fmt.Errorf("process %d has ended: %w", pid, err)
			}
			continue // a child that has just ended counts with its parent
		}
		own := time.Duration(stat.UTime+stat.STime) * clockTick
		children := time.Duration(stat.CUTime+stat.CSTime) * clockTick
		u.CPU += max(own, threads(pid)) + children
	}
	return u, nil
}

// Minus returns the usage since v.
func (u Usage) Minus(v Usage) Usage { return Usage{u.CPU - v.CPU} }

// Resident returns the anonymous memory, in bytes, of the largest root with its descendants; 0 if
// none runs.
func Resident(roots []int) (most int64) {
	for _, root := range roots {
		sum := int64(0)
		for _, pid := range family([]int{root}) {
			memory, _ := MemoryOf(pid) // 0 if it has just ended
			sum += memory.Anonymous
		}
		most = max(most, sum)
	}
	return most
}

// family returns the processes and all their descendants.
func family(roots []int) []int {
	children := map[int][]int{}
	processes, _ := procfs.AllProcs() // without /proc, reading the roots fails too
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], p.PID)
		}
	}
	all := slices.Clone(roots)
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i]]...)
	}
	return all
}

// threads returns the CPU time of a process's threads in nanoseconds; 0 if the kernel does not
// report it. Threads that have ended are not included. Ticks are less accurate: they lose up to 10
// ms for each process, and all processes with the same pattern lose it at the same time.
func threads(pid int) (sum time.Duration) {
	all, _ := procfs.AllThreads(pid) // none if the process has just ended
	for _, thread := range all {
		if stat, err := thread.Schedstat(); err == nil {
			sum += time.Duration(stat.RunningNanoseconds)
		}
	}
	return sum
}

func readStat(pid int) (procfs.ProcStat, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return p.Stat()
}

// Memory is what a process has in RAM, in bytes.
type Memory struct {
	// Resident is all of it, and Peak the most that it has been. Anonymous leaves out mapped files.
	Resident, Peak, Anonymous int64
}

// MemoryOf returns the memory of one process.
func MemoryOf(pid int) (Memory, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return Memory{}, err
	}
	status, err := p.NewStatus()
	return Memory{Resident: int64(status.VmRSS), Peak: int64(status.VmHWM), Anonymous: int64(status.RssAnon)}, err
}
