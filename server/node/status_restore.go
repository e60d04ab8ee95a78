package node

import (
	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// restoreNotes says what waits for an operator after a restore or a recovery. It is the same on all
// members, so only the leader says it.
func (mo *monitoring) restoreNotes() (notes []string) {
	if _, leads := cluster.Leads(mo.raft); !leads {
		return nil
	}
	p := mo.machine.Precautions()
	if p.WorkersWait {
		notes = append(notes, outcome.WorkersWaitText)
	}
	if p.IsLost(roster.NoEnd) {
		notes = append(notes, "new entries cannot be reversed by their number alone, because a lost history may have had "+
			"the same numbers: run ballast dropped numbers")
	}
	return notes
}
