// Package logqueue stands between a logger and its output, so that a member never waits for the
// reader of its log.
package logqueue

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// maxBytes bounds the lines that wait: some thousand.
	maxBytes = 1 << 20
	// flushTime is how long Flush waits for the output.
	flushTime = 2 * time.Second
)

// Queue is an io.Writer that passes lines on in order, in the background. It drops and counts lines
// for which it has no room, and those that the output refuses. Any goroutine may call its methods.
type Queue struct {
	out io.Writer

	mu    sync.Mutex
	lines [][]byte
	bytes int
	// idle is closed when the goroutine that writes has ended. nil: none runs.
	idle              chan struct{}
	dropped, reported uint64
	report            func(lines uint64)
}

// New returns a queue in front of out. Call Flush before the process ends.
func New(out io.Writer) *Queue { return &Queue{out: out, report: func(uint64) {}} }

// OnGap sets what is called when the output has caught up after lines were dropped. It may log.
func (q *Queue) OnGap(report func(lines uint64)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.report = report
}

// Write takes one line. It never waits for the output, and never fails.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes+len(line) > maxBytes {
		q.dropped++
		return len(line), nil
	}
	q.lines = append(q.lines, bytes.Clone(line))
	q.bytes += len(line)
	if q.idle == nil {
		q.idle = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

// drain writes lines until none is left. It holds the lock except while it calls others.
func (q *Queue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 {
		line := q.lines[0]
		q.lines = q.lines[1:]
		q.mu.Unlock()
		_, err := q.out.Write(line)
		q.mu.Lock()
		q.bytes -= len(line)
		if err != nil {
			q.dropped++
		} else if len(q.lines) == 0 && q.dropped > q.reported {
			report, gap := q.report, q.dropped-q.reported
			q.reported = q.dropped
			q.mu.Unlock()
			report(gap)
			q.mu.Lock()
		}
	}
	close(q.idle)
	q.lines, q.idle = nil, nil
}

// Dropped returns how many lines were dropped so far.
func (q *Queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Flush waits until all lines are written, for at most two seconds.
func (q *Queue) Flush() {
	q.mu.Lock()
	idle := q.idle
	q.mu.Unlock()
	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-time.After(flushTime):
	}
}
