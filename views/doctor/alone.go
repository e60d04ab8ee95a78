package doctor

import (
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// ordinaryLag is how far behind an archiver can be that works well.
const ordinaryLag = 10 * time.Second

// alone returns the finding about a cluster of one member. It says what a lost disk would cost.
func (c *diagnosis) alone() Finding {
	const outage = "there is only one voter, so calls fail while it is down"
	target, archiver := c.bestArchiver()
	if archiver == nil {
		return conditions.Alone.New("%s. No archiver is working, so a lost disk would cost all data that no backup or archive has", outage).
			Advise("run an archive (docs/operating/archive.md); %s", conditions.Alone.Do)
	}
	place := ", if the archive is on another machine"
	if !strings.Contains(target, "://") {
		place = fmt.Sprintf(". But the archive is the folder %s on %s: if that is the same disk, all data would be lost",
			target, archiver.GetHost())
	}
	if lag := time.Duration(archiver.GetLagSeconds()) * time.Second; lag > ordinaryLag {
		return conditions.Alone.New("%s. A lost disk would cost the last %v%s", outage, lag, place)
	}
	f := conditions.Alone.New("%s. A lost disk would cost the last few seconds%s", outage, place)
	f.Severity = conditions.Note
	return f
}

// bestArchiver returns the working archiver with the least lag, or nil, and its target.
func (c *diagnosis) bestArchiver() (target string, best *ballastv1.WorkerProcess) {
	for _, w := range c.Callers.Workers.GetWorkers() {
		for _, p := range w.GetProcesses() {
			works := w.GetKind() == workerkind.Archiver && !p.GetStandby() && p.GetProblem() == ""
			if works && (best == nil || p.GetLagSeconds() < best.GetLagSeconds()) {
				target, best = w.GetName(), p
			}
		}
	}
	return target, best
}
