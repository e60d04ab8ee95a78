// Package metrics defines what a member reports to Prometheus. It has one table of names, the
// instruments that the hot paths write, and a collector that reads everything else at each scrape.
// It also serves the pages that monitoring reads: metrics, liveness, readiness and profiles.
//
// Names never change. The table in docs/reference/metrics.md is generated from the definitions, and
// a test compares them with the live registry.
package metrics

import "github.com/prometheus/client_golang/prometheus"

// Kind is the type of a metric.
type Kind string

// Kinds.
const (
	// Counter only grows while the process lives.
	Counter Kind = "counter"
	// Gauge is a present value.
	Gauge Kind = "gauge"
	// Histogram counts values by size.
	Histogram Kind = "histogram"
)

// Definition is one metric.
type Definition struct {
	// Name includes the unit, in Prometheus' base units: seconds and bytes.
	Name string
	// Kind is the kind of the metric.
	Kind Kind
	// Labels are the names of its labels, in order.
	Labels []string
	// Help says what it means.
	Help string
}

func (d Definition) desc() *prometheus.Desc {
	return prometheus.NewDesc(d.Name, d.Help, d.Labels, nil)
}

func (d Definition) valueType() prometheus.ValueType {
	if d.Kind == Counter {
		return prometheus.CounterValue
	}
	return prometheus.GaugeValue
}

// Definitions lists all metrics of Ballast. The Go runtime (go_*) and the process (process_*) have
// further ones.
func Definitions() []Definition {
	var list []Definition
	for _, p := range table() {
		list = append(list, p.Definition)
	}
	for _, d := range instruments() {
		list = append(list, d.Definition)
	}
	return list
}
