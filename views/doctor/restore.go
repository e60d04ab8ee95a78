package doctor

import (
	"slices"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkRestore finds what waits for an operator after a restore or a recovery. These are notes,
// because a copy is meant to stay so.
func checkRestore(c *diagnosis) {
	if c.Callers.Precautions.GetWorkersWait() {
		c.add(conditions.WorkersWait.New("%s", conditions.WorkersWait.Cause))
	}
	var newest uint64
	for _, m := range c.Members {
		newest = max(newest, m.Status.GetJournalLength())
	}
	if slices.ContainsFunc(c.Callers.Precautions.GetLostNumbers(), func(n *ballastv1.LostNumbers) bool { return n.GetHighest() > newest }) {
		c.add(conditions.LostNumbers.New("%s", conditions.LostNumbers.Cause))
	}
}
