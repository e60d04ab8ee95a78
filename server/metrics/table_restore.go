package metrics

import "github.com/ballastdb/ballast/server/status"

// restoreTable shows what waits for an operator after a restore or a recovery.
func restoreTable() []scrapedMetric {
	return []scrapedMetric{
		gauge("ballast_workers_waiting", "1 if top-ups and events wait for an operator after a restore or a recovery.",
			func(f *status.Facts, tell emitFunc) { tell(flag(f.Precautions.WorkersWait())) }),
		gauge("ballast_lost_numbers_unknown", "1 if new entries get sequence numbers that a restore or a recovery may have lost.",
			func(f *status.Facts, tell emitFunc) { tell(flag(f.NumbersInDoubt)) }),
		gauge("ballast_lost_number_refused", "1 if this member has refused a call in the last hour that named such a number without made_by.",
			func(f *status.Facts, tell emitFunc) { tell(flag(f.RefusedLostNumber)) }),
	}
}
