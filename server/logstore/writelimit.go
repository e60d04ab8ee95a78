package logstore

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/wait"
)

// watchSteps is into how many waits WriteLimit is divided. If the process or its machine is
// suspended, that adds at most one step: only time in which the process ran counts.
const watchSteps = 10

// errHung is the error of a write that did finish, but after its limit.
var errHung = errors.New("the write took longer than log_write_limit")

// disk does the writes one at a time, until one fails or hangs.
type disk struct {
	logger      hclog.Logger
	fatal       func(error)
	beforeWrite func()
	room        func(error) error
	limit       time.Duration

	writing wait.Mutex
	failed  error // the first write error; it stays

	// watch guards what the watchdog reads.
	watch  sync.Mutex
	alarm  *time.Timer // runs during a write; nil: no limit
	what   string      // the running write; empty: none
	waited int         // steps that it has taken
	hung   bool        // Fatal was called

	latency latencies
	writes  stopwatch.Watch
}

func (d *disk) init(options Options) {
	d.logger, d.fatal, d.beforeWrite, d.room = options.Logger, options.Fatal, options.BeforeWrite, options.Room
	if d.beforeWrite == nil {
		d.beforeWrite = func() {}
	}
	if options.WriteLimit > 0 && guard.On("log-write-hang") {
		d.limit = options.WriteLimit
		d.alarm = time.AfterFunc(time.Hour, d.tick)
		d.alarm.Stop()
	}
}

// write does one write, or refuses it if an earlier one failed. Writes take turns here, because one
// that waits inside the library would go on after another one failed.
func (d *disk) write(what string, do func() error) error {
	if !guard.On("log-write-error") {
		return do()
	}
	first, err := d.writeAlone(what, do)
	if first {
		d.logger.Error("write to the raft log failed; this process must end", "error", err)
		d.fatal(err)
	}
	return err
}

// writeAlone also reports whether its error is the first. Fatal is called without the lock, because
// it may call the store.
func (d *disk) writeAlone(what string, do func() error) (first bool, err error) {
	d.writing.Lock()
	defer d.writing.Unlock()
	if d.failed != nil {
		return false, fmt.Errorf("%s: %w: %w", what, ErrFailed, d.failed)
	}
	d.writes.Start()
	d.begin(what)
	d.beforeWrite()
	err = d.withRoom(do)
	if hung := d.end(); hung && err == nil {
		// Fatal was called already. What such a disk has written is not used.
		err = errHung
	}
	d.latency.add(d.writes.Stop())
	if errors.Is(err, errHung) {
		d.failed = fmt.Errorf("%s: %w", what, err)
		return false, d.failed
	}
	if err != nil {
		d.failed = fmt.Errorf("%s: %w", what, err)
		return true, d.failed
	}
	return false, nil
}

// Writes returns the times of the last write and the current one. It does not wait for the disk.
func (s *Store) Writes() stopwatch.Reading { return s.disk.writes.Read() }

func (d *disk) begin(what string) {
	if d.alarm == nil {
		return
	}
	d.watch.Lock()
	d.what, d.waited = what, 0
	d.alarm.Reset(d.limit / watchSteps)
	d.watch.Unlock()
}

// end also reports whether this write, or one before, took longer than the limit.
func (d *disk) end() (hung bool) {
	if d.alarm == nil {
		return false
	}
	d.watch.Lock()
	defer d.watch.Unlock()
	d.what = ""
	d.alarm.Stop()
	return d.hung
}

// tick is one step of the watchdog. A leader with a hung disk must step down, but raft cannot do
// that while it waits in the write.
func (d *disk) tick() {
	what := d.overdue()
	if what == "" {
		return
	}
	err := fmt.Errorf("%s: not done within %v: the disk of the raft log hangs, and this process must not lead any longer; "+
		"look at the disk (log_write_limit sets the bound)", what, d.limit)
	d.logger.Error("write to the raft log hangs; this process must end", "error", err)
	d.fatal(err)
}

// overdue counts one step. It names the write once it has used up all steps, and otherwise returns
// an empty string.
func (d *disk) overdue() string {
	d.watch.Lock()
	defer d.watch.Unlock()
	if d.what == "" || d.hung {
		return ""
	}
	d.waited++
	if d.waited < watchSteps {
		d.alarm.Reset(d.limit / watchSteps)
		return ""
	}
	d.hung = true
	return d.what
}
