package diskpolicy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/server/datadir"
)

type erasureNotes struct {
	atomic.Pointer[datadir.Erasure]
}

func (n *erasureNotes) Erasure() datadir.Erasure { return *n.Load() }

func (n *erasureNotes) WriteErasure(e datadir.Erasure) error {
	n.Store(&e)
	return nil
}

func TestEraserKeepsItsTimeOverRestartsAndFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notes erasureNotes
		notes.Store(&datadir.Erasure{})
		var newest, snapshots, snapshotIndex atomic.Uint64
		var pinned atomic.Bool
		var log strings.Builder
		purged := make(chan uint64, 10)
		// run starts a member, and stops it after a time.
		run := func(d time.Duration) *Eraser {
			e := &Eraser{
				Newest:    func() (uint64, uint64) { return newest.Load(), newest.Load() + 1 },
				Retention: func() time.Duration { return time.Hour },
				TakeSnapshot: func(context.Context) error {
					snapshots.Add(1)
					snapshotIndex.Store(newest.Load() + 1)
					return nil
				},
				PurgeLog: func(_ context.Context, through uint64) error {
					if pinned.Load() {
						return errors.New("pinned")
					}
					purged <- through
					return nil
				},
				SnapshotIndex: snapshotIndex.Load, Notes: &notes, Logger: hclog.New(&hclog.LoggerOptions{Output: &log}),
			}
			ctx, cancel := context.WithTimeout(t.Context(), d)
			defer cancel()
			e.Run(ctx)
			return e
		}
		want := func(when string, taken uint64, through ...uint64) {
			t.Helper()
			var got []uint64
			for len(purged) > 0 {
				got = append(got, <-purged)
			}
			if snapshots.Load() != taken || !slices.Equal(got, through) {
				t.Errorf("%s: %d snapshots, and the log was purged through %v, want %d and %v", when, snapshots.Load(), got, taken, through)
			}
		}
		saysAllGone := func() bool { return strings.Contains(log.String(), "erased values of labels are gone") }
		run(2 * time.Hour)
		want("without an erasure", 0)
		newest.Store(10)
		run(40 * time.Minute)
		want("while others may need the log", 0)
		newest.Store(20)
		run(21 * time.Minute)
		want("an hour after the first erasure", 1, 10)
		early := saysAllGone()
		run(3 * time.Hour)
		want("after the second round", 2, 20)
		if early || !saysAllGone() {
			t.Errorf("only the second round may say that the values are gone:\n%s", &log)
		}

		newest.Store(30)
		pinned.Store(true)
		if found := run(2*time.Hour + time.Minute).Conditions(); len(found) != 1 {
			t.Errorf("an overdue erasure is reported as %v", found)
		}
		want("while the log is pinned", 3)
		pinned.Store(false)
		if found := run(time.Minute).Conditions(); len(found) > 0 {
			t.Errorf("a finished erasure is reported as %v", found)
		}
		want("after the pin", 4, 30)
		snapshotIndex.Store(25)
		run(61 * time.Minute)
		want("after a repair from an older snapshot", 5, 30)
	})
}
