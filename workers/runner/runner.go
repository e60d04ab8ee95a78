// Package runner runs several workers in one process. It restarts each of them alone, and lets an
// operator stop and start them.
package runner

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers"
)

// The pause before a restart doubles from firstPause to maxPause. It starts anew after a section
// has run for steadyTime.
const (
	firstPause = time.Second
	maxPause   = 15 * time.Second
	steadyTime = time.Minute
)

// Section is one worker of the process.
type Section struct {
	Name string
	// Work runs until ctx ends or a person has to act. It is called again after it has ended.
	Work func(ctx context.Context) error
	// Report tells the leader why the section does not run, until ctx ends.
	Report func(ctx context.Context, problem func() string)
	// EndsLast keeps the section running until the others have ended.
	EndsLast bool
	Logger   hclog.Logger
}

// Run runs the sections until ctx ends, and waits for them.
func Run(ctx context.Context, state State, sections []Section) {
	longer, endLast := context.WithCancel(context.WithoutCancel(ctx))
	var first, last sync.WaitGroup
	for _, section := range sections {
		s := &supervisor{Section: section, state: state}
		if s.EndsLast {
			last.Go(func() { s.run(longer) })
		} else {
			first.Go(func() { s.run(ctx) })
		}
	}
	<-ctx.Done()
	first.Wait()
	endLast()
	last.Wait()
}

// supervisor keeps one section running.
type supervisor struct {
	Section
	state State
	// problem says why the section does not run. It is reported until endReport is called.
	problem   atomic.Pointer[string]
	report    context.Context
	endReport context.CancelFunc
	reporting sync.WaitGroup
}

var (
	errStopped = errors.New("an operator has stopped this section")
	errEnded   = errors.New("its command has nothing more to do: remove flags such as --once")
)

func (s *supervisor) run(ctx context.Context) {
	defer s.reporting.Wait()
	pause := firstPause
	for ctx.Err() == nil {
		began := time.Now()
		err := s.work(ctx)
		if time.Since(began) >= steadyTime {
			pause = firstPause
		}
		switch {
		case ctx.Err() != nil:
		case errors.Is(err, errStopped):
			s.Logger.Warn("an operator has stopped this section", "to_start_it", "ballast workers start "+s.Name)
			s.setProblem(ctx, workerkind.StoppedProblem(s.Name))
			s.awaitMarker(ctx, false)
			pause = firstPause
		default:
			s.logFailure(err, pause)
			s.setProblem(ctx, workerkind.EndedProblem(err.Error()))
			pausing, done := context.WithTimeout(ctx, pause)
			s.awaitMarker(pausing, true)
			done()
			pause = min(2*pause, maxPause)
		}
	}
}

// work runs the section once, and returns why it has ended.
func (s *supervisor) work(ctx context.Context) error {
	if err := s.mayRun(); err != nil {
		return err
	}
	lock, err := s.state.lock(s.Name)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := s.mayRun(); err != nil { // only this answer is certain: see State
		return err
	}
	if s.endReport != nil {
		ctx = workers.OnReport(ctx, s.endReport)
	}
	ctx, end := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer end(nil)
	watching.Go(func() {
		s.awaitMarker(ctx, true)
		end(errStopped)
	})
	s.Logger.Info("starting")
	switch err := panics.Catch(func() error { return s.Work(ctx) }); {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil:
		return errEnded
	default:
		return err
	}
}

func (s *supervisor) mayRun() error {
	stopped, err := s.state.Stopped(s.Name)
	if stopped {
		return errStopped
	}
	return err
}

// awaitMarker waits until the section is marked as wanted, or ctx ends. If the directory cannot be
// read, nothing changes.
func (s *supervisor) awaitMarker(ctx context.Context, wanted bool) {
	for wait.For(ctx, wait.UntilTick(pollInterval)) == nil {
		if stopped, err := s.state.Stopped(s.Name); err == nil && stopped == wanted {
			return
		}
	}
}

// setProblem reports a problem until the section reports by itself again. So the problem stays in
// sight while one restart after another fails.
func (s *supervisor) setProblem(ctx context.Context, problem string) {
	s.problem.Store(&problem)
	if s.report != nil && s.report.Err() == nil {
		return
	}
	report, end := context.WithCancel(ctx)
	s.report, s.endReport = report, end
	s.reporting.Go(func() {
		err := panics.Catch(func() error {
			s.Report(report, func() string { return *s.problem.Load() })
			return nil
		})
		if err != nil {
			s.Logger.Error("the problem cannot be reported", "error", err)
		}
		end() // the next failure tries again
	})
}

func (s *supervisor) logFailure(err error, pause time.Duration) {
	fields := []any{"error", err, "restart_in", pause}
	if bug, is := errors.AsType[*panics.Error](err); is {
		fields = append(fields, "stack", bug.Stack)
	}
	s.Logger.Error("this section has failed, and the others continue", fields...)
}
