package doctor

import (
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// ordinaryLag is how far behind an archiver can be that works well.
const ordinaryLag = 10 * time.Second

// alone returns the finding about a cluster of one member. It says what a lost disk would cost.
func (c *diagnosis) alone() Finding {
	const outage = "there is only one voter, so calls fail while it is down"
	lag, isArchived := c.leastArchiveLag()
	switch {
	case !isArchived:
		return conditions.Alone.New("%s. No archiver is working, so a lost disk would cost all data that no backup or archive has", outage).
			Advise("run an archive (operating/archive.md), or add two more members")
	case lag > ordinaryLag:
		return conditions.Alone.New("%s. A lost disk would cost the last %v, which the archive lacks", outage, lag.Round(time.Second))
	}
	f := conditions.Alone.New("%s. A lost disk would cost the last few seconds, if the archive is on another machine", outage)
	f.Severity = conditions.Note
	return f
}

// leastArchiveLag returns the lag of the best archiver that works, and whether there is one.
func (c *diagnosis) leastArchiveLag() (least time.Duration, found bool) {
	for _, w := range c.Callers.Workers.GetWorkers() {
		for _, p := range w.GetProcesses() {
			lag := time.Duration(p.GetLagSeconds()) * time.Second
			if w.GetKind() == workerkind.Archiver && !p.GetStandby() && p.GetProblem() == "" && (!found || lag < least) {
				least, found = lag, true
			}
		}
	}
	return least, found
}
