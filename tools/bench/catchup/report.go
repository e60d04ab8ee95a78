package catchup

import (
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
)

// Units of rows besides those of workload.
const (
	unitBytes   = "bytes"
	unitSeconds = "s"
	unitCount   = "count"
	unitBool    = "yes=1"
)

// Report is the result of a case.
type Report struct {
	// Case is the case, and Accounts its number of accounts.
	Case     string
	Accounts int
	// Smoke means that the figures mean nothing.
	Smoke bool
	// Took is how long the whole case took.
	Took time.Duration
	// Rows are the figures. Met in each row already takes into account whether its bar is a lower
	// or an upper limit.
	Rows []workload.Row
	// Notes are remarks in words.
	Notes []string
	// Timelines show the run second by second.
	Timelines []*Timeline
}

func (r *Report) add(name string, value float64, unit string) *workload.Row {
	r.Rows = append(r.Rows, workload.Row{Name: r.Case + "/" + name, Value: value, Unit: unit})
	return &r.Rows[len(r.Rows)-1]
}

// value returns the figure of a row; 0 if there is none.
func (r *Report) value(name string) float64 {
	for _, row := range r.Rows {
		if row.Name == r.Case+"/"+name {
			return row.Value
		}
	}
	return 0
}

// atMost adds a figure that must not exceed bar.
func (r *Report) atMost(name string, value float64, unit string, bar float64) {
	row := r.add(name, value, unit)
	met := value <= bar
	row.Bar, row.Met = &bar, &met
}

// atLeast adds a figure that must reach bar.
func (r *Report) atLeast(name string, value float64, unit string, bar float64) {
	row := r.add(name, value, unit)
	met := value >= bar
	row.Bar, row.Met = &bar, &met
}

// holds adds a condition that must be true.
func (r *Report) holds(name string, truth bool) {
	value := 0.0
	if truth {
		value = 1
	}
	r.atLeast(name, value, unitBool, 1)
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// Missed returns the rows that miss their bars.
func (r *Report) Missed() (missed []workload.Row) {
	for _, row := range r.Rows {
		if row.Met != nil && !*row.Met {
			missed = append(missed, row)
		}
	}
	return missed
}

// WriteJSON writes the rows as a JSON array. It is empty if the case failed before the first row.
func (r *Report) WriteJSON(w io.Writer) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(append([]workload.Row{}, r.Rows...))
}

// WriteSeconds writes every timeline as a table, below the command that made it. Without timelines
// it writes nothing.
func (r *Report) WriteSeconds(w io.Writer) error {
	if len(r.Timelines) == 0 {
		return nil
	}
	_, err := fmt.Fprintf(w, "make bench-catchup CASE=%s, %s: latency of calls by the second in which each was meant to start\n",
		r.Case, r.size())
	for _, t := range r.Timelines {
		if err == nil {
			_, err = fmt.Fprintln(w)
		}
		if err == nil {
			err = t.writeTable(w)
		}
	}
	return err
}

// size returns the number of accounts, and says if the figures mean nothing.
func (r *Report) size() string {
	if r.Smoke {
		return grouped(r.Accounts) + " accounts (smoke: the figures mean nothing)"
	}
	return grouped(r.Accounts) + " accounts"
}

// grouped formats a number with commas between thousands.
func grouped(n int) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// WriteText writes the report for people.
func (r *Report) WriteText(w io.Writer) error {
	if err := r.WriteSeconds(w); err != nil {
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%s\tvalue\tunit\tbar\tmet\n", r.Case)
	for _, row := range r.Rows {
		bar, met := "", ""
		if row.Bar != nil {
			bar, met = number(*row.Bar), "no"
			if *row.Met {
				met = "yes"
			}
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", row.Name, number(row.Value), row.Unit, bar, met)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for _, note := range r.Notes {
		if _, err := fmt.Fprintln(w, note); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, "%s, %v\n", r.size(), r.Took.Round(time.Second))
	return err
}

// number formats a figure with at most three decimal places.
func number(v float64) string {
	if v == float64(int64(v)) {
		return fmt.Sprintf("%d", int64(v))
	}
	return fmt.Sprintf("%.3f", v)
}
