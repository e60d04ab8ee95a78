package index

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/wait"
)

// retryPause is the pause after a failure.
const retryPause = time.Second

// keepUp indexes what the journal has and the index lacks, until ctx ends.
func (x *Index) keepUp(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-x.wake:
		}
		for more := true; more && ctx.Err() == nil; {
			err := x.panics.Do(indexing, func() (err error) { more, err = x.step(ctx); return err })
			x.setErr(err)
			if _, panicked := errors.AsType[*panics.Error](err); panicked {
				x.Changed() // it may have left a gap
				more = wait.For(ctx, panics.Pause) == nil
			} else if err != nil && ctx.Err() == nil {
				x.logger.Warn("an index of the history is behind", "error", err)
				more = wait.For(ctx, retryPause) == nil
			}
		}
	}
}

// survey returns a run to check and a tail to write, if there are any.
func (x *Index) survey() (changes uint64, begun bool, unsure *run, full *tail) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, r := range x.runs {
		if r.limit == 0 {
			unsure = r
		}
	}
	if len(x.tails) > 1 || len(x.tails) == 1 && !x.live {
		full = x.tails[0]
	}
	if x.begun && !x.live && full == nil {
		x.live, x.tails = true, []*tail{x.newTail(x.end)}
	}
	return x.changes, x.begun, unsure, full
}

// step does the next piece of work. more is false if there was none.
func (x *Index) step(ctx context.Context) (more bool, err error) {
	changes, begun, unsure, full := x.survey()
	switch {
	case !begun:
		return false, nil
	case unsure != nil:
		return true, x.checkRun(unsure)
	case full != nil:
		return true, x.flushTail(full)
	}
	if gap, ok := x.missing(); ok {
		return true, x.read(ctx, gap)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.settled = changes; changes != x.changes {
		return true, nil
	}
	x.wakeWaiters()
	return false, nil
}

// checkRun finds out how much of a run still matches the journal.
func (x *Index) checkRun(r *run) error {
	x.mu.Lock()
	changes := x.changes
	x.mu.Unlock()
	limit := uint64(0)
	for _, end := range slices.Backward(r.ends) {
		held, err := x.journal.Contains(end)
		if err != nil && !errors.Is(err, journal.ErrCorrupt) && !errors.Is(err, journal.ErrReplaced) {
			return err
		}
		if held && err == nil {
			limit = end.Sequence
			break
		}
	}
	beginning := x.journal.Beginning().Sequence
	x.mu.Lock()
	defer x.mu.Unlock()
	switch {
	case changes != x.changes || r.removed: // it is judged again
	case limit <= beginning:
		x.remove(r)
	default:
		r.limit = limit
	}
	return nil
}

// missing returns the oldest part of the journal that is here but not indexed.
func (x *Index) missing() (gap Range, ok bool) {
	holes, beginning := x.journal.Holes(), x.journal.Beginning().Sequence
	x.mu.Lock()
	defer x.mu.Unlock()
	list := gaps(x.covered(), beginning, x.end)
	for _, r := range x.runs {
		if r.limit > 0 && r.limit <= beginning {
			x.remove(r) // all its entries have expired
		}
	}
	for _, gap := range list {
		for _, h := range holes {
			if h.After.Sequence > gap.After {
				gap.Until = min(gap.Until, h.After.Sequence)
				break
			}
			gap.After = max(gap.After, min(gap.Until, h.Until.Sequence))
		}
		if gap.After < gap.Until {
			return gap, true
		}
	}
	return gap, false
}

// readBytes is how much of the journal is read at once.
const readBytes = 64 << 10

// read indexes the beginning of a gap.
func (x *Index) read(ctx context.Context, gap Range) (err error) {
	t, n, c := x.newTail(gap.After), 0, x.journal.Cursor()
	defer func() { err = errors.Join(err, c.Close()) }()
	work := pace.Slices{Job: pace.Indexing}
	for full := false; t.until < gap.Until && !full && ctx.Err() == nil; {
		if !x.awaited() {
			work.Rest()
		}
		entries, err := c.Following(t.until, readBytes)
		if err == nil && len(entries) == 0 {
			err = journal.ErrReplaced
		}
		if err != nil && t.until == gap.After {
			return fmt.Errorf("cannot read entry %d: %w", t.until+1, err)
		}
		if err != nil {
			break // the next call meets the error again
		}
		for len(entries) > 0 && t.until < gap.Until {
			if full = !t.takes(n, t.until+1); full {
				break
			}
			size, id, reference := x.keys(x.seed, entries)
			t.until++
			n, entries = t.add(n, t.until, id, reference), entries[size:]
		}
	}
	t.n = n
	return x.flushTail(t)
}

// awaited reports whether a caller waits for the index, so that resting would not spare callers.
func (x *Index) awaited() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.waiting > 0
}

// flushTail writes a tail as a run.
func (x *Index) flushTail(t *tail) error {
	from, err := x.journal.At(t.from)
	if expired := (*journal.ExpiredError)(nil); errors.As(err, &expired) && expired.Beginning.Sequence < t.until {
		from, err = expired.Beginning.Position, nil // the rest counts
	}
	until, also := x.journal.At(t.until)
	if err = errors.Join(err, also); err == nil && t.until > t.from {
		if err := x.makeDir(); err != nil {
			return err
		}
		var r *run
		if r, err = write(x.fs, x.nextFile(), x.seed, uint64(t.n), from, []journal.Position{until}, leastBlocks, t.parted(from.Sequence),
			false); err != nil {
			return err
		}
		x.put(r, t)
		return nil
	}
	// The journal was cut there, or all of that part has expired or is missing.
	x.mu.Lock()
	defer x.mu.Unlock()
	x.tails = slices.DeleteFunc(slices.Clone(x.tails), func(other *tail) bool { return other == t })
	x.changed()
	return nil
}

// put adds a run. It replaces the tail, if that is still there.
func (x *Index) put(r *run, t *tail) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if i := slices.Index(x.tails, t); i >= 0 {
		x.tails, r.limit = slices.Delete(slices.Clone(x.tails), i, i+1), t.until
	} else {
		x.changes++ // the journal may have been cut meanwhile, so the run is judged
	}
	x.runs = append(slices.Clone(x.runs), r)
	x.sort()
	x.wakeMerger()
}

func (x *Index) nextFile() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.file++
	return filepath.Join(x.dir, fmt.Sprintf("%016d%s", x.file, suffix))
}
