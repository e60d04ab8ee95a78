package metrics

import "github.com/ballastdb/ballast/server/status"

// outputTable is about the lines that the member logs.
func outputTable() []scrapedMetric {
	return []scrapedMetric{
		counter("ballast_dropped_log_lines_total", "Log lines that were dropped, because standard error did not take them.",
			func(f *status.Facts, tell emitFunc) { tell(float64(f.DroppedLines)) }),
		counter("ballast_panics_total", "Panics that have failed a call or paused background work. The log has their stacks.",
			func(f *status.Facts, tell emitFunc) { tell(float64(f.Panics.Count)) }),
	}
}
