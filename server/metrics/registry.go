package metrics

import (
	"errors"
	"io"
	"net/http"
	"regexp"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/common/expfmt"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/status"
)

// Metrics are the metrics of one member. Make them with New.
type Metrics struct {
	// Panics records the panics of scrapes. Set it before Collect.
	Panics *panics.Recorder
	*Instruments
	registry *prometheus.Registry
}

// New makes a registry. Call Collect as soon as there are facts.
func New() *Metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		// Besides the usual metrics, collect the cost of garbage collection, and how much of its
		// pauses was spent waiting for threads to stop. On a busy machine, that is waiting for a
		// processor.
		collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(
			collectors.GoRuntimeMetricsRule{
				Matcher: regexp.MustCompile(`^/cpu/classes/gc/total:cpu-seconds$|^/sched/pauses/(stopping|total)/gc:seconds$`),
			},
		)),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return &Metrics{Instruments: newInstruments(registry), registry: registry}
}

// Collect makes every scrape read facts. Call it once. facts may be called from many goroutines.
func (m *Metrics) Collect(facts func() status.Facts) {
	m.registry.MustRegister(newCollector(facts, m.Panics))
}

// Handler answers scrapes, at most two at a time, because each reads everything that the status
// reads.
func (m *Metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{MaxRequestsInFlight: 2})
}

// WriteText writes what a scrape would get.
func (m *Metrics) WriteText(w io.Writer) error {
	families, err := m.registry.Gather()
	for _, f := range families { // write what could be gathered, even after an error
		if _, writeErr := expfmt.MetricFamilyToText(w, f); writeErr != nil {
			return errors.Join(err, writeErr)
		}
	}
	return err
}
