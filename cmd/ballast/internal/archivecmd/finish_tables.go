package archivecmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	"github.com/ballastdb/ballast/workers/pgsink"
)

// rewinds locks the tables that this cluster may take back to its own history, and returns their
// steps. The lock lasts until the command ends, so the tables have only entries that were applied.
func (f *finisher) rewinds(ctx context.Context) (steps []step, _ error) {
	for i, tables := range f.source.tables {
		shared, isOwn := f.loss.Tables[i].Shared, f.source.owns(tables)
		if isOwn && shared == tables.Last() {
			continue
		}
		if doubt := f.doubtAbout(tables); doubt != "" && !f.takeTables {
			f.a.Note("This command does not change %s, because %s. If that cluster is gone for good, and this one replaces it, "+
				"add --take-tables. Never do that in a drill.", tables, doubt)
			f.stuck = f.stuck || isOwn
			continue
		}
		if err := f.lock(ctx, tables); err != nil {
			return nil, cli.CodeError{Code: cli.ExitFailed, Err: err}
		}
		f.willRewind = true
		rewind := fmt.Sprintf("rewind %s to entry %d, and move %s aside", tables, shared, render.Count(tables.Last()-shared, "entry", "entries"))
		steps = append(steps,
			step{rewind, func(ctx context.Context) error { return f.rewind(ctx, tables, shared) }},
			step{fmt.Sprintf("bring %s up to date", tables), func(ctx context.Context) error { return tables.CatchUp(ctx, f.c) }})
	}
	return steps, nil
}

func (f *finisher) rewind(ctx context.Context, tables *pgsink.Tables, to uint64) error {
	movesEntries := to < tables.Last()
	if err := tables.Rewind(ctx, f.c, f.source.own.Cluster.String(), to); err != nil || !movesEntries {
		return err
	}
	return tables.Settle(ctx, f.loss.Unfinished())
}

// warnOfRewind names the danger of a rewind, and returns the question about the steps. A cluster
// that is idle, and whose sink holds no lock, looks like one that is lost.
func (f *finisher) warnOfRewind() (question string) {
	if !f.willRewind {
		return "Do these steps?"
	}
	f.a.Note("warning: a rewind takes the tables away from the old cluster, and this command cannot see whether that cluster still " +
		"serves. In a drill, it would damage production's tables: stop here, and restore with another --cluster-id.")
	return "Is the old cluster gone for good, so that these steps may rewind its tables?"
}

// doubtAbout says why tables may be those of a cluster that still serves, or returns "".
func (f *finisher) doubtAbout(tables *pgsink.Tables) string {
	if !f.source.owns(tables) {
		return "they belong to cluster " + tables.Cluster
	}
	if began, known := f.source.own.Began(); !known || tables.LogTime > began.UnixNano() {
		return "their cluster has written at " + timetext.Format(tables.LogTime) + ", which may be after this history began"
	}
	return ""
}

func (f *finisher) lock(ctx context.Context, tables *pgsink.Tables) error {
	if f.dryRun {
		return nil
	}
	err := tables.Lock(ctx, func() { f.a.Note("Waiting until no sink has %s.", tables) })
	if errors.Is(err, pgsink.ErrOtherSink) {
		return fmt.Errorf("nothing was done, because a sink still writes %s, or another run of this command has them. If that sink's "+
			"cluster still serves, this cluster is only a copy, and must not have these tables. Otherwise stop the sink or the other run, "+
			"and run the command again", tables)
	}
	return err
}
