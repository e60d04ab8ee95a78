package workers

import (
	"net/http"
	"slices"
	"sync"
	"time"
)

// SinkStatus says how far a sink is. For a sink that sends events, read "receiver" for the tables
// and the database.
type SinkStatus struct {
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
	// Webhook is set only for a webhook sink, and Broker only for a Kafka or NATS sink.
	Webhook EventStatus `json:"webhook,omitzero"`
	Broker  EventStatus `json:"broker,omitzero"`
}

// EventStatus has the parts of a status that a PostgreSQL sink lacks.
type EventStatus struct {
	Name    string `json:"name"`
	Standby bool   `json:"standby"`
	// Pending events are read and not delivered yet. Failed ones were given up.
	Pending int `json:"pending"`
	Failed  int `json:"failed"`
	// Delivered and Errors count the accepted events and the failed attempts of this process.
	Delivered uint64 `json:"delivered"`
	Errors    uint64 `json:"errors"`
}

// Events returns the status of the sink's events. It has no name if the sink sends none.
func (s *SinkStatus) Events() *EventStatus {
	if s.Broker.Name != "" {
		return &s.Broker
	}
	return &s.Webhook
}

// Behind returns how many entries the tables lack.
func (s *SinkStatus) Behind() uint64 { return s.Newest - min(s.Newest, s.Position) }

// SinkMonitor holds a sink's status.
type SinkMonitor struct {
	mu     sync.Mutex
	status SinkStatus
}

// Set replaces the status.
func (m *SinkMonitor) Set(status SinkStatus) { m.Change(func(now *SinkStatus) { *now = status }) }

// Change changes the status.
func (m *SinkMonitor) Change(do func(*SinkStatus)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do(&m.status)
}

// Status returns how far the sink is.
func (m *SinkMonitor) Status() (status SinkStatus) {
	m.Change(func(now *SinkStatus) { status = *now })
	return status
}

// State returns what the sink reports to the leader.
func (m *SinkMonitor) State() State {
	s := m.Status()
	state := State{Standby: s.Standby, Position: &s.Position}
	switch {
	case s.Waiting:
		state.Problem = s.LastError
	case s.Webhook.Failed > 0 && !s.Standby:
		state.Problem = "events were given up: see ballast sink failed " + s.Webhook.Name
	}
	return state
}

// Handler answers /status and /metrics. If the sink sends events, set its status first.
func (m *SinkMonitor) Handler() http.Handler {
	metrics := sinkMetrics
	if s := m.Status(); s.Events().Name != "" {
		metrics = slices.Concat(metrics, eventMetrics)
	}
	return Handler(m.Status, "ballast_sink_", metrics)
}

var sinkMetrics = []Metric[SinkStatus]{
	{"position", "Sequence number of the entry up to which the sink is done.", func(s SinkStatus) float64 { return float64(s.Position) }},
	{"behind_entries", "Entries after that position.", func(s SinkStatus) float64 { return float64(s.Behind()) }},
	{"heard_timestamp_seconds", "Unix time at which the sink last heard from the cluster; 0 if never.", func(s SinkStatus) float64 {
		return seconds(s.At)
	}},
	{"waiting", "1 while the sink waits for its database or receiver, otherwise 0.", func(s SinkStatus) float64 { return OneIf(s.Waiting) }},
	{"last_error_timestamp_seconds", "Unix time of the last error; 0 if there was none.", func(s SinkStatus) float64 {
		return seconds(s.LastErrorAt)
	}},
	{"standby", "1 while another process does the work, otherwise 0.", func(s SinkStatus) float64 { return OneIf(s.Standby) }},
}

var eventMetrics = []Metric[SinkStatus]{
	{"pending_events", "Events that are read and not delivered yet.", func(s SinkStatus) float64 { return float64(s.Events().Pending) }},
	{"failed_events", "Events that were given up.", func(s SinkStatus) float64 { return float64(s.Events().Failed) }},
	{"delivered_total", "Requests that the receiver accepted.", func(s SinkStatus) float64 { return float64(s.Events().Delivered) }},
	{"errors_total", "Requests that the receiver did not accept.", func(s SinkStatus) float64 { return float64(s.Events().Errors) }},
}

func seconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}
