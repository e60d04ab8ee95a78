package dropped

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/wait"
)

// The pause after a failed look-up is as long as nothing has succeeded, within these bounds.
const (
	shortestPause = 200 * time.Millisecond
	longestPause  = 10 * time.Second
)

// inRounds calls try for 0 to count-1, and again for those that failed, until all have succeeded or
// none has for as long as patience. It returns how many it has never tried.
//
// A handler may report a rate limit as any error, so every failure slows it down. The order is
// random, so that accounts that always fail cannot keep every run from reaching the others.
func inRounds(ctx context.Context, count int, patience time.Duration, try func(i int) (ok bool)) (untried int, _ error) {
	var mu sync.Mutex
	succeeded, stalled := time.Now(), time.Duration(0)
	// done has a key for each that was tried.
	done := map[int]bool{}
	givenUp := func() bool {
		mu.Lock()
		defer mu.Unlock()
		return stalled > patience
	}
	record := func(i int, ok bool) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		done[i] = ok
		stalled = time.Since(succeeded)
		if ok {
			succeeded, stalled = time.Now(), 0
			return 0
		}
		return min(max(stalled, shortestPause), longestPause, patience)
	}
	for left := rand.Perm(count); len(left) > 0 && !givenUp(); left = slices.DeleteFunc(left, func(i int) bool { return done[i] }) {
		var round errgroup.Group
		round.SetLimit(lookupsAtOnce)
		for _, i := range left {
			round.Go(func() error {
				if ctx.Err() != nil || givenUp() {
					return ctx.Err()
				}
				return wait.For(ctx, record(i, try(i)))
			})
		}
		if err := round.Wait(); err != nil {
			return 0, err
		}
	}
	return count - len(done), nil
}
