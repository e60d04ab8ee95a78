package index

import (
	"context"
	"math/bits"
	"slices"

	"github.com/ballastdb/ballast/fsm/journal"
)

const (
	// fanIn runs of similar size are merged into one run of the next size. A search then looks at
	// one or two runs of each size, and each key is written once per size.
	fanInBits = 2
	fanIn     = 1 << fanInBits
	// sizes is the number of size classes.
	sizes = 16
	// syncedKeys is the number of keys or entries from which a run is made durable. Rebuilding a
	// smaller one is faster than syncing it.
	syncedKeys = 8 * defaultTail
	// mostSpan is the largest number of entries that a merged run may cover.
	mostSpan = maxEntries / 2
)

// keepMerged merges runs and deletes dropped ones, until ctx ends. Both take a time that grows with
// history, so keepUp must not wait for them.
func (x *Index) keepMerged(ctx context.Context) {
	defer x.wakeMerger() // after a panic, the merge is still due
	for {
		select {
		case <-ctx.Done():
			return
		case <-x.merge:
		}
		x.mergeBelow(ctx, sizes)
	}
}

// mergeBelow does all merges of runs below a size that are due.
func (x *Index) mergeBelow(ctx context.Context, size int) {
	for ctx.Err() == nil {
		x.deleteDropped()
		runs := x.choose(size)
		if runs == nil {
			return
		}
		if err := x.mergeChosen(ctx, runs); err != nil && ctx.Err() == nil {
			x.logger.Warn("parts of an index of the history were not merged", "error", err)
			return // tried again after the next run is written
		}
	}
}

// mergeChosen merges and releases what choose has returned.
func (x *Index) mergeChosen(ctx context.Context, runs []*run) error {
	defer x.release(runs)
	defer func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		for _, r := range runs {
			r.merging = false
		}
		x.awake() // a panic may have left a gap
	}()
	return x.mergeRuns(ctx, runs)
}

func (x *Index) wakeMerger() {
	select {
	case x.merge <- struct{}{}:
	default: // a value is waiting already
	}
}

// size returns a run's size class. It grows by one when the run has fanIn times as many keys.
func (x *Index) size(r *run) int {
	return max(0, bits.Len64(2*r.count/uint64(x.tailKeys))-1) / fanInBits
}

// choose returns adjacent runs to merge: fanIn of one size below a limit, with any smaller ones
// between them. The caller must release them.
func (x *Index) choose(below int) []*run {
	x.mu.Lock()
	defer x.mu.Unlock()
	for size := range below {
		first, last, n := 0, 0, 0
		for i, r := range x.runs {
			adjacent := i > 0 && r.limit > 0 && x.runs[i-1].limit == r.from.Sequence
			if !adjacent || r.merging || x.size(r) > size || r.limit-x.runs[first].from.Sequence > mostSpan {
				n = 0
			}
			if x.size(r) != size || r.limit == 0 || r.merging {
				continue
			}
			if n++; n == 1 {
				first = i
			}
			if last = i; n == fanIn {
				chosen := slices.Clone(x.runs[first : last+1])
				for _, r := range chosen {
					r.users++
					r.merging = true
					r.blocksRegion.ahead, r.recordsRegion.ahead = 0, 0
				}
				return chosen
			}
		}
	}
	return nil
}

// measure returns what a merge needs to know about its runs.
func (x *Index) measure(runs []*run) (limits []uint64, ends []journal.Position, count uint64, width uint) {
	x.mu.Lock()
	defer x.mu.Unlock()
	limits, width = make([]uint64, len(runs)), 64
	for i, r := range runs {
		limits[i], count, width = r.limit, count+r.count, min(width, 64-r.shift)
		for _, end := range r.ends {
			if end.Sequence <= r.limit {
				ends = append(ends, end)
			}
		}
	}
	return limits, ends, count, width
}

// mergeRuns replaces runs by one merged run, unless the journal was cut meanwhile. It fails as soon
// as the disk has no room for the rest of that run.
func (x *Index) mergeRuns(ctx context.Context, runs []*run) error {
	limits, ends, count, width := x.measure(runs)
	size := runBytes(1<<blocksFor(count), count)
	if err := x.roomFor(size); err != nil {
		return err
	}
	var broken *run
	merged, err := write(x.fs, x.nextFile(), x.seed, count, runs[0].from, ends, width,
		func(prefix uint64, width uint, into []item) (_ []item, err error) {
			// A large merge takes minutes. Meanwhile small runs would pile up, and files grow.
			select {
			case <-x.merge:
				x.mergeBelow(ctx, x.size(runs[0]))
			default:
			}
			if err := x.roomFor(size - size>>width*prefix); err != nil {
				return nil, err
			}
			for i, r := range runs {
				if err := ctx.Err(); err != nil {
					return nil, err
				}
				if err := r.guarded(func() (err error) { into, err = r.items(limits[i], prefix, width, into); return err }); err != nil {
					broken = r
					return nil, err
				}
			}
			return into, nil
		}, max(count, limits[len(runs)-1]-runs[0].from.Sequence) >= syncedKeys)
	if err != nil {
		if broken != nil {
			x.discard(broken, err)
		}
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, r := range runs {
		if r.removed || r.limit != limits[i] {
			merged.removed = true
			x.drop(merged)
			return nil
		}
	}
	merged.limit = merged.until().Sequence
	for _, r := range runs {
		x.remove(r)
	}
	x.runs = append(x.runs, merged)
	x.sort()
	return nil
}
