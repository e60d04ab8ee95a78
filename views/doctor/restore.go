package doctor

import "github.com/ballastdb/ballast/internal/conditions"

// checkRestore finds what waits for an operator after a restore. It is a note, because a copy is
// meant to stay so.
func checkRestore(c *diagnosis) {
	if c.Callers.Precautions.GetWorkersWait() {
		c.add(conditions.WorkersWait.New("%s", conditions.WorkersWait.Cause))
	}
}
