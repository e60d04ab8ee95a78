package workload

import (
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// Row is one figure of a benchmark.
type Row struct {
	// Name is a name such as "bulk/throughput" or "floor/bulk/throughput".
	Name string `json:"name"`
	// Value is the figure, in Unit.
	Value float64 `json:"value"`
	// Unit is "ops/s", "ms" or "calls".
	Unit string `json:"unit"`
	// Bar and Met are always null. They stay because `ballast bench --json` has them.
	Bar *float64 `json:"bar"`
	Met *bool    `json:"met"`
}

// Units of rows.
const (
	UnitThroughput = "ops/s"
	UnitLatency    = "ms"
	UnitCalls      = "calls"
)

// Rows returns the figures of a result. prefix distinguishes targets ("" or "floor/").
func (r *Result) Rows(prefix string) []Row {
	name := prefix + r.Config.Name
	return []Row{
		{Name: name + "/throughput", Value: r.Throughput(), Unit: UnitThroughput},
		{Name: name + "/p50", Value: milliseconds(r.Quantile(50)), Unit: UnitLatency},
		{Name: name + "/p99", Value: milliseconds(r.Quantile(99)), Unit: UnitLatency},
		{Name: name + "/max", Value: milliseconds(r.Longest), Unit: UnitLatency},
		{Name: name + "/failed", Value: float64(r.Failed), Unit: UnitCalls},
	}
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// WriteJSON writes rows as a JSON array.
func WriteJSON(w io.Writer, rows []Row) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(rows)
}

// WriteTable writes results for people, one line each, in the given order. labels name the targets.
func WriteTable(w io.Writer, labels []string, results []Result) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "workload\ttarget\tcallers\tops/call\tops/s\tp50 ms\tp99 ms\tmax ms\trefused\tfailed\t")
	for i := range results {
		r := &results[i]
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%.0f\t%.2f\t%.2f\t%.2f\t%d\t%d\t\n", r.Config.Name, labels[i], r.Config.Callers,
			r.Config.Operations, r.Throughput(), milliseconds(r.Quantile(50)), milliseconds(r.Quantile(99)),
			milliseconds(r.Longest), r.Refused, r.Failed)
	}
	return table.Flush()
}
