package topups

import (
	"net/http"
	"time"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/workers"
)

// errorLasts is how long an error counts as the worker's problem, unless a top-up is settled
// after it. A top-up that has failed is not tried again at once.
const errorLasts = 2 * time.Minute

func (w *Worker) state() workers.State {
	s := w.worker.Stats()
	if over := w.store.lastWait.Load(); over != nil && *over == s.LastError && s.Heard.After(s.LastErrorAt) {
		s.LastError = "" // the restore is finished
	}
	return stateOf(s)
}

func stateOf(s topup.Stats) (state workers.State) {
	if !s.Heard.IsZero() {
		state.Lag = time.Since(s.Heard)
	}
	if time.Since(s.LastErrorAt) < errorLasts && !s.Settled.After(s.LastErrorAt) {
		state.Problem = s.LastError
	}
	return state
}

// Handler answers /status as JSON, and /metrics for Prometheus.
func (w *Worker) Handler() http.Handler {
	var metrics []workers.Metric[topup.Stats]
	add := func(name, help string, value func(topup.Stats) float64) {
		metrics = append(metrics, workers.Metric[topup.Stats]{Name: name, Help: help, Value: value})
	}
	add("succeeded_total", "Top-ups that were charged and credited.", func(s topup.Stats) float64 { return float64(s.Succeeded) })
	add("declined_total", "Top-ups that were declined.", func(s topup.Stats) float64 { return float64(s.Declined) })
	add("unknown_total", "Leases that ended without an outcome.", func(s topup.Stats) float64 { return float64(s.Unknown) })
	add("errors_total", "Requests to the cluster or to the handlers that failed.", func(s topup.Stats) float64 { return float64(s.Errors) })
	add("in_flight", "Top-ups for which the worker waits for a handler.", func(s topup.Stats) float64 { return float64(s.InFlight) })
	add("heard_timestamp_seconds", "Unix time at which the worker last heard from the cluster; 0 if never.", func(s topup.Stats) float64 {
		return float64(max(s.Heard.Unix(), 0))
	})
	add("last_error_timestamp_seconds", "Unix time of the last error; 0 if there was none.", func(s topup.Stats) float64 {
		return float64(max(s.LastErrorAt.Unix(), 0))
	})
	return workers.Handler(w.worker.Stats, "ballast_worker_", metrics)
}
