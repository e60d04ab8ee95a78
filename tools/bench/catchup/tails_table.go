package catchup

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	// window is the length of the parts of a stretch whose p99 are compared.
	window = 10 * time.Second
	// slowAbove is how many times the median of its stretch the p99 of a slow second exceeds.
	slowAbove = 10
	// keptUp is the share of the wanted rate below which ratios of latencies say nothing.
	keptUp = 0.95
)

var titles = map[string]string{SystemBallast: "Ballast", SystemRedis: "Redis"}

// figures are the numbers of a turn, by name. Latencies are in milliseconds.
type figures map[string]float64

func (t *turn) figures() figures {
	f := figures{}
	for _, s := range t.stretches {
		all := s.all()
		f[s.phase+" longest"] = milliseconds(all.longest)
		f[s.phase+" rate"] = s.rate
		if s.phase == PhaseResync {
			inTime, _ := slices.BinarySearch(s.resyncs, s.length)
			f["resyncs"] = float64(inTime)
			continue
		}
		var windows []float64
		for from := time.Duration(0); from == 0 || from+window <= s.length; from += window {
			windows = append(windows, milliseconds(s.timeline.between(from, from+window).p99))
		}
		f["median"] = milliseconds(all.p50)
		f["p99"] = milliseconds(all.p99)
		f["best"] = slices.Min(windows)
		f["worst"] = slices.Max(windows)
	}
	if t.serving > 0 {
		f["serving"] = t.serving
		f["loading"] = t.loading
	}
	return f
}

// medians returns the median of each figure over a system's turns that have it.
func (t *Tails) medians(system string) figures {
	all := map[string][]float64{}
	for _, turn := range t.turns {
		if turn.system != system {
			continue
		}
		for name, value := range turn.figures() {
			all[name] = append(all[name], value)
		}
	}
	medians := figures{}
	for name, values := range all {
		slices.Sort(values)
		medians[name] = (values[(len(values)-1)/2] + values[len(values)/2]) / 2
	}
	return medians
}

// tailsRow is a row of the table. Its goal is that Ballast's figure of is at most bar times to.
type tailsRow struct {
	label  string
	names  []string
	unit   string
	goal   string
	of, to string
	bar    float64
}

func (t *Tails) rows() []tailsRow {
	return []tailsRow{
		{
			label: "three replicas: median and p99", names: []string{"median", "p99"}, unit: " ms",
			goal: "p99 at most 10 times the median", of: "p99", to: "median", bar: 10,
		},
		{
			label: "p99 of the best and of the worst ten seconds", names: []string{"best", "worst"}, unit: " ms",
			goal: "the worst at most twice the best", of: "worst", to: "best", bar: 2,
		},
		{label: "the longest call", names: []string{"steady longest"}, unit: " ms"},
		{label: "operations a second reached", names: []string{"steady rate"}},
		{
			label: "four replicas resynchronise: the longest call", names: []string{"resync longest"}, unit: " ms",
			goal: "at most twice the longest without them", of: "resync longest", to: "steady longest", bar: 2,
		},
		{label: "operations a second reached meanwhile", names: []string{"resync rate"}},
		{label: fmt.Sprintf("resyncs finished in %.0f s", t.options.Resync.Seconds()), names: []string{"resyncs"}},
		{
			label: "a restart, and loading the snapshot alone", names: []string{"serving", "loading"}, unit: " s",
			goal: "at most twice as long", of: "serving", to: "loading", bar: 2,
		},
	}
}

// cell returns the row's figures; empty if they were not measured.
func (r tailsRow) cell(f figures) string {
	var parts []string
	for _, name := range r.names {
		value, ok := f[name]
		switch {
		case !ok:
			return ""
		case value < 10 && value != math.Trunc(value):
			parts = append(parts, fmt.Sprintf("%.1f", value))
		default:
			parts = append(parts, grouped(int(math.Round(value))))
		}
	}
	return strings.Join(parts, " and ") + r.unit
}

// verdict returns the goal, and whether the figures meet it at the wanted rate.
func (r tailsRow) verdict(f figures, rate int) string {
	if f[r.of] == 0 || f[r.to] == 0 {
		return r.goal
	}
	if reached := f["steady rate"]; reached > 0 && reached < keptUp*float64(rate) {
		return r.goal + ": missed, it falls behind"
	}
	ratio := f[r.of] / f[r.to]
	if ratio > r.bar {
		return fmt.Sprintf("%s: missed, %.1f times", r.goal, ratio)
	}
	return fmt.Sprintf("%s: met, %.1f times", r.goal, ratio)
}

// markdown writes the rows of a table. The first is its head.
func markdown(text *strings.Builder, rows [][]string) {
	for i, row := range rows {
		fmt.Fprintf(text, "| %s |\n", strings.Join(row, " | "))
		if i == 0 {
			fmt.Fprintf(text, "|%s\n", strings.Repeat("---|", len(row)))
		}
	}
}

