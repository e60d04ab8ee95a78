package health

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ballastdb/ballast/server/status"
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
	dir   string
	tick  time.Duration
	limit time.Duration
	// asked takes requests for some trial writes now. The channel for the answer must have a
	// buffer.
	asked chan chan<- []time.Duration

	mu      sync.Mutex
	begun   time.Time // start of the current write; zero: there is none
	took    time.Duration
	problem string
	tried   bool
}

// NewDiskProbe returns a probe for a directory. It writes nothing until Run.
func NewDiskProbe(dir string) *DiskProbe {
	return &DiskProbe{dir: dir, tick: diskTick, limit: diskLimit, asked: make(chan chan<- []time.Duration)}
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
		case answer := <-d.asked:
			answer <- d.burst()
		case <-ctx.Done():
			return
		}
	}
}

func (d *DiskProbe) try() {
	begun := time.Now()
	d.note(func() { d.begun = begun })
	err := writeProbe(filepath.Join(d.dir, probeName))
	d.note(func() {
		d.begun, d.took, d.problem, d.tried = time.Time{}, time.Since(begun), "", true
		if err != nil {
			d.problem = err.Error()
		}
	})
}

func (d *DiskProbe) note(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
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

// Facts returns what is currently known about the disk, except its free space.
func (d *DiskProbe) Facts() *status.DiskFacts {
	f := &status.DiskFacts{}
	d.mu.Lock()
	defer d.mu.Unlock()
	f.Took, f.Problem = d.took, d.problem
	if under := time.Since(d.begun); !d.begun.IsZero() && under > d.limit {
		f.Problem = fmt.Sprintf("a trial write has been hanging for %s", under.Round(time.Second))
	}
	f.Writable = d.tried && f.Problem == ""
	if !d.tried && f.Problem == "" {
		f.Problem = "no trial write has finished yet"
	}
	return f
}
