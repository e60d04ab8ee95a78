package topups

import (
	"testing"

	"github.com/ballastdb/ballast/client/topup"
	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfMetrics(t *testing.T) {
	worker, err := New(nil, topup.Config{Processor: struct{ topup.Processor }{}})
	if err != nil {
		t.Fatal(err)
	}
	manual.Check(t, "reference/metrics.md", "top-ups", manual.Metrics(t, worker.Handler()))
}
