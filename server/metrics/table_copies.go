package metrics

import "github.com/ballastdb/ballast/server/status"

// copiesTable shows how safe the history is.
func copiesTable() []scrapedMetric {
	return []scrapedMetric{
		gauge("ballast_history_copies", "Least number of copies of any entry of the history, on this member and those that answer it.",
			func(f *status.Facts, tell emitFunc) {
				if f.History.Counted && f.Holding().Current {
					tell(float64(f.History.Copies))
				}
			}),
	}
}
