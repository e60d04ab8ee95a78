package offline

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// stoppedBefore says where a replay has stopped, and why.
func stoppedBefore(fatal *fsm.FatalEntryError) string {
	return fmt.Sprintf("The replay stops after log entry %d, because %v. See %s.", fatal.Index-1, fatal, panics.Runbook)
}

// ifRepaired follows stoppedInDirectory if only the member's record shows that the entry is fatal.
const ifRepaired = " This program can apply that entry, but the member crashed there. If all members have the repair, add --send-fatal."

// stoppedInDirectory is the same for a data directory. passed means that its member has applied the
// entry. Otherwise the directory cannot show whether another member has.
func stoppedInDirectory(fatal *fsm.FatalEntryError, passed bool) string {
	if passed {
		return stoppedBefore(fatal) + " This member has applied that entry: to get all later writes, use the program that this member ran."
	}
	return stoppedBefore(fatal) + " If a member ran another program, it may have acknowledged that entry and later ones: " +
		"then use that member's data directory and program."
}

// stoppedInArchive is the same for an archive, which has only entries that the cluster has applied.
func stoppedInArchive(fatal *fsm.FatalEntryError) string {
	return stoppedBefore(fatal) + " The cluster has applied that entry, so acknowledged writes are left out: " +
		"to keep them, use the program that the cluster ran, or a repaired one."
}

// refuseFatalEntry fails if a stopped member's log has a fatal entry. A recovery commits the whole
// log, so it would give up the other members and still not serve.
func refuseFatalEntry(ctx context.Context, dir datadir.Layout) (err error) {
	log, err := logstore.Salvage(dir.Raft())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	h := &StoppedHistory{dir: dir, log: log}
	if err := h.StopAtCrash(); err != nil {
		return err
	}
	if h.crash != nil && h.crash.Program != version.String() { // this program may have the repair
		h.crash = nil
	}
	state, err := h.loadState()
	if err == nil {
		err = h.applyToEnd(ctx, state, ignoreEntries)
	}
	fatal, ok := errors.AsType[*fsm.FatalEntryError](err)
	if !ok {
		return ctx.Err() // Survey has judged all other faults
	}
	err = fmt.Errorf("nothing was changed, because the recovered member would crash too: %w; follow %s", fatal, panics.Runbook)
	if h.onlyRecorded {
		return fmt.Errorf("%w. If this program has the repair, although its version is the same, first delete %s", err, dir.CrashFile())
	}
	return err
}

// StopAtCrash makes Replay stop before two more kinds of fatal entries: one whose panic is in the
// journal, and the one at which the member has crashed, even if this program is repaired.
func (h *StoppedHistory) StopAtCrash() (err error) {
	h.stopsAtCrash = true
	h.crash, err = h.dir.Crash()
	return err
}

// applyToEnd applies the rest of the log to a state, as far as it has no gap.
func (h *StoppedHistory) applyToEnd(ctx context.Context, state *fsm.Copy, yield yieldFunc) error {
	if !h.stopsAtCrash {
		return h.apply(ctx, state, math.MaxUint64, nil, yield)
	}
	scratch, err := fsm.NewJournal(vfs.NewMem(), "/journal", state, nil)
	if err != nil {
		return err
	}
	defer scratch.Close()
	if err := scratch.Place(state.Journal()); err != nil {
		return err
	}
	return h.apply(ctx, state, math.MaxUint64, func(index uint64, applied fsm.Applied) error {
		fatal := h.tryEntry(scratch, index, applied)
		if fatal == nil {
			return nil
		}
		h.fatalEnd = state.Journal().Bytes
		return fatal
	}, yield)
}

// tryEntry finishes a log entry as a member does, and returns why it is fatal, or nil.
func (h *StoppedHistory) tryEntry(scratch *journal.Journal, index uint64, applied fsm.Applied) *fsm.FatalEntryError {
	var bug *panics.Error
	if len(applied.Hashes) > 0 { // only a panic says something about the members' journals
		bug, _ = errors.AsType[*panics.Error](panics.Catch(func() error { return scratch.Append(applied.Entries, applied.Hashes) }))
	}
	switch {
	case bug != nil:
		return &fsm.FatalEntryError{Index: index, Work: "writing its entries to the journal", Panic: bug}
	case h.crash != nil && h.crash.Index == index:
		h.onlyRecorded = true
		return &fsm.FatalEntryError{Index: index, Work: h.crash.Work, Panic: &panics.Error{Place: h.crash.Place}}
	}
	return nil
}

// doubt returns the entries that may come from a fatal operation, or nil. end is the last entry
// that the log has made, and journaled the last one in the member's journal.
func (h *StoppedHistory) doubt(end, journaled uint64) *oldhistory.Doubt {
	switch {
	case h.passed:
		return &oldhistory.Doubt{After: end}
	case journaled < end:
		return &oldhistory.Doubt{After: journaled, SafeFor: version.String()}
	}
	return nil
}

func ignoreEntries(journal.Position, []byte) error { return nil }