// WriteMarkdown writes the medians of the rounds, and then what the machine did in slow seconds and
// in the others.
func (t *Tails) WriteMarkdown(w io.Writer) error {
	o := t.options
	head := []string{fmt.Sprintf("%s a second (%s), %s accounts", grouped(o.Rate), o.Load, grouped(o.Accounts))}
	var columns []figures
	for _, system := range o.Systems {
		if f := t.medians(system); len(f) > 0 {
			head = append(head, titles[system])
			columns = append(columns, f)
		}
	}
	table := [][]string{append(head, "Ballast's goal")}
	ours := t.medians(SystemBallast)
	for _, row := range t.rows() {
		var cells []string
		for _, f := range columns {
			cells = append(cells, row.cell(f))
		}
		if strings.Join(cells, "") != "" {
			table = append(table, slices.Concat([]string{row.label}, cells, []string{row.verdict(ours, o.Rate)}))
		}
	}
	var text strings.Builder
	markdown(&text, table)
	fmt.Fprintf(&text, "\nMedians of the rounds (%d). Latency counts from when a call was due.\n", o.Rounds)
	if o.Smoke {
		fmt.Fprintln(&text, "This was a smoke run: the figures mean nothing.")
	}
	for _, line := range t.skipped {
		fmt.Fprintln(&text, line)
	}
	if shares := t.shares(); len(shares) > 1 {
		fmt.Fprintln(&text)
		markdown(&text, shares)
		fmt.Fprintf(&text, "\nA second is slow if its p99 is above %d times the median of its phase. *Wait* is the share of the time in which\n"+
			"threads were ready to run that they waited for a processor. *Pressure* is the share of the time in which at least\n"+
			"one task of the machine waited for that resource.\n", slowAbove)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// shares returns a table of the slow seconds and the others, over all rounds.
func (t *Tails) shares() [][]string {
	type group struct {
		machineSecond
		seconds, snapshots int
	}
	groups := map[string]*group{}
	name := func(system, phase string, slow bool) string {
		if slow {
			return titles[system] + ", " + phase + ": slow"
		}
		return titles[system] + ", " + phase + ": others"
	}
	for _, turn := range t.turns {
		for _, s := range turn.stretches {
			limit := slowAbove * s.all().p50
			for i, sample := range s.machine {
				key := name(turn.system, s.phase, s.second(i).p99 > limit)
				if groups[key] == nil {
					groups[key] = &group{}
				}
				groups[key].add(sample)
				groups[key].seconds++
				if s.snapshots != nil && s.snapshots[i] > 0 {
					groups[key].snapshots++
				}
			}
		}
	}
	table := [][]string{append([]string{"", "seconds", "with a snapshot"}, machineColumns...)}
	for _, system := range t.options.Systems {
		for _, phase := range []string{PhaseSteady, PhaseResync} {
			for _, key := range []string{name(system, phase, true), name(system, phase, false)} {
				g := groups[key]
				if g == nil {
					continue
				}
				snapshots := "-"
				if system == SystemBallast {
					snapshots = fmt.Sprint(g.snapshots)
				}
				table = append(table, append([]string{key, fmt.Sprint(g.seconds), snapshots}, g.shares()...))
			}
		}
	}
	return table
}

// WriteSeconds writes every phase with load as a table, by the second in which calls were due.
func (t *Tails) WriteSeconds(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, turn := range t.turns {
		for _, s := range turn.stretches {
			fmt.Fprintf(table, "round %d, %s, %s\n", turn.round, turn.system, s.phase)
			fmt.Fprintf(table, "second\tp50 ms\tp99 ms\tmax ms\t%s\t\n", strings.Join(machineColumns, "\t"))
			for i, sample := range s.machine {
				calls := s.second(i)
				fmt.Fprintf(table, "%d\t%.1f\t%.1f\t%.1f\t%s\t%s\n", i, milliseconds(calls.p50), milliseconds(calls.p99),
					milliseconds(calls.longest), strings.Join(sample.shares(), "\t"), s.events(i))
			}
			fmt.Fprintln(table)
		}
	}
	return table.Flush()
}

// events returns what happened in a second.
func (s *stretch) events(second int) (text string) {
	if s.snapshots != nil && s.snapshots[second] > 0 {
		text = fmt.Sprintf("  snapshot on %d", s.snapshots[second])
	}
	before, _ := slices.BinarySearch(s.resyncs, time.Duration(second)*time.Second)
	if until, _ := slices.BinarySearch(s.resyncs, time.Duration(second+1)*time.Second); until > before {
		text += fmt.Sprintf("  %d resynchronised", until-before)
	}
	return text
}
