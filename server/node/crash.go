package node

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/server/datadir"
)

// fatalInMachine ends the process. It first records a fatal entry in the data directory, so that
// ballast dropped and ballast cluster recover know of it.
func (st *stores) fatalInMachine(err error) {
	if entry, ok := errors.AsType[*fsm.FatalEntryError](err); ok {
		crash := datadir.Crash{Index: entry.Index, Work: entry.Work, Place: entry.Panic.Place, Program: version.String()}
		if err := st.dir.WriteCrash(crash); err != nil {
			st.Logger.Error("the fatal entry could not be recorded in the data directory", "error", err)
		}
	}
	st.room.Fatal(err)
}

// forgetCrash removes that record once a repaired program has applied the entry.
func (st *stores) forgetCrash(ctx context.Context) {
	crash, err := st.dir.Crash()
	if crash != nil && st.machine.WaitApplied(ctx, crash.Index) == nil {
		err = st.dir.RemoveCrash()
	}
	if err != nil {
		st.Logger.Warn("the record of an earlier crash could not be removed", "error", err)
	}
}
