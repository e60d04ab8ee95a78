package panics

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/wait"
)

// Message is the log's message for a panic that the member has survived. Tests search for it.
const Message = "a bug was contained, and the member keeps running: report the stack (" + Runbook + ")"

const (
	// Pause is how long background work rests after a panic.
	Pause = 10 * time.Second
	// logInterval is the shortest time between two stacks of one place.
	logInterval = time.Minute
)

// Recorder logs and counts the panics that a member survives. Any goroutine may use it.
//
// A nil Recorder ends the process instead. Only ballastd makes a Recorder, so a panic still fails a
// test that runs a member, or a part of one, in its own process.
type Recorder struct {
	logger hclog.Logger
	fatal  func(error)

	mu       sync.Mutex
	summary  Summary
	loggedAt map[string]time.Time // by place
}

// Summary describes the panics since the start.
type Summary struct {
	Count uint64
	// Last is the newest panic, At its time, and Work what it has interrupted.
	Last *Error
	At   time.Time
	Work string
}

// NewRecorder returns a Recorder. fatal must end the process: see KeepFatal.
func NewRecorder(logger hclog.Logger, fatal func(error)) *Recorder {
	return &Recorder{logger: logger, fatal: fatal, loggedAt: map[string]time.Time{}}
}

// Record records what recover has returned. work names what was interrupted, such as "a Redis
// command". Call Record in the deferred function.
func (r *Recorder) Record(work string, recovered any) *Error {
	e := Of(recovered)
	if r == nil {
		go panic(fmt.Sprintf("%s: %v\n%s", work, e, e.Stack)) // net/http would recover in this goroutine
		select {}
	}
	if e.fatal {
		r.fatal(fmt.Errorf("%s: %w", work, e))
	} else if count, isDue := r.count(work, e); isDue {
		r.logger.Error(Message, "work", work, "error", e, "panics", count, "stack", e.Stack)
	}
	return e
}

func (r *Recorder) count(work string, e *Error) (count uint64, isDue bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	r.summary = Summary{Count: r.summary.Count + 1, Last: e, At: now, Work: work}
	if isDue = now.Sub(r.loggedAt[e.Place]) >= logInterval; isDue {
		r.loggedAt[e.Place] = now
	}
	return r.summary.Count, isDue
}

// Do calls do. If that panics, Do records the panic and returns it as an *Error.
func (r *Recorder) Do(work string, do func() error) (err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			err = r.Record(work, recovered)
		}
	}()
	return do()
}

// Loop returns background work that begins again after a panic and a Pause.
func (r *Recorder) Loop(work string, run func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		for {
			err := r.Do(work, func() error { run(ctx); return nil })
			if err == nil || wait.For(ctx, Pause) != nil {
				return
			}
		}
	}
}

// Summary returns what has been recorded.
func (r *Recorder) Summary() Summary {
	if r == nil {
		return Summary{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.summary
}
