package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/go-hclog"
)

// stack has the steps that stop what was started. They run once, in reverse order, whether the
// start succeeded or failed.
type stack struct {
	logger hclog.Logger
	steps  []undo
}

type undo struct {
	what string
	do   func(context.Context) error
}

// push adds a step. what describes it in the log.
func (s *stack) push(what string, do func(context.Context) error) {
	s.steps = append(s.steps, undo{what, do})
}

// pushClose adds a step without a context.
func (s *stack) pushClose(what string, do func() error) {
	s.push(what, func(context.Context) error { return do() })
}

// unwind runs all steps, the last one first. If a step fails, the others still run.
func (s *stack) unwind(ctx context.Context) error {
	var errs []error
	for _, step := range slices.Backward(s.steps) {

		s.logger.Debug("stopping", "step", step.what)
		if err := step.do(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", step.what, err))
		}
	}
	s.steps = nil
	return errors.Join(errs...)
}

// runWithin waits for do until ctx ends. If do never returns, its goroutine stays until the process
// ends, which is soon.
func runWithin(ctx context.Context, do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
