package sums

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// lookEvery is how often Run looks for work, and retryAfter how long it waits after a failure.
	lookEvery  = time.Second
	retryAfter = time.Minute
	// Run begins new files for turnTime, and then looks at the newest entries again. While the
	// journal grows fast, a turn lasts busyTurnTime and is followed by a rest that is busyRest
	// times as long. That leaves the processors to the writes.
	turnTime     = 10 * time.Second
	busyTurnTime = 150 * time.Millisecond
	busyRest     = 5
)

var errNoRoom = errors.New("free disk space would be less than twice the disk_low setting: free some space")

// kept returns the entries that the state has.
func (s *Store) kept() (kept span) {
	s.machine.Read(func(state *ledger.State) { kept = span{state.Beginning().Sequence, state.Sequence()} })
	return kept
}

// plan returns the fewest summaries that cover the entries, oldest first. At both ends, it leaves
// out entries that do not fill the smallest summary.
func (s *Store) plan(kept span) (plan []span) {
	least := s.cfg.SummaryEntries
	for after := (kept.after + least - 1) / least * least; after+least <= kept.last; after = plan[len(plan)-1].last {
		fits := slices.IndexFunc(s.catalog.sizes[:], func(size uint64) bool { return after%size == 0 && after+size <= kept.last })
		plan = append(plan, span{after, after + s.catalog.sizes[fits]})
	}
	return plan
}

// Run keeps the summaries up to date, until ctx ends. It removes all of them before the disk is
// low, because writes would stop then. Only one goroutine may run it.
func (s *Store) Run(ctx context.Context) {
	var done []span
	var holes []journal.Hole // in the journal, when done was summarised
	var failed, restEnds time.Time
	c := &s.catalog
	for before := s.kept(); wait.For(ctx, lookEvery) == nil; before = s.kept() {
		lacks, kept := s.machine.JournalHoles(), s.kept()
		busy, began := kept.last > before.last+s.cfg.SummaryEntries, time.Now()
		switch disk, plan := s.cfg.Disk(c.dir), s.plan(kept); {
		case disk.Free < disk.Clear():
			c.reset()
			files, _ := os.ReadDir(c.dir) // the folder stays, because it may be a link to a volume
			for _, file := range files {
				_ = os.Remove(filepath.Join(c.dir, file.Name())) // what stays is tried again at the next look
			}
			c.incomplete.Store(true)
		case time.Since(failed) < retryAfter, busy && began.Before(restEnds):
		case c.incomplete.Swap(false) || c.outdated() || !slices.Equal(plan, done) || !slices.Equal(lacks, holes):
			if err := s.Summarize(ctx, busy); err != nil && ctx.Err() == nil {
				s.cfg.Logger.Warn("a summary of the journal was not written, so statements, usage and reports take longer", "error", err)
				c.incomplete.Store(true)
				failed = time.Now()
			}
			restEnds = time.Now().Add(busyRest * time.Since(began))
			done = plan
			holes = lacks
		}
	}
}

// Summarize takes one turn at making the summaries match the present state, the newest first. It
// passes over entries that are missing on this member. If the member is busy, it leaves out the
// smallest summaries, which would be replaced within seconds.
func (s *Store) Summarize(ctx context.Context, busy bool) error {
	if s.catalog.outdated() {
		s.catalog.reset()
	}
	kept := s.kept()
	if err := s.tidy(kept); err != nil {
		return err
	}
	plan, deadline := s.plan(kept), time.Now().Add(turnTime)
	if busy {
		plan = slices.DeleteFunc(plan, func(of span) bool { return of.entries() == s.cfg.SummaryEntries })
		deadline = time.Now().Add(busyTurnTime)
	}
	err := s.complete(ctx, plan, deadline)
	if busy || time.Now().After(deadline) {
		s.catalog.incomplete.Store(true)
	}
	return errors.Join(err, s.tidy(kept))
}

// tidy loads the files that the catalog lacks, and removes the files that are of no more use. A
// file outside the plan stays until its replacements are complete.
func (s *Store) tidy(kept span) error {
	c := &s.catalog
	files, err := os.ReadDir(c.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	c.keepOnly(files)
	plan := s.plan(kept)
	for _, file := range files {
		var of span
		_, _ = fmt.Sscanf(file.Name(), summaryName, &of.after, &of.last)
		of.after--
		needed := func(planned span) bool { return planned == of || planned.overlaps(of) && c.get(planned) == nil }
		switch {
		case file.Name() != of.fileName():
		case of.last > kept.last: // a member that replays its log after a start will need it again
			continue
		case !slices.ContainsFunc(plan, needed):
			c.forget(of)
		case c.get(of) != nil || !errors.Is(c.load(of), errDamaged):
			continue
		}
		_ = vfs.Free(vfs.OS{}, filepath.Join(c.dir, file.Name()), vfs.FreeStep) // if it stays, it is never read
	}
	return nil
}

// complete writes those of some summaries that are missing. It begins no file after the deadline.
func (s *Store) complete(ctx context.Context, spans []span, deadline time.Time) error {
	for _, of := range slices.Backward(spans) {
		if s.catalog.get(of) != nil || time.Now().After(deadline) {
			continue
		}
		err := s.build(ctx, of, deadline)
		if err != nil && !lacksEntries(err) {
			return err
		}
	}
	return ctx.Err()
}

func lacksEntries(err error) bool {
	return errors.Is(err, fsm.ErrMissing) || errors.Is(err, fsm.ErrExpired) || errors.Is(err, fsm.ErrChanged)
}

// build writes a summary of the two smallest sizes from the journal, and merges a larger summary
// from its parts. Around a hole in the journal, the parts stay.
func (s *Store) build(ctx context.Context, of span, deadline time.Time) error {
	c, step := &s.catalog, of.entries()/s.cfg.MergeFiles
	for _, hole := range s.machine.JournalHoles() {
		if hole.After.Sequence <= of.after && of.last <= hole.Until.Sequence {
			return nil
		}
	}
	if step <= s.cfg.SummaryEntries {
		err := s.write(ctx, of, 0, func(b *builder) error { return b.fromJournal(of) })
		if !lacksEntries(err) || of.entries() == s.cfg.SummaryEntries {
			return err
		}
	}
	var spans []span
	for after := of.after; after < of.last; after += step {
		spans = append(spans, span{after, after + step})
	}
	if err := s.complete(ctx, spans, deadline); err != nil {
		return err
	}
	var bytes uint64
	parts := make([]*summary, len(spans))
	for i := range parts {
		parts[i] = c.get(spans[i])
		if parts[i] == nil {
			return nil
		}
		bytes += parts[i].size
	}
	err := s.write(ctx, of, bytes, func(b *builder) error { return b.merge(parts) })
	if errors.Is(err, errNoRoom) || errors.Is(err, errUnreadablePart) {
		return nil // the parts answer the same questions, and a later turn tries again
	}
	for i := 0; err == nil && i < len(spans); i++ {
		c.forget(spans[i])
		err = vfs.Free(vfs.OS{}, c.pathOf(spans[i]), vfs.FreeStep)
	}
	return err
}
