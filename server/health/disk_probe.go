package health

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/stopwatch"
)

const (
	// diskTick is the time between two trial writes. Each writes one block and syncs it, which
	// costs about as much as a small commit.
	diskTick = 10 * time.Second
	// diskLimit is how long a trial write may take before the disk counts as not writable.
	diskLimit = 10 * time.Second
	// probeName matches durable.TempPattern, so the next start removes a file that a crash left.
	probeName  = ".probe.tmp"
	probeBytes = 4096
)

// DiskProbe checks whether the data directory can be written.
type DiskProbe struct {
	// BeforeWrite is called before each trial write, and may wait. Set it before Run. May be nil.
	BeforeWrite func()

	dir   string
	tick  time.Duration
	limit time.Duration
	// waitForProcessor is timeYields, except in tests.
	waitForProcessor func() time.Duration
	// asked takes requests for some trial writes now. The channel for the answer must have a
	// buffer.
	asked chan chan<- []time.Duration
	// soon takes a request for one trial write.
	soon   chan struct{}
	writes stopwatch.Watch

	mu      sync.Mutex
	failure error // of the last trial write
	tried   bool
}

// NewDiskProbe returns a probe for a directory. It writes nothing until Run.
func NewDiskProbe(dir string) *DiskProbe {
	return &DiskProbe{
		dir: dir, tick: diskTick, limit: diskLimit, waitForProcessor: timeYields,
		asked: make(chan chan<- []time.Duration), soon: make(chan struct{}),
	}
}

// Run makes trial writes until ctx ends. A write that hangs in the kernel blocks only this
// goroutine.
func (d *DiskProbe) Run(ctx context.Context) {
	ticker := time.NewTicker(d.tick)
	defer ticker.Stop()
	defer func() { _ = os.Remove(filepath.Join(d.dir, probeName)) }() // if this fails, the next start removes it
	d.try()
	for {
		select {
		case <-ticker.C:
			d.try()
		case <-d.soon:
			d.try()
		case answer := <-d.asked:
			answer <- d.burst()
		case <-ctx.Done():
			return
		}
	}
}

// TrySoon starts a trial write, unless one is running. It does not wait.
func (d *DiskProbe) TrySoon() {
	select {
	case d.soon <- struct{}{}:
	default:
	}
}

// Writes returns the times of the last trial write and the current one.
func (d *DiskProbe) Writes() stopwatch.Reading { return d.writes.Read() }

func (d *DiskProbe) try() (took time.Duration, ok bool) {
	d.writes.Start()
	if d.BeforeWrite != nil {
		d.BeforeWrite()
	}
	err := writeProbe(filepath.Join(d.dir, probeName))
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failure, d.tried = err, true
	return d.writes.Stop(), err == nil
}

func writeProbe(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(make([]byte, probeBytes), 0)
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// DiskFacts is what the trial writes have shown.
type DiskFacts struct {
	// Writable: the last trial write succeeded, and not too long ago. Untried: the first one still
	// has time. Otherwise, Problem says what is wrong.
	Writable, Untried bool
	Problem           string
	// Err is the error behind Problem, or nil if there is none, as when a write hangs.
	Err error
	// Took is how long the last trial write took.
	Took time.Duration
}

// Facts returns what is currently known about the disk, except its free space.
func (d *DiskProbe) Facts() DiskFacts {
	var f DiskFacts
	d.mu.Lock()
	defer d.mu.Unlock()
	writes := d.Writes()
	f.Took = writes.Last
	if writes.Running > d.limit {
		f.Problem = fmt.Sprintf("a trial write has been hanging for %s", writes.Running.Round(time.Second))
	} else if d.failure != nil {
		f.Problem, f.Err = d.failure.Error(), d.failure
	}
	f.Writable = d.tried && f.Problem == ""
	f.Untried = !d.tried && f.Problem == ""
	return f
}
