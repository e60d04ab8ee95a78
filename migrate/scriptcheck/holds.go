package scriptcheck

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// In Redis a hold is a marker: a cell that contains the amount held. A script that ends the hold
// deletes the marker, and changes totals. There are two common ways to keep these. Either the
// balance fell when the hold was made, and now gets back what was not captured. Or the balance
// stayed, and now loses what was captured.

// checkEndOfHold compares a capture or a void.
func (c *checker) checkEndOfHold(ctx context.Context) {
	marker := c.placeOf(scripts.Place{Key: c.script.Hold})
	for _, p := range c.settable() {
		if !marker.present && p.present && slices.Equal(p.Inputs(), c.script.Hold.Inputs()) {
			marker = p // a field of a hash, or a key with a prefix
		}
	}
	for _, held := range []float64{100, 7, 250_000} {
		for _, captured := range []float64{held - 3, 1, held, held + 1} {
			c.compareEndOfHold(ctx, marker, held, c.withAmount(c.probe, captured))
		}
	}
	c.compareEndOfHold(ctx, marker, 0, c.withAmount(c.probe, 30))
}

// compareEndOfHold compares one call. held is 0 if the hold does not exist.
func (c *checker) compareEndOfHold(ctx context.Context, marker *place, held float64, call scripts.Call) {
	c.reset(c.baselineOf(call))
	if c.remove(marker.cell(call)); held > 0 {
		c.set(marker.cell(call), numberText(held))
	}
	given := c.describeState(call)
	o := c.call(ctx, call)
	c.report.Calls++

	captured := 0.0
	amounts := scripts.Amounts{Amount: c.units(numberIn(c.script.Amount.Of(call))), Decimals: c.script.Decimals, Scale: checkScale}
	if c.script.Do == scripts.Capture {
		captured = held
		if c.script.Amount != nil {
			captured = numberIn(c.script.Amount.Of(call))
		}
	}
	changes := c.changesOfTotals(call, o, marker)
	situation, answer, does, agrees := unknown, c.script.Unknown, "moves nothing", len(changes) == 0
	switch {
	case held > 0 && captured > held && len(changes) > 0:
		c.note("The script captures more than is held. Ballast refuses that, and answers insufficient.")
		return
	case held > 0 && captured > held:
		situation, answer, amounts.Balance = insufficient, c.script.Insufficient, c.units(held)
	case held > 0:
		situation, answer = applied, c.script.Applied
		does = "captures " + numberText(captured) + ", releases " + numberText(held-captured)
		agrees = c.endsHold(changes, held, captured) && o.changed(marker.cell(call))
		amounts.Balance = c.units(c.balanceAfter(call, o, held-captured))
	}
	amounts.Before = amounts.Balance
	value := answer.Of(call, amounts)
	difference := Difference{
		In: situation, Call: c.describeCall(call), Given: given,
		Script: c.describeOutcome(call, o), Ballast: does + ", and answers " + printable(value.String()),
	}
	if !agrees {
		difference.In = Balances
	}
	if !agrees || answer.Declared() && !sameAnswer(o, value) {
		c.differ(difference)
	}
}

// changesOfTotals returns by how much a call changed each total that it changed, except the marker.
func (c *checker) changesOfTotals(call scripts.Call, o outcome, marker *place) (changes []float64) {
	for _, p := range c.places {
		if change := o.change(p.cell(call)); p.total && p != marker && change != 0 {
			changes = append(changes, change)
		}
	}
	return changes
}

// endsHold reports whether each change of a total is one that the end of this hold explains, and
// whether the captured amount shows in one of them.
func (c *checker) endsHold(changes []float64, held, captured float64) bool {
	released := held - captured
	explained := []float64{released, -held, -captured}
	if c.script.Amount != nil { // without one, a rise by all that was held is a release
		explained = append(explained, captured) // a total of what was spent
	}
	for _, change := range changes {
		if !slices.Contains(explained, change) {
			return false
		}
	}
	showsAmount := func(change float64) bool { return change != -held }
	return captured == 0 || released == 0 || slices.ContainsFunc(changes, showsAmount)
}

// balanceAfter returns the balance after the end of a hold. A declaration need not name its key.
func (c *checker) balanceAfter(call scripts.Call, o outcome, released float64) float64 {
	for _, p := range c.places {
		if p == c.account || c.account == nil && p.total && o.change(p.cell(call)) == released {
			return numberIn(c.get(p.cell(call)))
		}
	}
	return 0
}

// draftEndOfHold drafts a capture or a void, if the baseline deletes a marker and gives money back.
func (d *drafter) draftEndOfHold(ctx context.Context, totals []*place) bool {
	markers := d.placesWhere(func(p *place) bool { return p.present && p.written && d.baseline.after[p.cell(d.probe)] == "" })
	if len(markers) != 1 || len(markers[0].Inputs()) == 0 {
		return false
	}
	marker := markers[0]
	for _, p := range totals {
		released := d.baseline.change(p.cell(d.probe))
		captured, isInput := d.symbols[numberText(marker.seed-released)]
		switch {
		case released == marker.seed:
			d.script.Do = scripts.Void
		case isInput:
			d.script.Do, d.script.Amount = scripts.Capture, scripts.Expression{captured}
		default:
			continue
		}
		d.account, d.script.Account, d.script.Decimals, d.script.Hold = p, p.Place, p.float, idOf(marker)
		d.script.Applied = d.answerOf(d.probe, d.baseline)
		state := d.baselineOf(d.probe)
		if d.script.Do == scripts.Capture {
			state[marker.cell(d.probe)] = numberText(smallBalance)
			d.script.Insufficient = d.refusalOf(d.probe, d.observe(ctx, state, d.probe))
		}
		delete(state, marker.cell(d.probe))
		d.script.Unknown = d.refusalOf(d.probe, d.observe(ctx, state, d.probe))
		return true
	}
	return false
}
