package diskpolicy

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/datadir"
)

// Eraser removes the erased values of labels from a member's files. They are in old versions of
// pages and in the raft log, so it writes a whole snapshot, and then a log without the old entries.
//
// It first waits for log_retention_time, because other members and the archiver may need the log
// for that long. That also limits how often it works. An erasure that comes during the wait is
// handled in the next round, so a value is gone after two rounds at the latest.
type Eraser struct {
	// Newest returns the log index of the state's newest erasure, and the newest applied index.
	Newest func() (erasure, applied uint64)
	// SnapshotIndex returns the index of the member's newest snapshot.
	SnapshotIndex func() uint64
	// Retention returns the setting log_retention_time.
	Retention func() time.Duration
	// TakeSnapshot takes a snapshot that reuses no older file. PurgeLog removes the entries up to
	// an index from the log's files.
	TakeSnapshot func(context.Context) error
	PurgeLog     func(ctx context.Context, through uint64) error
	// Notes keeps the progress over restarts.
	Notes interface {
		Erasure() datadir.Erasure
		WriteErasure(datadir.Erasure) error
	}
	Logger hclog.Logger

	progress datadir.Erasure
	// snapshotFor is the erasure whose snapshot is taken already.
	snapshotFor uint64
	// since is Erasure.Since in Unix nanoseconds while an erasure waits, and otherwise 0.
	since atomic.Int64
}

// How often an Eraser looks for work, its longest pause after failures, and how long it may fail
// before it reports a condition.
const (
	eraserTick     = time.Second
	eraserRetry    = time.Minute
	eraserPatience = time.Hour
)

// Run works until ctx ends.
func (e *Eraser) Run(ctx context.Context) {
	e.progress = e.Notes.Erasure()
	for pause := eraserTick; wait.For(ctx, wait.UntilTick(pause)) == nil; {
		if err := e.step(ctx); err == nil || ctx.Err() != nil {
			pause = eraserTick
		} else {
			pause = min(2*pause, eraserRetry)
			e.Logger.Warn("erased values of labels are still in this member's files: it will try again", "in", pause, "error", err)
		}
	}
}

// Conditions reports a removal that has been due for eraserPatience.
func (e *Eraser) Conditions() []conditions.Condition {
	since := e.since.Load()
	if waited := time.Since(time.Unix(0, since)); since != 0 && waited > e.Retention()+eraserPatience {
		return []conditions.Condition{conditions.ErasureOverdue.New("its files still have values of labels that were erased %s ago",
			waited.Round(time.Minute))}
	}
	return nil
}

func (e *Eraser) step(ctx context.Context) error {
	newest, applied := e.Newest()
	p := e.progress
	switch {
	case p.Done > 0 && e.SnapshotIndex() < p.Done: // a repair has brought an older snapshot and log
		return e.note(datadir.Erasure{})
	case p.Next <= p.Done && newest <= p.Done:
		return nil
	case p.Next <= p.Done, p.Since.After(time.Now()): // the clock may have been set back
		return e.note(datadir.Erasure{Done: p.Done, Next: newest, Since: time.Now()})
	}
	e.since.Store(p.Since.UnixNano())
	if time.Since(p.Since) < e.Retention() || applied <= p.Next {
		return nil
	}
	if e.snapshotFor != p.Next {
		if err := e.TakeSnapshot(ctx); err != nil {
			return fmt.Errorf("take a whole snapshot: %w", err)
		}
		e.snapshotFor = p.Next
	}
	if err := e.PurgeLog(ctx, p.Next); err != nil {
		return fmt.Errorf("rewrite the raft log: %w", err)
	}
	done := "erased values of labels are gone from this member's files"
	newest, _ = e.Newest()
	if newest > p.Next {
		done = "some erased values of labels have been removed from this member's files: the later ones follow in the next round"
	}
	e.Logger.Info(done, "erased_before", p.Since.UTC().Format(time.RFC3339), "up_to_index", p.Next)
	e.since.Store(0)
	return e.note(datadir.Erasure{Done: p.Next})
}

func (e *Eraser) note(progress datadir.Erasure) error {
	err := e.Notes.WriteErasure(progress)
	if err == nil {
		e.progress = progress
	}
	return err
}
