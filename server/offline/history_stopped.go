package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
)

// StoppedHistory is the History in the data directory of a stopped member. It ends with the last
// entry of the log, whether that was committed or not. It changes nothing in the directory.
//
// The directory may be damaged. Most entries are in it twice: in the journal, and as the result of
// applying the log. StoppedHistory takes each entry from where it is intact.
type StoppedHistory struct {
	dir  datadir.Layout
	lock io.Closer
	log  *logstore.SalvagedLog

	// begin and end are the journal's bounds according to the snapshot, even if its pages are
	// damaged. snapshotIndex is the log index of the state that loadState returned.
	begin, end    journal.Position
	snapshotIndex uint64
	// snapshotDamage says why the snapshot cannot be used, or is nil.
	snapshotDamage error
	// applied is the last log entry that could be applied.
	applied uint64
	// fatal describes the log entry at which this program panics, or is nil. passed means that the
	// journal goes on after it, so the member has applied it with another program.
	fatal  *fsm.FatalEntryError
	passed bool
	read   coverage

	// stopsAtCrash and crash are set by StopAtCrash. onlyRecorded means that fatal comes from
	// crash.
	stopsAtCrash, onlyRecorded bool
	crash                      *datadir.Crash
	// fatalEnd is the journal's length in bytes after the fatal entry, or 0 if that is not known.
	// The member may have written so far before it crashed.
	fatalEnd uint64
	doubted  *oldhistory.Doubt
}

// yieldFunc gets whole entries, and the position before them.
type yieldFunc = func(from journal.Position, entries []byte) error

// OpenStoppedHistory locks a data directory until Close. It refuses that of a running member.
func OpenStoppedHistory(path string) (*StoppedHistory, error) {
	dir, lock, err := datadir.LockForSalvage(path)
	if err != nil {
		return nil, err
	}
	log, err := logstore.Salvage(dir.Raft())
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return &StoppedHistory{dir: dir, lock: lock, log: log}, nil
}

// Close releases the directory.
func (h *StoppedHistory) Close() error { return errors.Join(h.log.Close(), h.lock.Close()) }

// Replay implements History.
func (h *StoppedHistory) Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error) {
	state, err := h.loadState()
	if err != nil {
		return nil, err
	}
	if err := to.Begin(state); err != nil {
		return nil, err
	}
	keep := h.read.noting(func(_ journal.Position, entries []byte) error { return to.Import(entries, 0, journal.Hash{}) })
	if state, err = h.applyNewerLog(ctx, state, keep); err != nil {
		return nil, err
	}
	var journaled coverage
	end := state.Journal().Sequence
	if err := h.readJournal(ctx, state, journaled.noting(keep)); err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	h.doubted = h.doubt(end, max(journaled.last(), h.end.Sequence))
	return state, h.applyOlderLog(ctx, keep)
}

