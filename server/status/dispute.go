package status

import (
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/internal/runas"
)

// DisputeFacts are a member's proof that its cluster has more than one history.
type DisputeFacts struct {
	// LaterEpoch is a later recovery epoch, with which LaterMember has answered. 0: there is none.
	LaterEpoch  uint64
	LaterMember string
	// RolledBack names the members that have lost entries. KeepsLog means that one of them led, and
	// that this member refused its entries.
	RolledBack []string
	KeepsLog   bool
}

// Halts reports whether the member waits for an operator's decision.
func (f DisputeFacts) Halts() bool { return f.LaterEpoch > 0 || f.KeepsLog }

// Dispute says in words what a member has proof of and what to do, or returns "".
func Dispute(f DisputeFacts) string {
	next := "run " + runas.Member("ballast cluster recover --config FILE") +
		" on its host, which says what to do (docs/runbooks/two-histories.md)"
	names := strings.Join(f.RolledBack, ", ")
	switch {
	case f.LaterEpoch > 0:
		return fmt.Sprintf("has stopped writing, because the cluster was restored or recovered without it: %s has recovery epoch %d; "+
			"keep its data, and %s", f.LaterMember, f.LaterEpoch, next)
	case f.KeepsLog:
		return fmt.Sprintf("keeps its log, because %s lost acknowledged entries: its disk may have the only copy; do not wipe it, and %s",
			names, next)
	case names != "":
		return fmt.Sprintf("has proof that %s came back on an older copy of the disk, which may lack acknowledged entries; "+
			"if there is no leader, do not wipe this member, and %s", names, next)
	}
	return ""
}
