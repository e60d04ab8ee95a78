package callers

import (
	"fmt"
	"math"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// tables are a summary for each Ballast, and the figures of every round.
type tables struct {
	systems   []*system
	summaries []adder
	rounds    adder
}

type adder = func(row, column string, value float64)

// The columns of a summary, for a number of callers.
const rateColumn, rateRatioColumn, cpuRatioColumn = "a second, %d", "rate ratio, %d", "CPU ratio, %d"

// The columns of the rounds, for a system.
const roundRateColumn, roundCPUColumn = "%s, a second", "%s, caller's µs"

func newTables(r *driver.Run, systems []*system, callers []int) tables {
	t := tables{systems: systems}
	var names []string
	for i, s := range systems {
		names = append(names, s.name)
		if i < len(systems)-1 {
			t.summaries = append(t.summaries, r.Table(s.name, columns(callers, rateColumn, rateRatioColumn, cpuRatioColumn)...))
		}
	}
	t.rounds = r.Table("all figures", columns(names, roundRateColumn, roundCPUColumn)...)
	r.Note("The number in a heading counts the callers in one process. A ratio is Ballast's figure over all rounds, divided by PostgreSQL's.")
	return t
}

func columns[T any](values []T, formats ...string) (names []string) {
	for _, format := range formats {
		for _, value := range values {
			names = append(names, fmt.Sprintf(format, value))
		}
	}
	return names
}

// add records the turns of each system.
func (t tables) add(row string, callers int, turns [][]turn) {
	for i, s := range t.systems {
		for _, each := range turns[i] {
			t.rounds(row+", "+describe(callers), fmt.Sprintf(roundRateColumn, s.name), each.rate())
			t.rounds(row+", "+describe(callers), fmt.Sprintf(roundCPUColumn, s.name), each.microseconds())
		}
	}
	theirs := total(turns[len(turns)-1])
	for i, add := range t.summaries {
		ours := total(turns[i])
		add(row, fmt.Sprintf(rateColumn, callers), twoDigits(ours.rate()))
		add(row, fmt.Sprintf(rateRatioColumn, callers), twoDigits(ours.rate()/theirs.rate()))
		add(row, fmt.Sprintf(cpuRatioColumn, callers), twoDigits(ours.microseconds()/theirs.microseconds()))
	}
}

func describe(callers int) string {
	if callers == 1 {
		return "one caller"
	}
	return fmt.Sprint(callers, " callers")
}

func total(turns []turn) (sum turn) {
	for _, t := range turns {
		sum.count += t.count
		sum.took += t.took
		sum.cpu += t.cpu
	}
	return sum
}

func (t turn) rate() float64 { return float64(t.count) / t.took.Seconds() }

// microseconds returns the caller's CPU time for one work.
func (t turn) microseconds() float64 { return t.cpu.Seconds() * 1e6 / float64(t.count) }

// twoDigits rounds a figure of a summary, because a third digit would be noise.
func twoDigits(value float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(value))-1)
	return math.Round(value/unit) * unit
}
