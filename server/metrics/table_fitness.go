package metrics

import (
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/status"
)

// fitnessTable shows what callers suffer, whether a write would pass, and which members cannot
// serve.
func fitnessTable() []scrapedMetric {
	return []scrapedMetric{
		counter("ballast_calls_waiting_seconds_total", "Seconds in which a call that took 0.5 s or more was open, including calls that "+
			"still hang. Overlapping calls count once, so the rate is a share of time.",
			func(f *status.Facts, tell emitFunc) { tell(f.Calls.Waiting.Total.Seconds()) }),
		counter("ballast_calls_failing_seconds_total", "Seconds in which calls failed through the cluster's fault. A failure counts for "+
			"one second, and overlapping seconds count once, so the rate is a share of time.",
			func(f *status.Facts, tell emitFunc) { tell(f.Calls.Failing.Total.Seconds()) }),
		counter("ballast_calls_failed_total", "Calls that failed through the cluster's fault. Each retry counts.",
			func(f *status.Facts, tell emitFunc) { tell(float64(f.Calls.Failures)) }),
		gauge("ballast_writes_blocked", "1 if this member leads, and a write would be refused or take longer than callers wait.",
			func(f *status.Facts, tell emitFunc) { tell(float64(min(len(f.WriteProblem), 1))) }),
		gauge("ballast_member_unwell", "1 for each voter that a majority finds unable to serve callers, with the cause.",
			func(f *status.Facts, tell emitFunc) {
				for id, cause := range f.Fitness.Unwell {
					tell(1, cluster.Name(id), string(cause))
				}
			}, "member", "cause"),
		gauge("ballast_condition", "1 for each condition that this member reports, with its highest severity. "+
			"docs/operating/doctor.md lists the names.", func(f *status.Facts, tell emitFunc) {
			worst := map[string]conditions.Severity{}
			for _, c := range status.Conditions(f) {
				worst[c.Check] = max(worst[c.Check], c.Severity)
			}
			for name, severity := range worst {
				tell(1, name, severity.String())
			}
		}, "name", "severity"),
	}
}
