package doctor

import (
	"cmp"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
)

// The limits are those of the alerts.
const (
	// archiveLag is how far an archive may be behind.
	archiveLag = time.Minute
	// archiveTrial is the age from which a trial restore is too old: two daily ones were missed.
	archiveTrial = 50 * time.Hour
	// archiveGap is how long a gap is reported.
	archiveGap = 24 * time.Hour
)

// Archiver is the status of a process that copies the cluster to an archive.
type Archiver struct {
	// Address is the one that was asked. Err says why there is no answer.
	Address, Err string
	// Lag is the time since the archive had all that the cluster had. Failing says what fails.
	Lag     time.Duration
	Failing string
	// Predecessor describes a lost cluster whose place this one may have taken, or is empty.
	Predecessor string
	// Verified is the time of the newest good trial restore, and Gap the end of the newest gap.
	// Zero: there is none.
	Verified, Gap time.Time
	// Unconditional means that the store ignores conditional writes.
	Unconditional bool
}

// checkArchivers checks the archivers that the caller named, and looks for a predecessor.
func checkArchivers(c *diagnosis) {
	if c.NeverBackedUp && len(c.Archivers) == 0 {
		c.add(conditions.NoBackup.New("the cluster has no archive, and no member has a record of a backup"))
	}
	predecessors := conditions.OfPredecessor(c.Callers.Workers.GetWorkers())
	for _, a := range c.Archivers {
		if a.Predecessor != "" {
			predecessors = append(predecessors, conditions.ArchivePredecessor.New("%s", a.Predecessor))
		}
	}
	if len(predecessors) > 0 { // all archivers find the same one
		c.add(predecessors[0])
	}
	for _, a := range c.Archivers {
		who := "the archiver at " + a.Address
		if a.Err != "" {
			c.add(conditions.ArchiveSilent.New("%s does not answer: %s", who, a.Err))
			continue
		}
		if a.Lag > archiveLag || a.Failing != "" {
			c.add(conditions.ArchiveBehind.New("%s is %v behind: %s", who, a.Lag.Round(time.Second), cmp.Or(a.Failing, "it is still uploading")))
		}
		if c.At.Sub(a.Gap) < archiveGap {
			c.add(conditions.ArchiveGap.New("%s had to leave a gap, which ended at %s", who, a.Gap.UTC().Format(time.RFC3339)))
		}
		if c.At.Sub(a.Verified) > archiveTrial {
			last := "has never had a good trial restore"
			if !a.Verified.IsZero() {
				last = "had its last good trial restore at " + a.Verified.UTC().Format(time.RFC3339)
			}
			c.add(conditions.ArchiveUnverified.New("%s %s", who, last))
		}
		if a.Unconditional {
			c.add(conditions.ArchiveUnconditional.New("%s writes to a store that ignores conditional writes", who))
		}
	}
}
