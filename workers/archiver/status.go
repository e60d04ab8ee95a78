package archiver

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/workers"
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
	// Predecessor describes a lost cluster whose place this one may have taken, or is empty.
	Predecessor string `json:"predecessor"`
	// Standby means that another archiver does the work, so the rest is out of date.
	Standby bool `json:"standby"`
}

// task is one of the things that an archiver does at the same time.
type task int

const (
	taskLog task = iota
	taskBase
	taskNeighbours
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

// setStandby says whether another archiver does the work.
func (m *monitor) setStandby(standby bool) { m.change(func(s *Status) { s.Standby = standby }) }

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
			m.logger.Warn("archiving failed, and will be retried", "error", err)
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

// metrics are listed in docs/reference/metrics.md.
var metrics = []workers.Metric[Status]{
	{
		Name: "lag_seconds", Help: "Seconds since all that the cluster had could be restored from the archive.",
		Value: func(s Status) float64 { return s.LagSeconds },
	},
	{
		Name: "sequence", Help: "Sequence number of the newest entry that can be restored.",
		Value: func(s Status) float64 { return float64(s.Sequence) },
	},
	{
		Name: "verified_timestamp_seconds", Help: "Unix time of the newest good trial restore; 0 if there was none.",
		Value: func(s Status) float64 { return float64(max(s.Verified.Unix(), 0)) },
	},
	{
		Name: "last_gap_timestamp_seconds", Help: "Unix time of the end of the newest gap; 0 if there is none.",
		Value: func(s Status) float64 { return float64(max(s.Gap.Unix(), 0)) },
	},
	{
		Name: "conditional_writes", Help: "0 if the store ignores conditional writes, otherwise 1.",
		Value: func(s Status) float64 { return workers.OneIf(!s.Unconditional) },
	},
	{
		Name: "failing", Help: "1 while an upload or the retention fails, otherwise 0.",
		Value: func(s Status) float64 { return workers.OneIf(s.Failing != "") },
	},
	{
		Name: "predecessor", Help: "1 while the archive has a lost cluster whose place this one may have taken, otherwise 0.",
		Value: func(s Status) float64 { return workers.OneIf(s.Predecessor != "") },
	},
	{
		Name: "standby", Help: "1 while another archiver does the work, otherwise 0.",
		Value: func(s Status) float64 { return workers.OneIf(s.Standby) },
	},
	{
		Name: "uploaded_bytes_total", Help: "Bytes written to the store.",
		Value: func(s Status) float64 { return float64(s.UploadedBytes) },
	},
	{
		Name: "errors_total", Help: "Rounds in which something failed.",
		Value: func(s Status) float64 { return float64(s.Errors) },
	},
}

const metricPrefix = "ballast_archive_"

// MetricNames lists the archiver's metrics.
func MetricNames() (names []string) {
	for _, one := range metrics {
		names = append(names, metricPrefix+one.Name)
	}
	return names
}

// Handler answers /status as JSON, and /metrics for Prometheus.
func (m *monitor) Handler() http.Handler { return workers.Handler(m.Status, metricPrefix, metrics) }

// Worker returns the archiver as a worker. With standby, it waits while another one copies to the
// target.
func (a *Archiver) Worker(target string, standby bool) workers.Worker {
	a.setStandby(standby)
	return workers.Worker{
		Kind: workerkind.Archiver, Name: WorkerName(target), TakesTurns: standby, Logger: a.logger,
		State: func() workers.State {
			s := a.Status()
			lag := time.Duration(s.LagSeconds * float64(time.Second))
			return workers.State{Position: &s.Sequence, Lag: lag, Problem: cmp.Or(s.Predecessor, s.Failing)}
		},
		Work: func(ctx context.Context) error {
			a.setStandby(false)
			defer a.setStandby(standby)
			return a.Run(ctx)
		},
	}
}

// WorkerName returns the name of the workers for a target.
func WorkerName(target string) string {
	name, _, _ := strings.Cut(target, "?credentials=")
	return cmp.Or(strings.TrimRight(name, "/"), target)
}
