package history

import (
	"fmt"
	"math"
	"strings"

	"github.com/anishathalye/porcupine"
)

// This file has porcupine search for one order of a cell's effects, reads and refusals that agrees
// with the times of their calls. Its state is the number of the newest step.

// event is an effect, a read or a refusal.
type event struct {
	start, end int64
	client     int
	describe   func() string
	// expected says what a read would have shown after a step. It is nil for other events.
	expected func(step int) string
	// step is that of an effect. It is 0 for a read or a refusal.
	step int
	// explainedBy reports whether the state after a step explains a read or a refusal.
	explainedBy func(step int) bool
}

// remembering returns a function that calls explainedBy once for each step.
func remembering(explainedBy func(step int) bool) func(step int) bool {
	known := map[int]bool{}
	return func(step int) bool {
		if _, asked := known[step]; !asked {
			known[step] = explainedBy(step)
		}
		return known[step]
	}
}

// events returns the effects of a cell, its refusals and its reads.
func (c *cell) events(attempts []*attempt, reads []*Call) (events []*event) {
	for i, s := range c.steps {
		if a := s.attempt; a != nil {
			describe := func() string { return fmt.Sprintf("%s took effect: %v", a, a.operations) }
			events = append(events, &event{start: a.start, end: min(a.end, math.MaxInt64-1), describe: describe, step: i})
		}
	}
	for _, a := range attempts {
		for _, call := range append(a.reasons(), a.interim...) {
			explainedBy := func(i int) bool { return refusalOf(call).byTime() || c.refuses(i, a.operations, refusalOf(call)) }
			if call.Idle() {
				explainedBy = func(i int) bool { return c.explainsIdle(i, call) }
			}
			events = append(events, &event{
				start: a.start, end: call.End, client: call.Client,
				describe:    func() string { return fmt.Sprintf("%v: %s", a.operations, call) },
				explainedBy: remembering(explainedBy),
			})
		}
	}
	for _, call := range reads {
		events = append(events, &event{
			start: call.Start, end: call.End, client: call.Client, describe: call.String,
			expected:    func(i int) string { return c.expectedBy(i, call) },
			explainedBy: remembering(func(i int) bool { return c.shows(i, call.Door, call.Read) }),
		})
	}
	return events
}

// unexplained returns the reads and refusals that fit no state of their time, each by itself. That
// says more than a search that fails.
func (c *cell) unexplained(events []*event) (violations []Violation) {
	for _, e := range events {
		if e.step != 0 {
			continue
		}
		first, last := c.span(e.start, e.end)
		i := first
		for i <= last && !e.explainedBy(i) {
			i++
		}
		if i <= last {
			continue
		}
		message := fmt.Sprintf("no state of %s from %s to %s explains %s", c.name, c.describe(first), c.describe(last), e.describe())
		if e.expected != nil {
			message += "; the first one is " + e.expected(first)
		}
		violations = append(violations, Violation{NotLinearizable, message})
	}
	return violations
}

// expectedBy describes the accounts of a read after step i.
func (c *cell) expectedBy(i int, read *Call) string {
	books := c.steps[i].books.AsRead(read.Read.LogTime)[0]
	var text strings.Builder
	text.WriteString(fmt.Sprintf("from log time %d to %d:", c.steps[i].books.Now(), c.lastsUntil(i)))
	for _, a := range read.Read.Accounts {
		text.WriteString(fmt.Sprintf(" {%v}", seenAt(read.Door, books.Read(a.GetId()))))
	}
	return text.String()
}

func (c *cell) describe(step int) string {
	if entries := c.steps[step].entries; len(entries) > 0 {
		return fmt.Sprintf("entry %d", entries[len(entries)-1].GetSequence())
	}
	return "its beginning"
}

// search returns the events as porcupine takes them. An event may pass over automatic steps, but
// not over the effect of another attempt.
func (c *cell) search(events []*event) (porcupine.Model, []porcupine.Operation) {
	operations := make([]porcupine.Operation, len(events))
	for i, e := range events {
		operations[i] = porcupine.Operation{ClientId: e.client, Input: e, Call: e.start, Return: e.end}
	}
	return porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, input, _ any) (bool, any) {
			e := input.(*event)
			for i := state.(int); ; i++ {
				switch {
				case e.step == 0 && e.explainedBy(i):
					return true, i
				case e.step == i+1:
					return true, e.step
				case i+1 == len(c.steps) || c.steps[i+1].attempt != nil:
					return false, state
				}
			}
		},
		DescribeOperation: func(input, _ any) string { return input.(*event).describe() },
		DescribeState:     func(state any) string { return "after " + c.describe(state.(int)) },
	}, operations
}