// readJournal passes the journal's intact entries on. Entries that follow the state count only if
// the log could not be applied to its end. The state then learns their names.
func (h *StoppedHistory) readJournal(ctx context.Context, state *fsm.Copy, yield yieldFunc) error {
	starts, end := []journal.Position{h.end, state.Journal()}, state.Journal()
	slices.SortFunc(starts, func(a, b journal.Position) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return fsm.SalvageSegments(vfs.OS{}, h.dir.Root(), starts, func(from journal.Position, entries []byte) error {
		known := 0 // bytes of the entries that the state has
		if from.Bytes < end.Bytes {
			known = int(min(end.Bytes-from.Bytes, uint64(len(entries))))
		}
		if h.fatal != nil && from.Bytes+uint64(len(entries)) > max(end.Bytes, h.fatalEnd) {
			h.passed = true
		}
		if !h.endUnknown() {
			entries = entries[:known]
		}
		names := entryReader{entry: func(e *format.Entry, _ []byte) { state.NoteLater(e) }}
		if err := errors.Join(ctx.Err(), names.Import(entries[known:], 0, journal.Hash{})); err != nil {
			return err
		}
		return yield(from, entries)
	})
}

// loadState returns the state in the latest snapshot. If there is none, or if it is damaged, it
// returns the empty state, to which a log that begins with its first entry can be applied.
func (h *StoppedHistory) loadState() (*fsm.Copy, error) {
	state, err := readSnapshot(h.dir.Snapshots())
	if state != nil {
		h.begin, h.end = state.Begin(), state.Journal()
	}
	_, damaged := errors.AsType[*snapshots.DamagedError](err)
	if damaged || errors.Is(err, fsm.ErrCorruptSnapshot) || errors.Is(err, fs.ErrNotExist) {
		state, h.snapshotDamage = fsm.EmptyCopy(), err
	} else if err != nil {
		return nil, fmt.Errorf("read the snapshot: %w", err)
	}
	h.snapshotIndex = state.Point().Index
	return state, nil
}

// readSnapshot returns the state in the latest snapshot of a folder, without changing a file. If
// only the manifest can be read, it returns an error and a state that knows just its position.
func readSnapshot(dir string) (_ *fsm.Copy, err error) {
	disk := vfs.ReadOnly(vfs.OS{})
	report, err := snapshots.Check(disk, dir, false)
	switch {
	case err != nil:
		return nil, err
	case report.Manifest == "":
		return fsm.EmptyCopy(), nil
	case report.Meta == nil && len(report.Damage) > 0:
		return nil, report.Damage[0]
	}
	state, err := fsm.NewCopy(report.Meta)
	if err != nil {
		return nil, err
	}
	store, err := snapshots.OpenDamaged(disk, dir)
	if err != nil {
		return state, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	pages, err := store.Newest()
	if err != nil {
		return state, err
	}
	if err := errors.Join(pages.Walk(state.Page), pages.Close()); err != nil {
		return state, err
	}
	state.SkipJournal()
	return state, state.Verify()
}

// applyNewerLog applies the log to the state from loadState, as far as it has no gap. A
// fatal entry leaves that state half changed, so another one is replayed to the entry before.
func (h *StoppedHistory) applyNewerLog(ctx context.Context, state *fsm.Copy, yield yieldFunc) (_ *fsm.Copy, err error) {
	err = h.applyToEnd(ctx, state, yield)
	if errors.As(err, &h.fatal) {
		runtime.GC() // the next state needs the memory
		if state, err = h.loadState(); err != nil {
			return nil, err
		}
		err = h.apply(ctx, state, h.fatal.Index-1, nil, ignoreEntries)
	}
	h.applied = state.Point().Index
	return state, err
}

// applyOlderLog applies the log from its first entry up to the snapshot, if the journal lacks some
// of those entries and the log still begins there.
func (h *StoppedHistory) applyOlderLog(ctx context.Context, yield yieldFunc) error {
	if h.log.First != 1 || len(h.read.gaps(h.begin.Sequence, h.end.Sequence)) == 0 {
		return nil
	}
	err := h.apply(ctx, fsm.EmptyCopy(), h.snapshotIndex, nil, yield)
	if _, fatal := errors.AsType[*fsm.FatalEntryError](err); fatal {
		return nil // Damage names the entries that are still missing
	}
	return err
}

// apply applies the log's entries to a state, up to an index or to the first gap. check may refuse
// each log entry before its entries are passed on, and may be nil.
func (h *StoppedHistory) apply(
	ctx context.Context, state *fsm.Copy, until uint64, check func(index uint64, applied fsm.Applied) error, yield yieldFunc,
) error {
	for entry, err := range h.log.Entries(state.Point().Index + 1) {
		if err != nil || entry.Index != state.Point().Index+1 || entry.Index > until {
			return err
		}
		from := state.Journal()
		applied, err := state.Apply(entry, fsm.AllOperations)
		if err == nil && check != nil {
			err = check(entry.Index, applied)
		}
		if err == nil && len(applied.Entries) > 0 {
			err = yield(from, applied.Entries)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// Commands implements History.
func (h *StoppedHistory) Commands(ctx context.Context, _ uint64, yield func([]byte) error) error {
	for entry, err := range h.log.Entries(0) {
		if err == nil && entry.Type == raft.LogCommand && (h.fatal == nil || entry.Index != h.fatal.Index) {
			err = yield(entry.Data)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (h *StoppedHistory) endUnknown() bool {
	if h.fatal != nil { // this member's history ends before that entry, unless it has passed
		return h.passed
	}
	return h.applied < h.log.Last || h.log.EndLost || h.snapshotDamage != nil && h.log.First != 1
}

// Damage implements History.
func (h *StoppedHistory) Damage() oldhistory.Damage {
	d := oldhistory.Damage{EndUnknown: h.endUnknown(), Doubt: h.doubted}
	add := func(text string, args ...any) { d.Findings = append(d.Findings, fmt.Sprintf(text, args...)) }
	if h.fatal != nil {
		d.Stopped = stoppedInDirectory(h.fatal, h.passed)
	}
	if h.onlyRecorded {
		d.Stopped += ifRepaired
	}
	if h.snapshotDamage != nil {
		add("the snapshot cannot be read: %v", h.snapshotDamage)
	}
	if h.log.First > h.snapshotIndex+1 {
		add("the raft log begins at entry %d, and no readable snapshot leads there", h.log.First)
	}
	d.Findings = append(d.Findings, logGaps(h.log)...)
	for _, gap := range h.read.gaps(h.begin.Sequence, h.end.Sequence) {
		add("%s of the history cannot be read", gap)
	}
	if d.EndUnknown {
		add("the raft log cannot be applied to its end, so entries of the history after %d may be missing", max(h.read.last(), h.end.Sequence))
	}
	return d
}

// logGaps returns a sentence for each part of a raft log that cannot be read.
func logGaps(log *logstore.SalvagedLog) (findings []string) {
	for _, gap := range log.Gaps {
		findings = append(findings, fmt.Sprintf("%s of the raft log cannot be read", gap))
	}
	if log.EndLost {
		findings = append(findings, fmt.Sprintf("the end of the raft log, after entry %d, cannot be read", log.Last))
	}
	return findings
}
