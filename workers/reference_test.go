package workers

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfMetrics(t *testing.T) {
	var sink SinkMonitor
	sink.Set(SinkStatus{Webhook: EventStatus{Name: "shop"}})
	manual.Check(t, "reference/metrics.md", "sinks", manual.Metrics(t, sink.Handler()))
}
