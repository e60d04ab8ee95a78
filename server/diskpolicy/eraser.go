package diskpolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/snapshots/marks"
)

// Eraser removes the erased values of labels from a member's files. They are in old versions of
// pages and in the raft log. It works in rounds:
//
//  1. It rotates the log. The round covers all entries so far.
//  2. It writes a whole snapshot at the next mark.
//  3. It waits for log_retention_time, because other members and the archiver may need the log for
//     that long. Then it purges the round's entries.
//
// Later erasures share the next round, which begins shortly before this one ends. So a value is
// gone within twice log_retention_time, and the work does not grow with the number of erasures.
type Eraser struct {
	// Newest returns the log index of the state's newest erasure.
	Newest func() uint64
	// SnapshotIndex returns the index of the member's newest snapshot.
	SnapshotIndex func() uint64
	// Retention returns the setting log_retention_time.
	Retention func() time.Duration
	// Turn returns how many members rotate their logs before this one, and how long a write of this
	// member's log takes.
	Turn func() (ahead int, write time.Duration)
	// Log is a *logstore.Store.
	Log interface {
		Rotate() (through uint64, err error)
		CanPurge(through uint64) bool
		Purge(ctx context.Context, through uint64) error
	}
	// TakeWhole is that of a marks.Snapshotter, and PackBefore that of a snapshots.Store.
	TakeWhole  func(ctx context.Context, after uint64) (pack uint64, err error)
	PackBefore func(pack uint64) (name string, err error)
	// Notes keeps done and the oldest round over restarts.
	Notes interface {
		Erasure() datadir.Erasure
		WriteErasure(datadir.Erasure) error
	}
	Logger hclog.Logger

	// rounds are the unfinished rounds, the oldest first.
	rounds []round
	// done is the index up to which the files are clean.
	done  uint64
	noted datadir.Erasure
	// waiting is since when an erasure has been waiting, or nil.
	waiting atomic.Pointer[time.Time]
}

// round covers the log up to an index, where the log ended at a time.
type round struct {
	through uint64
	began   time.Time
	// pack is the number of its whole snapshot's pack, or 0 if this process has not written one
	// yet.
	pack uint64
}

const (
	// How often an Eraser looks for work, its longest pause after failures, and how long it may
	// fail before it reports a condition.
	eraserTick     = time.Second
	eraserRetry    = time.Minute
	eraserPatience = time.Hour
	// markDelay is how long a round takes to get its mark. A follower without a later entry needs
	// the round's last entry to catch up, so the retention counts from the mark.
	markDelay = marks.AskAfter + eraserTick/2
	// A rotation holds up appends for four syncs. So members take turns, each as long as
	// turnWrites writes but at most longestTurn. Only slow disks make that wait noticeable.
	turnWrites  = 8
	longestTurn = 8 * time.Second
	// roundOverlap makes up for markDelay and for the ticks.
	roundOverlap = 10 * time.Second
)

// Run works until ctx ends.
func (e *Eraser) Run(ctx context.Context) {
	e.noted = e.Notes.Erasure()
	e.done = e.noted.Done
	if e.noted.Next > e.done {
		e.rounds = []round{{through: e.noted.Next, began: e.noted.Since}}
	}
	for pause := eraserTick; wait.For(ctx, wait.UntilTick(pause)) == nil; {
		e.dropInvalid()
		// A failure of one round's step must not hold up another round.
		if err := errors.Join(e.begin(ctx), e.note(), e.snapshot(ctx), e.finish(ctx)); err == nil || ctx.Err() != nil {
			pause = eraserTick
		} else {
			pause = max(min(2*pause, eraserRetry, e.Retention()/4), eraserTick)
			e.Logger.Warn("erased values of labels are still in this member's files: it will try again", "in", pause, "error", err)
		}
	}
}

