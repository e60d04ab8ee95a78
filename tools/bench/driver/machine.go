package driver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/procstat"
	"github.com/ballastdb/ballast/internal/wait"
)

// Cost is how long some work took, and how much processor time some processes used meanwhile.
type Cost struct{ Took, CPU time.Duration }

// CostOf measures work. The processes must run before and after it, and their children count too.
func CostOf(pids []int, work func() error) (Cost, error) {
	before, err := procstat.Of(pids)
	if err != nil {
		return Cost{}, err
	}
	began := time.Now()
	if err := work(); err != nil {
		return Cost{}, err
	}
	took := time.Since(began)
	after, err := procstat.Of(pids)
	return Cost{took, after.Minus(before).CPU}, err
}

// AddCost records both times of some work.
func (t *Turn) AddCost(what string, cost Cost) {
	t.Add(what+", s", cost.Took.Seconds())
	t.Add(what+", processor s", cost.CPU.Seconds())
}

// MedianTime calls do with the numbers below n, and returns the median of its times in ms.
func MedianTime(n int, do func(i int) error) (float64, error) {
	times := make([]time.Duration, n)
	for i := range times {
		began := time.Now()
		if err := do(i); err != nil {
			return 0, err
		}
		times[i] = time.Since(began)
	}
	return Milliseconds(Median(times)), nil
}

// Settle waits until processes have finished, and the disk has written, what earlier work left to
// do. Otherwise that would count for the next measurement. It gives up after 30 s.
func (r *Run) Settle(ctx context.Context, pids []int) error {
	const look = 500 * time.Millisecond
	idle := look/10 + time.Duration(len(pids))*look/25 // each server uses a little, for heartbeats and housekeeping
	if r.Smoke {
		return nil
	}
	for range 30 * time.Second / look {
		cost, err := CostOf(pids, func() error { return wait.For(ctx, look) })
		if err != nil {
			return err
		}
		if cost.CPU < idle {
			break
		}
	}
	dir, err := os.Open(r.Dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
}

// SetAside renames a server's folder, if it exists, so that the server can start empty. The files
// stay until the turn ends. Deleting them can stall every sync on the disk for a moment, which a
// server with a machine of its own would not do to the others.
func SetAside(folder string) error {
	err := os.Rename(folder, folder+".old-"+rand.Text())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Files are the sizes of files, by their paths.
type Files map[string]int64

// FilesIn lists the files below a folder, whose path is given in parts.
func FilesIn(folder ...string) Files {
	files := Files{}
	// Errors are of files that a running server has just deleted.
	_ = filepath.Walk(filepath.Join(folder...), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			files[path] = info.Size()
		}
		return nil
	})
	return files
}

// Bytes returns the size of all files.
func (f Files) Bytes() float64 { return f.BytesSince(nil) }

// BytesSince returns the size of the new files, and by how much the others have grown.
func (f Files) BytesSince(before Files) (sum float64) {
	for path, size := range f {
		sum += float64(max(size-before[path], 0))
	}
	return sum
}

// room returns the free bytes of a folder's disk and of the machine's memory.
func room(dir string) (disk, memory float64, err error) {
	var stat unix.Statfs_t
	proc, err := procfs.NewDefaultFS()
	if err := errors.Join(err, unix.Statfs(dir, &stat)); err != nil {
		return 0, 0, err
	}
	info, err := proc.Meminfo()
	if err != nil || info.MemAvailableBytes == nil {
		return 0, 0, errors.Join(errors.New("/proc/meminfo does not say how much memory is available"), err)
	}
	return float64(stat.Bavail) * float64(stat.Bsize), float64(*info.MemAvailableBytes), nil
}

// watchRoom runs work, and stops it before the disk or the memory is full. It tells how much of
// both was taken at most.
func (r *Run) watchRoom(ctx context.Context, work func(context.Context) error) error {
	diskBefore, memoryBefore, err := room(r.Dir)
	if err != nil {
		return err
	}
	var diskTaken, memoryTaken float64
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	end := Repeat(ctx, time.Second, func(context.Context) error {
		disk, memory, err := room(r.Dir)
		if err == nil && min(disk, memory) < 500*MB {
			err = fmt.Errorf("only %.0f MB of disk and %.0f MB of memory are left: use fewer accounts or shorter phases", disk/MB, memory/MB)
			stop(err)
		}
		diskTaken = max(diskTaken, diskBefore-disk)
		memoryTaken = max(memoryTaken, memoryBefore-memory)
		return err
	})
	if err := errors.Join(work(ctx), end()); err != nil {
		return err
	}
	r.Tell("this took up to %.1f GB of disk and %.1f GB of memory", diskTaken/1e9, memoryTaken/1e9)
	return nil
}

// Repeat calls step with pauses until it fails or end is called, which returns its error.
func Repeat(ctx context.Context, pause time.Duration, step func(context.Context) error) (end func() error) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan error, 1)
	go func() {
		err := step(ctx)
		for err == nil && wait.For(ctx, pause) == nil && ctx.Err() == nil {
			err = step(ctx)
		}
		result <- err
	}()
	return func() error {
		cancel()
		return <-result
	}
}
