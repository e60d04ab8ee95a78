package callers

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// load has callers repeat a work for a time. Each caller does the work at least once.
type load struct {
	work    string
	callers int
	length  time.Duration
}

// process is a running program that calls one system.
type process struct {
	pid int
	// run returns how often the work was done.
	run func(context.Context, load) (int64, error)
}

// turn is how often a process has done a work, how long that took, and the process's CPU time.
type turn struct {
	count     int64
	took, cpu time.Duration
}

func (p process) time(ctx context.Context, l load) (turn, error) {
	before, beforeErr := p.cpuTime()
	began := time.Now()
	count, err := p.run(ctx, l)
	took := time.Since(began)
	after, afterErr := p.cpuTime()
	return turn{count, took, after - before}, errors.Join(err, beforeErr, afterErr)
}

// cpuTime reads the clock that clock_getcpuclockid names on Linux. Once a thread has ended, as in
// Node and Java, /proc counts only in steps of 10 ms, which is too coarse for a short turn.
func (p process) cpuTime() (time.Duration, error) {
	const schedulerClock = 2
	var now unix.Timespec
	err := unix.ClockGettime(int32(^p.pid<<3|schedulerClock), &now)
	return time.Duration(now.Nano()), err
}
