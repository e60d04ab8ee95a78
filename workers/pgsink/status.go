package pgsink

import (
	"encoding/json"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Status says how far a sink is. For a webhook sink, read "receiver" for the tables and the
// database.
type Status struct {
	Schema  string `json:"schema,omitempty"`
	Cluster string `json:"cluster,omitempty"`
	// Position is the newest entry in the tables. At is when the feed last sent something, and
	// Newest was the newest entry at that time.
	Position uint64    `json:"position"`
	Newest   uint64    `json:"newest"`
	At       time.Time `json:"at"`
	// Waiting means that the sink has been waiting for the database since LastErrorAt, because of
	// LastError. Both stay set when the wait is over.
	Waiting     bool      `json:"waiting"`
	LastError   string    `json:"last_error"`
	LastErrorAt time.Time `json:"last_error_at,omitzero"`
	// Standby means that another process does the work.
	Standby bool `json:"standby"`
	// Webhook is set only for a webhook sink.
	Webhook *WebhookStatus `json:"webhook,omitempty"`
}

// WebhookStatus has the parts of webhook.Status that a PostgreSQL sink lacks.
type WebhookStatus struct {
	Name      string `json:"name"`
	Standby   bool   `json:"standby"`
	Pending   int    `json:"pending"`
	Failed    int    `json:"failed"`
	Delivered uint64 `json:"delivered"`
	Errors    uint64 `json:"errors"`
}

// Behind returns how many entries the tables lack.
func (s Status) Behind() uint64 { return s.Newest - min(s.Newest, s.Position) }

// StatusHandler holds a sink's status and serves it by HTTP.
type StatusHandler struct {
	mu     sync.Mutex
	status Status
}

// Watch makes the sink with this configuration report to this handler.
func (s *StatusHandler) Watch(c *Config) {
	s.status.Schema, s.status.Cluster = c.Schema, c.ClusterID
	progress := c.Progress
	c.Progress = func(at, newest uint64) {
		s.change(func(status *Status) {
			status.Position, status.Newest, status.At, status.Waiting = at, newest, time.Now().UTC(), false
		})
		if progress != nil {
			progress(at, newest)
		}
	}
	c.Failed = func(err error) {
		s.change(func(status *Status) {
			status.Waiting, status.LastError, status.LastErrorAt = true, err.Error(), time.Now().UTC()
		})
	}
	c.Standby = func(standby bool) {
		s.change(func(status *Status) { status.Standby, status.Waiting = standby, status.Waiting && !standby })
	}
	c.Newest = func(newest uint64) {
		s.change(func(status *Status) { status.Newest, status.At = newest, time.Now().UTC() })
	}
}

// Set replaces the status.
func (s *StatusHandler) Set(status Status) { s.change(func(now *Status) { *now = status }) }

func (s *StatusHandler) change(do func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do(&s.status)
}

// Status returns how far the sink is.
func (s *StatusHandler) Status() (status Status) {
	s.change(func(now *Status) { status = *now })
	return status
}

// Serve answers /status as JSON, and /metrics for Prometheus, until the listener is closed.
func (s *StatusHandler) Serve(listener net.Listener) error {
	registry := prometheus.NewRegistry()
	gauge := func(name, help string, value func(Status) float64) {
		registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "ballast", Subsystem: "sink", Name: name, Help: help},
			func() float64 { return value(s.Status()) }))
	}
	gauge("position", "Sequence number of the entry up to which the sink is done.", func(s Status) float64 { return float64(s.Position) })
	gauge("behind_entries", "Entries after that position.", func(s Status) float64 { return float64(s.Behind()) })
	gauge("heard_timestamp_seconds", "Unix time at which the sink last heard from the cluster; 0 if never.", func(s Status) float64 {
		return seconds(s.At)
	})
	gauge("waiting", "1 while the sink waits for its database or receiver, otherwise 0.", func(s Status) float64 { return oneIf(s.Waiting) })
	gauge("last_error_timestamp_seconds", "Unix time of the last error; 0 if there was none.", func(s Status) float64 {
		return seconds(s.LastErrorAt)
	})
	gauge("standby", "1 while another process does the work, otherwise 0.", func(s Status) float64 { return oneIf(s.Standby) })
	if s.Status().Webhook != nil {
		counter := func(name, help string, value func(*WebhookStatus) uint64) {
			registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "ballast", Subsystem: "sink", Name: name, Help: help},
				func() float64 { return float64(value(s.Status().Webhook)) }))
		}
		gauge("pending_events", "Events that are read and not delivered yet.", func(s Status) float64 { return float64(s.Webhook.Pending) })
		gauge("failed_events", "Events that were given up.", func(s Status) float64 { return float64(s.Webhook.Failed) })
		counter("delivered_total", "Requests that the receiver accepted.", func(w *WebhookStatus) uint64 { return w.Delivered })
		counter("errors_total", "Requests that the receiver did not accept.", func(w *WebhookStatus) uint64 { return w.Errors })
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s.Status()) // the caller may have left
	})
	server := &http.Server{Handler: mux, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second, MaxHeaderBytes: 8 << 10}
	return server.Serve(listener)
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}

func seconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}
