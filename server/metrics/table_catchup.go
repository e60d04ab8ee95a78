package metrics

import (
	"github.com/ballastdb/ballast/server/status"
)

// catchUpTable is about lag: of this member and, on a leader, of the members that it brings up to
// date.
func catchUpTable() []scrapedMetric {
	known := func(value func(s *status.ProgressFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if f.Progress.Known {
				tell(value(&f.Progress))
			}
		}
	}
	install := func(value func(i *status.InstallFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			i := f.Install
			if i == nil {
				i = &status.InstallFacts{}
			}
			tell(value(i))
		}
	}
	return []scrapedMetric{
		gauge("ballast_phase", "What this member is doing: 1 for the current phase, 0 for the others. ballast status uses the same names.",
			func(f *status.Facts, tell emitFunc) {
				for _, p := range status.Phases() {
					tell(flag(f.Progress.Phase == p), string(p))
				}
			}, "phase"),
		gauge("ballast_lag_entries", "Committed log entries that this member has not applied yet. Missing, like the other lag metrics, "+
			"if the leader has not reported its progress for 5 s.", known(func(s *status.ProgressFacts) float64 { return float64(s.LagEntries) })),
		gauge("ballast_lag_bytes", "Approximate size in bytes of the committed log entries that this member has not applied yet.",
			known(func(s *status.ProgressFacts) float64 { return float64(s.LagBytes) })),
		gauge("ballast_lag_seconds", "How many seconds this member's state is behind the leader's, in log time. If it has no state yet: "+
			"the age of the leader's oldest log entry.", known(func(s *status.ProgressFacts) float64 { return s.Lag.Seconds() })),
		gauge("ballast_install_pages", "Pages of the snapshot that this member is receiving or loading: all (total), finished (done), "+
			"and finished ones that it already had (reused). 0 if there is none.", func(f *status.Facts, tell emitFunc) {
			i := f.Install
			if i == nil {
				i = &status.InstallFacts{}
			}
			tell(float64(i.PagesTotal), "total")
			tell(float64(i.PagesDone), "done")
			tell(float64(i.PagesReused), "reused")
		}, "kind"),
		gauge("ballast_install_bytes", "Bytes received so far of the snapshot that this member is receiving: pages from the leader, "+
			"pages from others, and the manifest. 0 if there is none.", func(f *status.Facts, tell emitFunc) {
			i := f.Install
			if i == nil {
				i = &status.InstallFacts{}
			}
			tell(float64(i.BytesLeader), "leader")
			tell(float64(i.BytesOthers), "others")
			tell(float64(i.BytesManifest), "manifest")
		}, "source"),
		gauge("ballast_catch_up_left_seconds", "Estimated seconds until this member has caught up; 0 if it has, or if there is no estimate.",
			func(f *status.Facts, tell emitFunc) {
				tell(f.Progress.Left.Seconds())
			}),
		gauge("ballast_install_index", "Log index of the snapshot that this member is receiving or loading; 0 if there is none.",
			install(func(i *status.InstallFacts) float64 { return float64(i.Index) })),
		gauge("ballast_transfers", "Members that this leader is sending a snapshot to (running), and members that wait for one (waiting).",
			func(f *status.Facts, tell emitFunc) {
				waiting := 0
				for _, t := range f.Transfers {
					if t.Waiting {
						waiting++
					}
				}
				tell(float64(len(f.Transfers)-waiting), "running")
				tell(float64(waiting), "waiting")
			}, "state"),
		counter("ballast_sent_bytes_total", "Bytes that this member has sent to members that were catching up: snapshot pages, "+
			"manifests and journal entries.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Sent.Pages), "pages")
			tell(float64(f.Sent.Manifests), "manifests")
			tell(float64(f.Sent.Journal), "journal")
		}, "what"),
	}
}
