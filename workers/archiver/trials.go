package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/store"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers"
)

// Pauses after a trial has failed.
const (
	firstTrialPause = 5 * time.Second
	maxTrialPause   = time.Hour
)

// firstBaseTime is how long an empty archive may wait for its first base. After that it is a
// problem, because the target may be wrong.
const firstBaseTime = time.Hour

// trials makes a trial restore whenever the newest good one is too old. The archive records them,
// so a restart or a takeover neither repeats nor skips one.
type trials struct {
	every    time.Duration
	recorded func(context.Context) (time.Time, error)
	try      func(context.Context) error
	logger   hclog.Logger

	mu      sync.Mutex
	good    time.Time // without a good trial, the start of the turn
	problem string
}

// TrialWorker returns the worker that calls try whenever the newest good trial restore of the store
// at target is older than every. If the store has the cluster, only its own trials count.
func TrialWorker(
	s store.Store, target string, cluster uuid.UUID, every time.Duration, try func(context.Context) error, logger hclog.Logger,
) workers.Worker {
	recorded := func(ctx context.Context) (time.Time, error) { return newestTrial(ctx, s, cluster) }
	t := &trials{every: every, recorded: recorded, try: try, logger: logger}
	return workers.Worker{
		Kind: workerkind.TrialRestore, Name: WorkerName(target), TakesTurns: true, State: t.state, Work: t.run, Logger: logger,
	}
}

// newestTrial returns the time of the newest good trial in a store, or zero. It returns
// archive.ErrEmpty if there was never anything to try.
func newestTrial(ctx context.Context, s store.Store, cluster uuid.UUID) (newest time.Time, err error) {
	histories, err := archive.Histories(ctx, s)
	if err != nil {
		return newest, err
	}
	histories = archive.Prefer(histories, cluster)
	for _, history := range histories {
		at, err := (&archive.Archive{Store: s, History: history}).Verified(ctx)
		if err != nil {
			return newest, err
		}
		if at.After(newest) {
			newest = at
		}
	}
	if !newest.IsZero() {
		return newest, nil
	}
	for _, history := range histories {
		catalog, err := (&archive.Archive{Store: s, History: history}).Catalog(ctx)
		if err != nil {
			return newest, err
		}
		if windows, err := catalog.Windows(ctx); err != nil || len(windows) > 0 {
			return newest, err
		}
	}
	return newest, archive.ErrEmpty
}

func (t *trials) run(ctx context.Context) error {
	retry := firstTrialPause
	begun := time.Now()
	for {
		good, err := t.tryIfDue(ctx)
		if ctx.Err() != nil {
			return nil
		}
		pause := time.Until(good.Add(t.every))
		problem := ""
		switch {
		case err == nil:
			retry = firstTrialPause
		case errors.Is(err, archive.ErrEmpty) && time.Since(begun) < firstBaseTime:
			pause = firstTrialPause
		default:
			pause = retry
			retry = min(2*retry, maxTrialPause)
			problem = "the last trial restore failed: see its log"
			t.logger.Error("the trial restore failed, and will be retried", "error", err)
		}
		t.mu.Lock()
		t.good, t.problem = cmp.Or(good, begun), problem
		t.mu.Unlock()
		if wait.For(ctx, min(pause, t.every)) != nil {
			return nil
		}
	}
}

// tryIfDue returns the time of the newest good trial, also with an error.
func (t *trials) tryIfDue(ctx context.Context) (time.Time, error) {
	// A trial that hangs must not keep all later ones from starting.
	ctx, cancel := context.WithTimeout(ctx, max(t.every, maxTrialPause))
	defer cancel()
	good, err := t.recorded(ctx)
	if err != nil || time.Since(good).Abs() < t.every { // a wrong clock may have recorded it
		return good, err
	}
	if err := t.try(ctx); err != nil {
		return good, fmt.Errorf("ballastd archive verify did not succeed. %w", err)
	}
	return time.Now(), nil
}

func (t *trials) state() workers.State {
	t.mu.Lock()
	defer t.mu.Unlock()
	state := workers.State{Problem: t.problem}
	if !t.good.IsZero() {
		state.Lag = time.Since(t.good)
	}
	return state
}
