package redis

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
)

// A panic fails one command, and its connection stays open. Clients resend the unanswered commands
// of a connection that breaks, and a change without an id would then take effect twice.

// Names of the door's work, for Config.Panics.
const (
	commandWork  = "a Redis command"
	sentinelWork = "watching the members for Sentinel clients"
)

// contain calls do, and returns client.ErrPanic if that panics.
func (c *session) contain(do func() error) error {
	err := c.server.config.Panics.Do(commandWork, do)
	if _, panicked := errors.AsType[*panics.Error](err); panicked {
		return client.ErrPanic
	}
	return err
}

// doContained returns the reply of a command that is done at once. Among those, only EXEC proposes
// changes.
func (c *session) doContained(name string, do func() reply) (r reply) {
	switch err := c.contain(func() error { r = do(); return nil }); {
	case err == nil:
		return r
	case name == "EXEC":
		return unknownAfterPanic()
	default:
		return explain(err)
	}
}

// serveContained is serve. After a panic outside a command, the position in the input is not known,
// so the connection ends.
func (c *session) serveContained() error {
	err := c.contain(c.serve)
	if errors.Is(err, client.ErrPanic) {
		c.write(unknownAfterPanic())
		_ = c.flush() // the caller may have left
	}
	return err
}

// containSteps calls do. After a panic, the outcome of changes is unknown.
func (c *session) containSteps(steps []step, do func() error) error {
	err := c.contain(do)
	if !errors.Is(err, client.ErrPanic) || errors.Is(err, client.ErrUnknownOutcome) || !steps[0].changes() {
		return err
	}
	return &client.UnknownOutcomeError{IDs: []string{steps[0].ops[0].GetId()}, Cause: err}
}

// inDoubt returns do for changes that an earlier call may have proposed. They keep their ids, so
// sending them again is a retry. A retry that does nothing leaves their outcome unknown.
func inDoubt(do func(context.Context, []step) ([]reply, error)) func(context.Context, []step) ([]reply, error) {
	return func(ctx context.Context, steps []step) ([]reply, error) {
		replies, err := do(ctx, steps)
		if err != nil && !errors.Is(err, client.ErrUnknownOutcome) {
			err = &client.UnknownOutcomeError{Cause: err} // step.ownError adds the id
		}
		return replies, err
	}
}

func unknownAfterPanic() reply {
	return failure("OUTCOME_UNKNOWN A change may have taken effect, or may still do so: %s", panics.CallerMessage)
}
