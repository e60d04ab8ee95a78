package driver

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MB is the unit of sizes in reports.
const MB = 1e6

// report has all figures of a run.
type report struct {
	Tables []*table `json:"tables"`
	Notes  []string `json:"notes,omitempty"`
}

type table struct {
	Title    string   `json:"title"`
	Subjects []string `json:"subjects"`
	Failed   []string `json:"failed,omitempty"`
	Rows     []row    `json:"rows"`

	noRatios bool
}

type row struct {
	Figure string `json:"figure"`
	// Values has the values of each subject, in the order of the rounds.
	Values map[string][]float64 `json:"values"`
}

func (r *report) begin(title string, subjects []Subject) *table {
	t := &table{Title: title}
	for _, s := range subjects {
		t.Subjects = append(t.Subjects, s.Name)
	}
	r.Tables = append(r.Tables, t)
	return t
}

// add ignores what is no number, such as the p99 of no calls.
func (t *table) add(figure, subject string, value float64) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return
	}
	i := slices.IndexFunc(t.Rows, func(r row) bool { return r.Figure == figure })
	if i < 0 {
		i = len(t.Rows)
		t.Rows = append(t.Rows, row{figure, map[string][]float64{}})
	}
	t.Rows[i].Values[subject] = append(t.Rows[i].Values[subject], value)
}

func (t *table) fail(subject string) {
	t.Failed = append(t.Failed, subject)
	for _, r := range t.Rows {
		delete(r.Values, subject)
	}
}

// ratios divides the first subject's values by those of each other one, round by round.
func (t *table) ratios(of row) row {
	ratios := row{t.Subjects[0] + ", divided by that", map[string][]float64{}}
	first := of.Values[t.Subjects[0]]
	for _, subject := range t.Subjects[1:] {
		for round, value := range of.Values[subject] {
			if round < len(first) && value != 0 {
				ratios.Values[subject] = append(ratios.Values[subject], first[round]/value)
			}
		}
	}
	return ratios
}

func (r *report) markdown() string {
	var text strings.Builder
	for _, t := range r.Tables {
		fmt.Fprintf(&text, "| %s | %s |\n|---|%s\n", t.Title, strings.Join(t.Subjects, " | "), strings.Repeat("---:|", len(t.Subjects)))
		for i, figure := range t.Rows {
			text.WriteString(t.line(figure))
			if i == 0 && !t.noRatios {
				text.WriteString(t.line(t.ratios(figure)))
			}
		}
		if len(t.Failed) > 0 {
			fmt.Fprintf(&text, "\nFailed, and without figures: %s.\n", strings.Join(t.Failed, ", "))
		}
		text.WriteString("\n")
	}
	for _, note := range r.Notes {
		text.WriteString(note + "\n\n")
	}
	return text.String()
}

func (t *table) line(r row) string {
	if len(r.Values) == 0 {
		return ""
	}
	cells := []string{r.Figure}
	for _, subject := range t.Subjects {
		cells = append(cells, cell(r.Values[subject]))
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

func cell(values []float64) string {
	if len(values) == 0 {
		return ""
	}
	least, most := Number(slices.Min(values)), Number(slices.Max(values))
	if least == most {
		return least
	}
	return fmt.Sprintf("%s (%s to %s)", Number(Median(values)), least, most)
}

// Median returns the median of at least one value.
func Median[T ~int64 | ~float64](values []T) T {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// Number formats a small number with three digits, and a large one with commas.
func Number(value float64) string {
	if value < 100 {
		return strconv.FormatFloat(value, 'g', 3, 64)
	}
	digits := strconv.FormatFloat(value, 'f', 0, 64)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Milliseconds returns a duration as a figure.
func Milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
