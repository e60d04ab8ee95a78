package laws

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// history is a sequence of steps for the test of one law.
type history struct {
	law     int
	version uint32 // at its start
	// raises is set if violations count only after a step has raised the version.
	raises bool
	// only has the kinds of operations that the generator uses. nil: it chooses them.
	only  []format.Kind
	steps []step
}

// breaks plays the history, and returns its first violation of a rule.
func (h history) breaks(rule string) (Violation, bool) {
	if h.raises && !slices.ContainsFunc(h.steps, func(s step) bool { return s.raise }) {
		return Violation{}, false
	}
	p := newPair(h.law, h.version)
	for i := range h.steps {
		p.play(&h.steps[i])
	}
	for _, v := range p.finish() {
		if v.Rule == rule {
			return v, true
		}
	}
	return Violation{}, false
}

// shrink returns a history that breaks the same rule, and of which no step can be removed or made
// simpler.
func (h history) shrink(rule string) history {
	progress := true
	try := func(steps []step) bool {
		smaller := h
		smaller.steps = steps
		_, fails := smaller.breaks(rule)
		if fails {
			h = smaller
			progress = true
		}
		return fails
	}
	for progress {
		progress = false
		for n := len(h.steps) / 2; n > 0; n = min(n-1, n*2/3+1) {
			for i := len(h.steps) - n; i >= 0; i = min(i-max(1, n/2), len(h.steps)-n) {
				try(slices.Concat(h.steps[:i], h.steps[i+n:]))
			}
		}
		for i := len(h.steps) - 1; i > 0; i-- {
			if both := h.steps[i-1]; both.jump != 0 && h.steps[i].jump != 0 {
				both.jump += h.steps[i].jump
				try(slices.Concat(h.steps[:i-1], []step{both}, h.steps[i+1:]))
			}
		}
		for i := range h.steps {
			for again := true; again; {
				again = slices.ContainsFunc(simpler(h.steps[i]), func(s step) bool {
					return try(slices.Concat(h.steps[:i], []step{s}, h.steps[i+1:]))
				})
			}
		}
	}
	return h
}

// simpler returns steps that are a little simpler than s.
func simpler(s step) (list []step) {
	add := func(change func(*step)) {
		c := s.clone()
		if change(&c); !reflect.DeepEqual(c, s) {
			list = append(list, c)
		}
	}
	add(func(c *step) { c.outage = false })
	add(func(c *step) { c.part = min(c.part, 1) })
	add(func(c *step) { c.twin = alike })
	for _, d := range []time.Duration{time.Hour, day, (s.jump / 2).Truncate(day), (s.jump - 1).Truncate(day)} {
		if d > 0 && d < s.jump {
			add(func(c *step) { c.jump = d })
		}
	}
	for i := range s.actions {
		if len(s.actions) > 1 {
			add(func(c *step) { c.actions = slices.Delete(c.actions, i, i+1) })
		}
		if t := s.actions[i].Terms; t != nil {
			for n := range t.Caps {
				add(func(c *step) { c.actions[i].Terms.Caps = slices.Delete(c.actions[i].Terms.Caps, n, n+1) })
			}
		}
		if id := string(s.actions[i].Debit); id == "team" || id == "key" {
			add(func(c *step) { c.actions[i].Debit = []byte("a") })
		}
		add(func(c *step) { c.actions[i].Caps = [format.MaxCaps]format.Cap{} })
		for n, v := range optionsOf(&s.actions[i].Operation) {
			add(func(c *step) { optionsOf(&c.actions[i].Operation)[n].SetZero() })
			if v.Kind() == reflect.Int64 && max(v.Int(), -v.Int()) <= 1000 && v.Int() != 0 {
				unit := v.Int() / max(v.Int(), -v.Int())
				for _, smaller := range []int64{unit, v.Int() / 2, v.Int() - unit} {
					add(func(c *step) { optionsOf(&c.actions[i].Operation)[n].SetInt(smaller) })
				}
			}
		}
	}
	return list
}

func optionsOf(op *format.Operation) (options []reflect.Value) {
	eachOption(op, func(_ string, v reflect.Value) { options = append(options, v) })
	return options
}

// String tells the history: each step, and the accounts that it changed in the first run.
func (h history) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "from %s, at cluster version %d\n", formatTime(start), h.version)
	p := newPair(h.law, h.version)
	shown := map[string]string{}
	for i := range h.steps {
		fmt.Fprintf(&b, "  %s", &h.steps[i])
		if results := p.play(&h.steps[i]); len(results) > 0 && !applied(results) {
			fmt.Fprintf(&b, " (refused with code %d)", results[0].Code)
		}
		for _, r := range p.first.readings {
			text := describe(&r)
			if was, ok := shown[r.ID]; ok && was != text {
				fmt.Fprintf(&b, "\n        -> %s", text)
			}
			shown[r.ID] = text
		}
		b.WriteString("\n")
	}
	return b.String()
}
