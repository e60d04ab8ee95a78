package metrics

import (
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/status"
)

// fitnessTable shows whether a write would pass, and which members cannot serve.
func fitnessTable() []scrapedMetric {
	return []scrapedMetric{
		gauge("ballast_writes_blocked", "1 if this member leads, and a write would be refused or take longer than callers wait.",
			func(f *status.Facts, tell emitFunc) { tell(float64(min(len(f.WriteProblem), 1))) }),
		gauge("ballast_member_unwell", "1 for each voter that a majority finds unable to serve callers, with the cause.",
			func(f *status.Facts, tell emitFunc) {
				for id, cause := range f.Fitness.Unwell {
					tell(1, cluster.Name(id), string(cause))
				}
			}, "member", "cause"),
	}
}
