package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Verdict is the result of checking a run.
type Verdict struct {
	Violations []Violation
	// Undecided counts the cells for which porcupine ran out of time.
	Undecided int
	// Attempts and Reads count what was checked.
	Attempts, Reads int
	// FromHistory counts the answers at each door that certainly came from history: they tell a
	// later balance than the first answer did.
	FromHistory map[Door]int
	// Info is porcupine's picture of the first cell that is not linearizable, for
	// porcupine.Visualize.
	Info  *porcupine.LinearizationInfo
	Model *porcupine.Model
}

// Check compares the answers that callers received with what could have happened. calls has all
// calls about the cells, from the opening of their accounts on. limit bounds the search in each
// cell.
func Check(calls []*Call, truth *Truth, limit time.Duration) *Verdict {
	attempts, violations := merge(calls)
	v := &Verdict{Violations: violations, Attempts: len(attempts), FromHistory: map[Door]int{}}
	v.add(truth.settle(attempts))
	v.add(truth.books())
	v.add(readsGoForward(calls))
	v.add(logTimeIsSane(calls))
	for _, a := range attempts {
		v.add(a.checkAnswers())
	}
	for _, c := range calls {
		if c.Outcome == Garbled {
			v.add([]Violation{{Unexpected, fmt.Sprintf("%v: %s", c.Operations, c)}})
		}
	}
	cells := cellsOf(attempts, truth)
	for _, name := range slices.Sorted(maps.Keys(cells)) {
		own := slices.DeleteFunc(slices.Clone(attempts), func(a *attempt) bool { return a.cell != name })
		reads := slices.DeleteFunc(slices.Clone(calls), func(c *Call) bool { return c.Read == nil || c.Cell != name })
		v.Reads += len(reads)
		v.checkCell(cells[name], own, append(reads, truth.finalRead(name)), truth, limit)
	}
	return v
}

func (v *Verdict) checkCell(c *cell, attempts []*attempt, reads []*Call, truth *Truth, limit time.Duration) {
	if err := c.replay(); err != nil {
		v.add([]Violation{{NotLinearizable, fmt.Sprintf("%s: %v", c.name, err)}})
		return
	}
	stepOf := map[*attempt]int{}
	for i, s := range c.steps {
		if s.attempt != nil {
			stepOf[s.attempt] = i
			v.add(c.checkAcknowledgements(i, truth))
		}
	}
	for door, n := range c.fromHistory {
		v.FromHistory[door] += n
	}
	for _, a := range attempts {
		v.add(c.checkWatches(a, stepOf[a]))
	}
	v.add(c.checkTopUps(attempts))
	events := c.events(attempts, reads)
	if violations := c.unexplained(events); violations != nil {
		v.add(violations)
		return
	}
	model, operations := c.search(events)
	switch porcupine.CheckOperationsTimeout(model, operations, limit) {
	case porcupine.Illegal:
		v.add([]Violation{{NotLinearizable, fmt.Sprintf("%s: no order explains %d attempts and %d reads", c.name, len(attempts), len(reads))}})
		if v.Info == nil { // searched again, for the picture
			_, info := porcupine.CheckOperationsVerbose(model, operations, limit)
			v.Info, v.Model = &info, &model
		}
	case porcupine.Unknown:
		v.Undecided++
	case porcupine.Ok:
	}
}

// Kinds counts the violations of each kind.
func (v *Verdict) Kinds() map[Kind]int {
	kinds := map[Kind]int{}
	for _, violation := range v.Violations {
		kinds[violation.Kind]++
	}
	return kinds
}

func (v *Verdict) add(violations []Violation) { v.Violations = append(v.Violations, violations...) }

// mostAhead is how far log time may be ahead of the true time: the tolerance among members' clocks,
// plus a margin.
const mostAhead = 10 * time.Second

// logTimeIsSane checks that log time does not follow a member's wrong clock.
func logTimeIsSane(calls []*Call) []Violation {
	for _, c := range calls {
		if c.Read != nil && c.Read.Ahead > mostAhead {
			return []Violation{{ClockLeapt, fmt.Sprintf("at %v log time is %v ahead of true time", time.Duration(c.End), c.Read.Ahead)}}
		}
	}
	return nil
}

// readsGoForward checks that a linearizable read never sees an older index than a read that ended
// before it began.
func readsGoForward(calls []*Call) (violations []Violation) {
	var reads []*Call
	for _, c := range calls {
		if c.Read != nil && c.Door != Redis {
			reads = append(reads, c)
		}
	}
	byEnd := slices.Clone(reads)
	slices.SortFunc(byEnd, func(a, b *Call) int { return cmp.Compare(a.End, b.End) })
	slices.SortFunc(reads, func(a, b *Call) int { return cmp.Compare(a.Start, b.Start) })
	var newest *Call
	for _, r := range reads {
		for len(byEnd) > 0 && byEnd[0].End < r.Start {
			if newest == nil || byEnd[0].Read.Index > newest.Read.Index {
				newest = byEnd[0]
			}
			byEnd = byEnd[1:]
		}
		if newest != nil && r.Read.Index < newest.Read.Index {
			violations = append(violations, Violation{WentBack, fmt.Sprintf(
				"a read from %v to %v showed index %d; one that had ended at %v showed %d", time.Duration(r.Start),
				time.Duration(r.End), r.Read.Index, time.Duration(newest.End), newest.Read.Index)})
		}
	}
	return violations
}
