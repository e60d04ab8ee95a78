package metrics

import (
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/server/status"
)

// backgroundTable is about the jobs that share the processors with callers.
func backgroundTable() []scrapedMetric {
	return []scrapedMetric{
		counter("ballast_background_slices_total", "Slices of work that each background job has begun. Jobs: snapshot, compression, "+
			"indexing, summaries, scrub, log_rewrite, transfer, search, long_read. A job rests between its slices.",
			func(_ *status.Facts, tell emitFunc) {
				for job, slices := range pace.SlicesBegun() {
					tell(float64(slices), job)
				}
			}, "work"),
	}
}
