package pace

import "context"

type restKey struct{}

// WithRest returns the context of a read that runs rest at each of its checkpoints.
func WithRest(ctx context.Context, rest func()) context.Context {
	return context.WithValue(ctx, restKey{}, rest)
}

// Checkpoint returns the function that the loops of a read call for each entry. That function may
// sleep if ctx comes from WithRest, and then returns ctx's error. Only the reading goroutine may
// call it, and only without a lock.
func Checkpoint(ctx context.Context) func() error {
	rest, isPaced := ctx.Value(restKey{}).(func())
	return func() error {
		if isPaced && ctx.Err() == nil {
			rest()
		}
		return ctx.Err()
	}
}
