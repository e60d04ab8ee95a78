package archiver

import (
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
)

func TestReferenceOfMetrics(t *testing.T) {
	var archiver monitor
	manual.Check(t, "reference/metrics.md", "archiver", manual.Metrics(t, archiver.Handler()))
}
