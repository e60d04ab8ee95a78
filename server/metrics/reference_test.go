package metrics_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/manual"
	"github.com/ballastdb/ballast/server/metrics"
)

func TestReferenceOfMetrics(t *testing.T) {
	var rows []string
	for _, d := range metrics.Definitions() {
		if len(d.Labels) > 0 {
			d.Name += "{" + strings.Join(d.Labels, ",") + "}"
		}
		rows = append(rows, manual.Row(manual.Code(d.Name), string(d.Kind), manual.Markdown(d.Help)))
	}
	slices.Sort(rows)
	manual.Check(t, "reference/metrics.md", "members", manual.MetricsHeader+strings.Join(rows, ""))
}
