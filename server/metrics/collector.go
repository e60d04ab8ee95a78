package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/status"
)

// emitFunc reports one value. The labels are in the order of the definition.
type emitFunc func(value float64, labels ...string)

// scrapedMetric is a metric that is read at each scrape.
type scrapedMetric struct {
	Definition
	read func(f *status.Facts, tell emitFunc)
	// distribution is read instead, for a histogram that another part maintains. It returns nil if
	// there is none at present.
	distribution func(f *status.Facts) *status.Distribution
}

// collector reads the facts once for each scrape, so that all its values belong together.
type collector struct {
	facts  func() status.Facts
	panics *panics.Recorder
	rows   []scrapedMetric
	descs  []*prometheus.Desc
}

func newCollector(facts func() status.Facts, recorder *panics.Recorder) *collector {
	c := &collector{facts: facts, panics: recorder, rows: table()}
	for _, p := range c.rows {
		c.descs = append(c.descs, p.desc())
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(to chan<- prometheus.Metric) {
	var facts status.Facts
	if err := c.panics.Do("a scrape", func() error { facts = c.facts(); return nil }); err != nil {
		to <- prometheus.NewInvalidMetric(c.descs[0], err)
		return
	}
	for i := range c.rows {
		// After a panic, the other rows are still sent, because the alert needs them.
		_ = c.panics.Do("a scrape", func() error { c.collectRow(i, &facts, to); return nil })
	}
}

func (c *collector) collectRow(i int, facts *status.Facts, to chan<- prometheus.Metric) {
	p := &c.rows[i]
	if p.Kind == Histogram {
		if d := p.distribution(facts); d != nil {
			to <- prometheus.MustNewConstHistogram(c.descs[i], d.Count, d.Sum.Seconds(), buckets(d))
		}
		return
	}
	p.read(facts, func(value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(c.descs[i], p.valueType(), value, labels...)
	})
}

// flag returns 1 for true.
func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func buckets(d *status.Distribution) map[float64]uint64 {
	m := make(map[float64]uint64, len(d.Below))
	for bound, count := range d.Below {
		m[bound.Seconds()] = count
	}
	return m
}
