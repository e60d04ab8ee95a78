package datadir

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// lockPoll is how often InspectWhenFree tries the lock.
const lockPoll = 50 * time.Millisecond

// InspectWhenFree is InspectForRepair with patience. If another process holds the lock, it calls
// waiting once and tries again until timeout. A process that was killed keeps its lock until the
// kernel has freed its memory, which can take seconds.
func InspectWhenFree(ctx context.Context, dir string, timeout time.Duration, waiting func(holder string)) (*Dir, error) {
	deadline := time.Now().Add(timeout)
	for first := true; ; first = false {
		d, err := InspectForRepair(dir)
		var refused *RefusedError
		if locked := errors.As(err, &refused) && refused.Problem == Locked; !locked || time.Now().After(deadline) {
			return d, err
		}
		if first {
			waiting(lastOpener(dir))
		}
		if err := wait.For(ctx, lockPoll); err != nil {
			return nil, err
		}
	}
}
