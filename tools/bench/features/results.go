package features

import (
	"fmt"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// cost is the CPU time for one unit of work, in µs, and the units that were done in a second.
type cost struct{ caller, member, rate float64 }

func (c cost) total() float64 { return c.caller + c.member }

type cell struct {
	program, row string
	large        bool
}

// results has a cost for each round.
type results map[cell][]cost

// report makes a table for each build, and a table that compares the other builds with the first.
func (all results) report(r *driver.Run, accounts int) {
	title := fmt.Sprintf(": µs of CPU for each unit, with %s accounts and at ten times that size", driver.Number(float64(accounts)))
	for _, p := range r.Programs {
		add := r.Table(p.Name+title, "caller", "member", "large: caller", "large: member", "growth", "large: units a second")
		all.eachPair(cell{program: p.Name}, cell{program: p.Name, large: true}, func(row string, usual, large cost) {
			add(row, "caller", usual.caller)
			add(row, "member", usual.member)
			add(row, "large: caller", large.caller)
			add(row, "large: member", large.member)
			add(row, "growth", large.total()/usual.total())
			add(row, "large: units a second", large.rate)
		})
	}
	first := r.Programs[0].Name
	for _, p := range r.Programs[1:] {
		add := r.Table(fmt.Sprintf("CPU of %s, divided by that of %s", first, p.Name), "usual", "large")
		for column, large := range map[string]bool{"usual": false, "large": true} {
			all.eachPair(cell{program: first, large: large}, cell{program: p.Name, large: large}, func(row string, a, b cost) {
				add(row, column, a.total()/b.total())
			})
		}
	}
}

// eachPair calls do for each row and round in which both cells have a cost.
func (all results) eachPair(a, b cell, do func(row string, a, b cost)) {
	for _, r := range allRows() {
		a.row, b.row = r.name(), r.name()
		for round := range min(len(all[a]), len(all[b])) {
			do(fmt.Sprintf("%s (%s)", r.name(), r.unit), all[a][round], all[b][round])
		}
	}
}