// Conditions reports a removal that has been due for eraserPatience.
func (e *Eraser) Conditions() []conditions.Condition {
	if since := e.waiting.Load(); since != nil && time.Since(*since) > e.Retention()+eraserPatience {
		return []conditions.Condition{conditions.ErasureOverdue.New("its files still have values of labels that were erased %s ago",
			time.Since(*since).Round(time.Minute))}
	}
	return nil
}

// dropInvalid forgets the work that must be done again.
func (e *Eraser) dropInvalid() {
	if e.SnapshotIndex() < e.done { // a repair has brought an older snapshot and log
		e.done = 0
	}
	e.rounds = slices.DeleteFunc(e.rounds, func(r round) bool {
		return r.began.After(time.Now()) || !e.Log.CanPurge(r.through) // the clock may have been set back
	})
}

// newestRound returns the newest round, which may be finished.
func (e *Eraser) newestRound() round {
	if len(e.rounds) == 0 {
		return round{through: e.done}
	}
	return e.rounds[len(e.rounds)-1]
}

// begin begins a round if one is needed and due.
func (e *Eraser) begin(ctx context.Context) error {
	previous, retention := e.newestRound(), e.Retention()
	if e.Newest() <= previous.through || time.Since(previous.began) < max(retention-roundOverlap, retention/2) {
		return nil
	}
	ahead, write := e.Turn()
	if err := wait.For(ctx, time.Duration(ahead)*min(turnWrites*write, longestTurn)); err != nil {
		return err
	}
	through, err := e.Log.Rotate()
	if err != nil {
		e.waiting.CompareAndSwap(nil, new(time.Now()))
		return fmt.Errorf("cannot rotate the raft log: %w", err)
	}
	e.rounds = append(e.rounds, round{through: through, began: time.Now()})
	return nil
}

// snapshot takes the newest round's whole snapshot, which serves older rounds too.
func (e *Eraser) snapshot(ctx context.Context) error {
	if len(e.rounds) == 0 || e.newestRound().pack > 0 {
		return nil
	}
	pack, err := e.TakeWhole(ctx, e.newestRound().through)
	if err != nil {
		return fmt.Errorf("cannot take a whole snapshot: %w", err)
	}
	for i, r := range e.rounds {
		e.rounds[i].pack = cmp.Or(r.pack, pack)
	}
	return nil
}

// finish ends the rounds that have their snapshot and have waited long enough.
func (e *Eraser) finish(ctx context.Context) error {
	due := 0
	for due < len(e.rounds) && e.rounds[due].pack > 0 && time.Since(e.rounds[due].began) >= markDelay+e.Retention() {
		due++
	}
	if due == 0 {
		return nil
	}
	r := e.rounds[due-1]
	if pack, err := e.PackBefore(r.pack); err != nil {
		return fmt.Errorf("cannot list the snapshot's files: %w", err)
	} else if pack != "" {
		return fmt.Errorf("the file %s of an older snapshot is not deleted yet: a backup or another member may be reading it", pack)
	}
	if err := e.Log.Purge(ctx, r.through); err != nil {
		return fmt.Errorf("cannot purge the raft log: %w", err)
	}
	message := "erased values of labels are gone from this member's files"
	if e.Newest() > r.through {
		message = "some erased values of labels have been removed from this member's files: the later ones follow in the next round"
	}
	e.Logger.Info(message, "erased_before", r.began.UTC().Format(time.RFC3339), "up_to_index", r.through)
	e.done, e.rounds = r.through, e.rounds[due:]
	e.waiting.Store(nil)
	return e.note()
}

// note records the progress, if it has changed.
func (e *Eraser) note() error {
	progress := datadir.Erasure{Done: e.done}
	if len(e.rounds) > 0 {
		progress.Next, progress.Since = e.rounds[0].through, e.rounds[0].began
		e.waiting.CompareAndSwap(nil, &progress.Since)
	}
	if progress == e.noted {
		return nil
	}
	err := e.Notes.WriteErasure(progress)
	if err == nil {
		e.noted = progress
	}
	return err
}
