package doctor

import (
	"slices"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Copies counts the copies of the history on the listed members that answered. lacking describes
// the members that have a hole.
func (e *Evidence) Copies() (tally copies.Tally, lacking []string) {
	var held []copies.Holding
	for _, s := range e.statuses() {
		if Starts(s) {
			continue
		}
		h := copies.Of(s)
		held = append(held, h)
		if h.Lacks() > 0 {
			lacking = append(lacking, s.GetName()+" "+copies.Progress(s.GetJournal()))
		}
	}
	return copies.Count(held), lacking
}

func checkCopies(c *diagnosis) {
	switch tally, lacking := c.Copies(); {
	case len(lacking) == 0:
	case tally.Least == 0 && slices.ContainsFunc(c.statuses(), isLoading): // that member may have the entries
	case tally.Least == 0:
		c.add(conditions.HistoryLost.New("no member that answers has %s: statements and writes with callers' own ids can fail; "+
			"balances are right", tally.LostText()))
	default:
		c.add(conditions.HistoryCopies.New("a part of the history has only %s: %s",
			render.Count(uint64(tally.Least), "copy", "copies"), sorted(lacking)).CriticalIf(tally.Least == 1))
	}
}

// isLoading reports whether a member reads its data from disk, and so has not named its history
// yet.
func isLoading(s *ballastv1.StatusResponse) bool {
	return s.GetPhase() == ballastv1.Phase_PHASE_STARTING && conditions.IsStarting(s)
}
