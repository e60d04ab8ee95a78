package scriptcheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

func describePlace(p *place) string {
	switch p.kind {
	case hashCell:
		return printable("field " + p.Field.String() + " of " + p.Key.String())
	case setCell:
		return printable("element " + p.Field.String() + " of " + p.Key.String())
	default:
		return printable(p.Key.String())
	}
}

// describeCall shows the amount and the inputs that differ from the probes.
func (c *checker) describeCall(call scripts.Call) string {
	var shown []string
	for _, input := range c.inputs() {
		text, _ := input.Of(call)
		if !slices.Contains(c.probes, text) || slices.Contains(c.script.Amount, input) {
			shown = append(shown, input.String()+" = "+printable(cmp.Or(text, "''")))
		}
	}
	return cmp.Or(strings.Join(shown, ", "), "any")
}

// describeState shows the cells that exist now.
func (c *checker) describeState(call scripts.Call) string {
	var shown []string
	places := c.places
	for _, p := range []*place{c.account, c.payee} {
		if p != nil && !slices.Contains(places, p) {
			places = append(slices.Clip(places), p)
		}
	}
	for _, p := range places {
		if value := c.get(p.cell(call)); value != "" {
			shown = append(shown, describePlace(p)+" holds "+printable(value))
		}
	}
	return cmp.Or(strings.Join(shown, ", "), "no keys")
}

func describeChange(p *place, change float64) string {
	if change < 0 {
		return "takes " + numberText(-change) + " from " + describePlace(p)
	}
	return "adds " + numberText(change) + " to " + describePlace(p)
}

// describeChanges shows what a call did to the totals, and to these places.
func (s *survey) describeChanges(call scripts.Call, o outcome, also ...*place) string {
	var shown []string
	for _, p := range s.places {
		if change := o.change(p.cell(call)); change != 0 && (p.total || slices.Contains(also, p)) {
			shown = append(shown, describeChange(p, change))
		}
	}
	return cmp.Or(strings.Join(shown, ", "), "moves nothing")
}

func (c *checker) describeOutcome(call scripts.Call, o outcome) string {
	if o.crashed {
		return c.describeChanges(call, o, c.account, c.payee) + ", and fails: " + printable(o.answer.Text)
	}
	return c.describeChanges(call, o, c.account, c.payee) + ", and answers " + printable(o.answer.String())
}

func (c *checker) describePrediction(p prediction, answer scripts.Value) string {
	moves := "moves nothing"
	if p.change != 0 {
		moves = describeChange(c.account, p.change)
	}
	if p.change != 0 && c.payee != nil {
		moves += ", " + describeChange(c.payee, -p.change)
	}
	if !p.answer.Declared() {
		return moves
	}
	return moves + ", and answers " + printable(answer.String())
}
