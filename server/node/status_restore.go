package node

import (
	"fmt"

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
	const inDoubt = "new entries cannot be reversed by their number alone, because a lost history may have had " +
		"the same numbers: run ballast dropped numbers"
	switch highest := p.HighestLost(); {
	case highest == roster.NoEnd:
		notes = append(notes, inDoubt)
	case highest > mo.machine.Head().Sequence: // that command has not finished
		notes = append(notes, fmt.Sprint(inDoubt, " ", highest))
	}
	return notes
}
