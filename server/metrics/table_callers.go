package metrics

import (
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/status"
)

// callerTable is about the programs that call the cluster: workers, and other callers.
func callerTable() []scrapedMetric {
	type process = *ballastv1.WorkerProcess
	worker := func(name, help string, add func(sofar float64, p process) float64) scrapedMetric {
		return gauge(name, help, func(f *status.Facts, tell emitFunc) {
			if f.Workers == nil {
				return
			}
			for _, w := range f.Workers() {
				value := 0.0
				for _, p := range w.GetProcesses() {
					value = add(value, p)
				}
				tell(value, w.GetKind(), w.GetName())
			}
		}, "kind", "worker")
	}
	return []scrapedMetric{
		gauge("ballast_access_digest", "Checksum of the trusted authorities, the withdrawn certificates and the login. Missing without TLS.",
			func(f *status.Facts, tell emitFunc) {
				if f.Callers.AccessDigest != 0 {
					tell(float64(f.Callers.AccessDigest))
				}
			}),
		worker("ballast_workers_running", "Processes of each worker. Only on the leader.",
			func(n float64, _ process) float64 { return n + 1 }),
		worker("ballast_workers_active", "Running processes that do not stand by.",
			func(n float64, p process) float64 { return n + flag(!p.GetStandby()) }),
		worker("ballast_workers_failing", "Running processes that report a problem.",
			func(n float64, p process) float64 { return n + flag(p.GetProblem() != "") }),
		worker("ballast_workers_certificates_ending", "Running processes whose certificate expires soon.",
			func(n float64, p process) float64 { return n + flag(p.GetCertificateEnds() != 0) }),
		worker("ballast_workers_lag_seconds", "The highest lag of a worker's processes.",
			func(most float64, p process) float64 { return max(most, float64(p.GetLagSeconds())) }),
		gauge("ballast_token_left_seconds", "Seconds until a token's callers are refused. Only for tokens that expire soon.",
			func(f *status.Facts, tell emitFunc) {
				if f.EndingTokens == nil {
					return
				}
				for name, ends := range f.EndingTokens() {
					tell(time.Unix(0, ends).Sub(f.Now()).Seconds(), name)
				}
			}, "token"),
		gauge("ballast_caller_certificate_left_seconds", "Seconds until a caller's certificate expires; negative if it has expired. "+
			"Only for certificates that expire soon.", func(f *status.Facts, tell emitFunc) {
			for id, ends := range f.Callers.Ending {
				tell(ends.Sub(f.Now()).Seconds(), id.Path())
			}
		}, "identity"),
		gauge("ballast_overload_host_rank", "Rank of the three hosts whose work is shed most often; 1 is the busiest. Only during an overload.",
			func(f *status.Facts, tell emitFunc) {
				if f.Callers.Overload == nil {
					return
				}
				for i, host := range f.Callers.Overload.Busiest {
					tell(float64(i+1), host)
				}
			}, "caller_host"),
		counter("ballast_caller_failures_total", "Calls that failed on their way in, or whose callers stopped waiting. "+
			"docs/runbooks/caller-fails.md lists the causes.", func(f *status.Facts, tell emitFunc) {
			for _, s := range f.Callers.Failures {
				tell(float64(s.Total), s.Port, string(s.Cause), s.Caller)
			}
		}, "listener", "cause", "caller"),
	}
}
