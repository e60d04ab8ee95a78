// Package stall gives up on steps that hang, such as a send to a caller that has stopped reading.
package stall

import (
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/panics"
)

// ErrStalled means that a step has not ended within its limit.
var ErrStalled = errors.New("no progress within the time limit")

// Limit runs a step that cannot be interrupted, such as a send on a gRPC stream, and waits for it
// until limit has passed. After ErrStalled the step still runs, so the caller must end it, for
// example by returning from the stream's handler. A panic of the step is passed on to the caller.
func Limit(limit time.Duration, step func() error) error {
	done := make(chan error, 1)
	go func() { done <- panics.Catch(step) }()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case err := <-done:
		if bug, ok := errors.AsType[*panics.Error](err); ok {
			panic(bug)
		}
		return err
	case <-timer.C:
		return ErrStalled
	}
}
