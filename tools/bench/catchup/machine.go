package catchup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/wait"
)

// runQueue is how long threads ran, and how long they were ready but waited for a processor.
type runQueue struct{ running, waiting time.Duration }

// threadClock follows the threads of some processes.
type threadClock struct {
	pids []int
	last map[int]runQueue // by thread
}

// lap returns the times since the last lap. Threads that have ended are left out.
func (c *threadClock) lap() (sum runQueue) {
	now := map[int]runQueue{}
	for _, pid := range c.pids {
		threads, _ := procfs.AllThreads(pid) // none if the process has ended
		for _, thread := range threads {
			stat, err := thread.Schedstat()
			if err != nil {
				continue
			}
			q := runQueue{time.Duration(stat.RunningNanoseconds), time.Duration(stat.WaitingNanoseconds)}
			sum.running += q.running - c.last[thread.PID].running
			sum.waiting += q.waiting - c.last[thread.PID].waiting
			now[thread.PID] = q
		}
	}
	c.last = now
	return sum
}

// pressures are the resources of /proc/pressure.
var pressures = [...]string{"cpu", "io", "memory"}

// stalls returns for each resource how long at least one task of the machine has waited for it. ok
// is false if the kernel does not count that.
func stalls() (totals [len(pressures)]time.Duration, ok bool) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return totals, false
	}
	for i, resource := range pressures {
		stats, err := fs.PSIStatsForResource(resource)
		if err != nil || stats.Some == nil {
			return totals, false
		}
		totals[i] = time.Duration(stats.Some.Total) * time.Microsecond
	}
	return totals, true
}

// machineSecond is what the machine did in about one second, or in several together.
type machineSecond struct {
	members, callers runQueue
	// stalled are parts of watched, which is 0 if the kernel does not count them.
	stalled [len(pressures)]time.Duration
	watched time.Duration
}

func (m *machineSecond) add(other machineSecond) {
	m.members.running += other.members.running
	m.members.waiting += other.members.waiting
	m.callers.running += other.callers.running
	m.callers.waiting += other.callers.waiting
	m.watched += other.watched
	for i := range m.stalled {
		m.stalled[i] += other.stalled[i]
	}
}

// shares returns the cells below machineColumns.
func (m *machineSecond) shares() []string {
	cells := []string{
		percent(m.members.waiting, m.members.waiting+m.members.running),
		percent(m.callers.waiting, m.callers.waiting+m.callers.running),
	}
	for _, stalled := range m.stalled {
		cells = append(cells, percent(stalled, m.watched))
	}
	return cells
}

var machineColumns = []string{"members wait", "callers wait", "cpu pressure", "io pressure", "memory pressure"}

func percent(part, whole time.Duration) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f %%", 100*part.Seconds()/whole.Seconds())
}

// watchMachine returns one sample for each second from start on, or fewer if ctx ends. The callers
// are this process.
func watchMachine(ctx context.Context, start time.Time, seconds int, members []int) (all []machineSecond) {
	ofMembers := threadClock{pids: members}
	ofCallers := threadClock{pids: []int{os.Getpid()}}
	ofMembers.lap()
	ofCallers.lap()
	before, _ := stalls()
	last := time.Now()
	for len(all) < seconds && wait.For(ctx, time.Until(start.Add(time.Duration(len(all)+1)*time.Second))) == nil {
		sample := machineSecond{members: ofMembers.lap(), callers: ofCallers.lap()}
		if now, ok := stalls(); ok {
			for i := range now {
				sample.stalled[i] = now[i] - before[i]
			}
			sample.watched = time.Since(last)
			before = now
			last = time.Now()
		}
		all = append(all, sample)
	}
	return all
}

// leastRoom is how much disk and memory a run leaves to the rest of the machine.
const leastRoom = 512 << 20

// room returns the free bytes of the rig's disk and of the machine's memory.
func (r *rig) room() (disk, memory uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(r.dir, &stat); err != nil {
		return 0, 0, err
	}
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, 0, err
	}
	info, err := fs.Meminfo()
	if err != nil || info.MemAvailableBytes == nil {
		return 0, 0, errors.Join(errors.New("/proc/meminfo does not say how much memory is available"), err)
	}
	return stat.Bavail * uint64(stat.Bsize), *info.MemAvailableBytes, nil
}

// watchRoom runs work, and stops it before the disk or the memory is full. It tells how much of
// both was taken at most.
func (r *rig) watchRoom(ctx context.Context, work func(context.Context) error) error {
	disk, memory, err := r.room()
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	full := make(chan error, 1)
	go func() {
		leastDisk, leastMemory := disk, memory
		var err error
		for err == nil && wait.For(ctx, time.Second) == nil {
			var diskNow, memoryNow uint64
			if diskNow, memoryNow, err = r.room(); err != nil {
				break
			}
			leastDisk = min(leastDisk, diskNow)
			leastMemory = min(leastMemory, memoryNow)
			if min(diskNow, memoryNow) < leastRoom {
				err = fmt.Errorf("stopped with only %d MiB of disk and %d MiB of memory left: use fewer accounts or shorter phases",
					diskNow>>20, memoryNow>>20)
			}
		}
		stop()
		r.tell("this turn took up to %.1f GB of disk and %.1f GB of memory", float64(disk-leastDisk)/1e9, float64(memory-leastMemory)/1e9)
		full <- err
	}()
	err = work(ctx)
	stop()
	return errors.Join(<-full, err)
}
