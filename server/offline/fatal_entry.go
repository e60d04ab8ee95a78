package offline

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// stoppedBefore says where a replay has stopped, and why.
func stoppedBefore(fatal *fsm.FatalEntryError) string {
	return fmt.Sprintf("The replay stops after log entry %d, because %v. See %s.", fatal.Index-1, fatal, panics.Runbook)
}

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
	state, err := h.loadState()
	if err == nil {
		err = h.apply(ctx, state, math.MaxUint64, ignoreEntries)
	}
	if fatal, ok := errors.AsType[*fsm.FatalEntryError](err); ok {
		return fmt.Errorf("nothing was changed, because the recovered member would crash too: %w; follow %s", fatal, panics.Runbook)
	}
	return ctx.Err() // Survey has judged all other faults
}

func ignoreEntries(journal.Position, []byte) error { return nil }
