package archiver

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Status says how far an archive is. Times are by the archiver's clock. Zero ones mean never.
type Status struct {
	// History names the folder that is written.
	History string    `json:"history"`
	Started time.Time `json:"started"`
	// Complete is the last time at which all that the cluster had could be restored. Sequence was
	// its newest entry then. LagSeconds is the time since, or else since Started.
	Complete   time.Time `json:"complete,omitzero"`
	Sequence   uint64    `json:"sequence"`
	LagSeconds float64   `json:"lag_seconds"`
	// Verified is the time of the newest good trial restore. Gap is the end of the newest gap.
	Verified time.Time `json:"verified,omitzero"`
	Gap      time.Time `json:"gap,omitzero"`
	// Unconditional means that the store ignores conditional writes.
	Unconditional bool `json:"unconditional"`
	// UploadedBytes and Errors count since Started.
	UploadedBytes uint64 `json:"uploaded_bytes"`
	Errors        uint64 `json:"errors"`
	// Failing says what fails at present, or is empty.
	Failing string `json:"failing"`
	// Standby means that another archiver does the work, so the rest is out of date.
	Standby bool `json:"standby"`
}

// task is one of the two things that an archiver does at the same time.
type task int

const (
	taskLog task = iota
	taskBase
	tasks
)

// How often a task that keeps failing is logged: with the same error, and with another one. An
// error may name an object, and so differ each time.
const (
	repeatWarning = time.Minute
	otherWarning  = 10 * time.Second
)

// monitor holds the status, and logs failures.
type monitor struct {
	logger hclog.Logger

	mu      sync.Mutex
	status  Status
	failing [tasks]string
	logged  [tasks]string
	warned  [tasks]time.Time
}

func (m *monitor) change(do func(*Status)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do(&m.status)
}

// SetStandby says whether another archiver does the work.
func (m *monitor) SetStandby(standby bool) { m.change(func(s *Status) { s.Standby = standby }) }

func (m *monitor) uploaded(bytes int) {
	m.change(func(s *Status) { s.UploadedBytes += uint64(bytes) })
}

// report notes the result of a task, unless it was interrupted.
func (m *monitor) report(ctx context.Context, t task, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case err != nil:
		m.status.Errors++
		m.failing[t] = err.Error()
		if quiet := time.Since(m.warned[t]); quiet >= repeatWarning || quiet >= otherWarning && m.failing[t] != m.logged[t] {
			m.logged[t] = m.failing[t]
			m.warned[t] = time.Now()
			m.logger.Warn("archiving fails, and is tried again", "error", err)
		}
	case m.failing[t] != "":
		m.failing[t], m.warned[t] = "", time.Time{}
		m.logger.Info("archiving works again")
	}
}

// Status returns how far the archive is.
func (m *monitor) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.status
	s.Failing = cmp.Or(m.failing[:]...)
	s.LagSeconds = time.Since(cmp.Or(s.Complete, s.Started)).Seconds()
	return s
}

// metric is one number of the Status for Prometheus. docs/operating/archive.md lists them.
type metric struct {
	name, help string
	counter    bool
	value      func(Status) float64
}

var metrics = []metric{
	{
		name: "lag_seconds", help: "Seconds since all that the cluster had could be restored from the archive.",
		value: func(s Status) float64 { return s.LagSeconds },
	},
	{
		name: "sequence", help: "Sequence number of the newest entry that can be restored.",
		value: func(s Status) float64 { return float64(s.Sequence) },
	},
	{
		name: "verified_timestamp_seconds", help: "Unix time of the newest good trial restore; 0 if there was none.",
		value: func(s Status) float64 { return float64(max(s.Verified.Unix(), 0)) },
	},
	{
		name: "last_gap_timestamp_seconds", help: "Unix time of the end of the newest gap; 0 if there is none.",
		value: func(s Status) float64 { return float64(max(s.Gap.Unix(), 0)) },
	},
	{
		name: "conditional_writes", help: "0 if the store ignores conditional writes, otherwise 1.",
		value: func(s Status) float64 { return flag(!s.Unconditional) },
	},
	{
		name: "failing", help: "1 while an upload or the retention fails, otherwise 0.",
		value: func(s Status) float64 { return flag(s.Failing != "") },
	},
	{
		name: "standby", help: "1 while another archiver does the work, otherwise 0.",
		value: func(s Status) float64 { return flag(s.Standby) },
	},
	{
		name: "uploaded_bytes_total", help: "Bytes written to the store.", counter: true,
		value: func(s Status) float64 { return float64(s.UploadedBytes) },
	},
	{
		name: "errors_total", help: "Rounds in which something failed.", counter: true,
		value: func(s Status) float64 { return float64(s.Errors) },
	},
}

const metricPrefix = "ballast_archive_"

// MetricNames lists the archiver's metrics.
func MetricNames() (names []string) {
	for _, one := range metrics {
		names = append(names, metricPrefix+one.name)
	}
	return names
}

func flag(set bool) float64 {
	if set {
		return 1
	}
	return 0
}

// Handler answers /status as JSON, and /metrics for Prometheus.
func (m *monitor) Handler() http.Handler {
	registry := prometheus.NewRegistry()
	for _, one := range metrics {
		options := prometheus.Opts{Name: metricPrefix + one.name, Help: one.help}
		value := func() float64 { return one.value(m.Status()) }
		if one.counter {
			registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts(options), value))
		} else {
			registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts(options), value))
		}
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(m.Status()) // the caller may have left
	})
	return mux
}
