package scriptcheck

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// Report is the result of a check.
type Report struct {
	// Calls is how many calls were compared.
	Calls int `json:"calls"`
	// Differences has the first difference of each kind, in the order in which they were found.
	Differences []Difference `json:"differences"`
	// Notes say where Ballast differs from the script by design, and what the check could not see.
	Notes []string `json:"notes"`
	// Warnings say where the declaration can lose money although it agrees with the script.
	Warnings []string `json:"warnings,omitempty"`

	// otherBalance means that some call moved the amount in a key that the declaration lacks.
	otherBalance bool
}

// Difference is a call that the declaration does not describe.
type Difference struct {
	// In is Balances, or the name of the answer that differs, such as "insufficient".
	In string `json:"in"`
	// Call has the keys and arguments, and Given the values that existed before.
	Call  string `json:"call"`
	Given string `json:"given"`
	// Script and Ballast say what each did.
	Script  string `json:"script"`
	Ballast string `json:"ballast"`
	// Advice may say what to change.
	Advice string `json:"advice,omitempty"`
}

// Balances is the value of Difference.In if script and declaration move different money.
const Balances = "balances"

// Lines returns the difference for people.
func (d Difference) Lines() []string {
	lines := []string{"call:    " + d.Call, "given:   " + d.Given, "script:  " + d.Script, "Ballast: " + d.Ballast}
	if d.Advice != "" {
		lines = append(lines, d.Advice)
	}
	return lines
}

// Check runs a script and its declaration side by side. It fails if the script cannot be run.
func Check(ctx context.Context, source string, declared scripts.Script) (Report, error) {
	s, err := newSurvey(ctx, source, append(declared.Required(), declared.ID)...)
	if err != nil {
		return Report{}, err
	}
	defer s.close()
	report := s.check(ctx, declared)
	if s.err == nil && s.unsupported != "" {
		return report, fmt.Errorf("the script calls %s, which the script checker does not support", printable(s.unsupported))
	}
	return report, s.err
}

// checker compares a surveyed script with a declaration.
type checker struct {
	*survey
	script scripts.Script
	// account and payee are the declared places; nil if the declaration has none.
	account, payee *place
	// overdraws means that the script was seen to take a balance below 0.
	overdraws bool
	report    Report
}

func (s *survey) check(ctx context.Context, declared scripts.Script) Report {
	c := &checker{survey: s, script: declared, report: Report{Differences: []Difference{}, Notes: []string{}}}
	if declared.Account.Key != nil {
		c.account = s.placeOf(declared.Account)
	}
	if declared.Do == scripts.Transfer {
		c.payee = s.placeOf(declared.To)
	}
	if declared.Do.EndsHold() {
		c.checkEndOfHold(ctx)
	} else {
		c.checkChanges(ctx)
	}
	c.checkOtherPlaces()
	for _, line := range s.program.unreached() {
		c.note("No call reached this in line %d: %s", line.number, printable(strings.TrimSpace(line.text)))
	}
	return c.report
}

func (c *checker) note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(c.report.Notes, note) {
		c.report.Notes = append(c.report.Notes, note)
	}
}

// differ adds a difference, unless there is one of its kind.
func (c *checker) differ(d Difference) {
	if !slices.ContainsFunc(c.report.Differences, func(earlier Difference) bool { return earlier.In == d.In }) {
		c.report.Differences = append(c.report.Differences, d)
	}
}

// The situations in which a call can be. Each is the name of its answer in a declaration.
const (
	applied      = "applied"
	repeated     = "repeated"
	insufficient = "insufficient"
	unknown      = "unknown"
	unknownTo    = "unknown_to"
	zero         = "zero"
	negative     = "negative"
)

// prediction is what a member does with a call.
type prediction struct {
	situation string
	// answer is undeclared if the member answers with an error of its own.
	answer  scripts.Answer
	amounts scripts.Amounts
	// change is added to the account. A transfer subtracts it from the payee.
	change float64
	id     string
}

// checkScale is the number of decimal places of the ledger that a check assumes.
const checkScale = 2

// units converts an amount as the script counts it to minor units.
func (c *checker) units(n float64) int64 {
	if c.script.Decimals {
		n *= math.Pow10(checkScale)
	}
	return int64(n)
}

// predict returns what a member would do with a call, given the present cells. earlier is the call
// before it, if the trial has one.
func (c *checker) predict(call scripts.Call, earlier *prediction) prediction {
	s := c.script
	stored, storedTo := c.get(c.account.cell(call)), "0"
	if c.payee != nil {
		storedTo = c.get(c.payee.cell(call))
	}
	amount := numberIn(s.Amount.Of(call))
	change := amount * float64(s.Change(1))
	available := numberIn(stored) - c.heldBeside(call)
	balance, to := c.units(available), c.units(numberIn(storedTo))
	p := prediction{id: s.ID.Of(call), amounts: scripts.Amounts{Amount: c.units(amount)}}
	unchanged := scripts.Amounts{Amount: c.units(amount), Balance: balance, Before: balance, ToBalance: to, ToBefore: to}
	switch {
	case amount < 0 && !s.Signed:
		p.situation, p.answer = negative, s.Negative
	case stored == "":
		p.situation, p.answer = unknown, s.Unknown
	case storedTo == "":
		p.situation, p.answer = unknownTo, s.UnknownTo.Or(s.Unknown)
	case amount == 0 && s.Do == scripts.Hold:
		p.situation, p.answer, p.amounts = zero, s.Zero, unchanged
	case amount == 0:
		p.situation, p.answer, p.amounts = zero, s.Zero.Or(s.Applied), unchanged
	case earlier != nil && earlier.situation == applied && p.id != "" && p.id == earlier.id:
		p.situation, p.answer, p.amounts = repeated, s.Repeated.Or(s.Applied), earlier.amounts
	case available+change < 0:
		p.situation, p.answer, p.amounts = insufficient, s.Insufficient, unchanged
	default:
		p.situation, p.answer, p.change = applied, s.Applied, change
		p.amounts = s.Amounts(c.units(amount), balance+c.units(change), to-c.units(change))
	}
	p.amounts.Decimals, p.amounts.Scale = s.Decimals, checkScale
	return p
}

// compare runs one call of a trial, and reports how it differs from the prediction.
func (c *checker) compare(ctx context.Context, t trial, earlier *prediction) prediction {
	want := c.predict(t.call, earlier)
	given := c.describeState(t.call)
	c.seconds = surveyTime + t.later
	if !t.varied {
		c.seconds += int64(c.report.Calls) // an answer that contains the time must not look constant
	}
	o := c.call(ctx, t.call)
	c.seconds = surveyTime
	if o.crashed && t.varied {
		return want // the varied value makes no sense to the script
	}
	refused, expired := !t.isCompared && c.moved(t.call, o, 0), o.after[c.account.cell(t.call)] == ""
	if t.notPositive && (refused || expired) {
		return want
	}
	c.report.Calls++
	difference := Difference{Call: c.describeCall(t.call), Given: given, Advice: t.advice}
	if earlier != nil {
		difference.Given += ", after " + t.after
	}
	answer := want.answer.Of(t.call, want.amounts)
	difference.Script, difference.Ballast = c.describeOutcome(t.call, o), c.describePrediction(want, answer)
	stray := c.strayCell(t.call, o)
	if stray != "" && (t.varied || !c.moved(t.call, o, want.change)) {
		c.report.otherBalance = true
		difference.Script = "changes " + stray + ", " + difference.Script
	}
	switch byDesign := c.byDesign(t, want, o); {
	case stray != "" && t.varied:
		difference.In = Balances
		c.differ(difference)
	case byDesign != "":
		c.note("%s", byDesign)
	case !c.moved(t.call, o, want.change):
		difference.In = Balances
		c.differ(difference)
	case !sameAnswer(o, answer) && want.answer.Declared():
		difference.In = want.situation
		c.differ(difference)
	}
	return want
}

// strayCell describes a cell that a call changed by its amount, although the survey never saw it
// written; empty if there is none. The survey may have taken a counter for the balance.
func (c *checker) strayCell(call scripts.Call, o outcome) string {
	amount := math.Abs(numberIn(c.script.Amount.Of(call)))
	for _, used := range o.cells {
		if !o.usage[used].read || amount == 0 || math.Abs(o.change(used)) != amount {
			continue
		}
		known := slices.ContainsFunc(c.places, func(p *place) bool { return p.written && p.cell(call) == used })
		declared := used == c.account.cell(call) || slices.ContainsFunc(c.script.Ignore, func(p scripts.Place) bool {
			return p.Key.Of(call) == used.key && p.Field.Of(call) == used.field
		})
		if !known && !declared {
			return describePlace(c.placeAt(used))
		}
	}
	return ""
}

func sameAnswer(o outcome, answer scripts.Value) bool {
	return sameValue(o.answer, answer) || o.crashed && answer.Type == scripts.Error
}

// moved reports whether the script added exactly so much to the account, and took it from the
// payee.
func (c *checker) moved(call scripts.Call, o outcome, change float64) bool {
	changedBy := func(p *place, change float64) bool {
		cell := p.cell(call)
		return o.change(cell) == change && (change != 0 || !o.changed(cell))
	}
	if c.script.Do == scripts.Hold && change != 0 && changedBy(c.account, 0) {
		// Some scripts leave the balance as it is, and keep a total of what is held beside it.
		return slices.ContainsFunc(c.places, func(p *place) bool { return c.countsHolds(p) && changedBy(p, -change) })
	}
	return changedBy(c.account, change) && (c.payee == nil || changedBy(c.payee, -change))
}

// countsHolds reports whether a place may be the total of what is held.
func (c *checker) countsHolds(p *place) bool {
	return c.script.Do == scripts.Hold && p != c.account && (p.total || p.incremented)
}

// heldBeside returns the held amount, for scripts that keep holds in a separate key and do not
// lower the balance.
func (c *checker) heldBeside(call scripts.Call) (held float64) {
	for _, p := range c.places {
		if c.countsHolds(p) && !c.account.written && !c.ignores(p) {
			held += numberIn(c.get(p.cell(call)))
		}
	}
	return held
}

// byDesign returns a note if the script did something that no declaration can make a member do.
func (c *checker) byDesign(t trial, want prediction, o outcome) string {
	call := t.call
	unchanged := c.moved(call, o, 0)
	movedInFull := c.moved(call, o, numberIn(c.script.Amount.Of(call))*float64(c.script.Change(1)))
	missing := want.situation == unknown || want.situation == unknownTo
	switch {
	case missing && !unchanged:
		return "If a balance is missing, the script goes on. Ballast opens no account for a script, and answers " + want.situation +
			". So open a new customer's account first."
	case missing && o.crashed && want.answer.Type != scripts.Error:
		return "The script fails with a Lua error if a balance is missing. Ballast answers " + want.situation + "."
	case want.situation == insufficient && movedInFull && (!t.varied || c.overdraws): // not only because of what was varied
		c.overdraws = true
		return "The script takes a balance below 0. Ballast stops at the account's floor, and answers insufficient."
	case want.situation == negative && !want.answer.Declared() && !unchanged && c.payee == nil && c.script.Do != scripts.Hold:
		return "A negative amount makes the script move money the other way. Ballast refuses it, unless you set signed = true."
	case want.situation == negative && !want.answer.Declared() && !unchanged:
		return "A negative amount makes the script move money the other way. Ballast refuses it."
	case want.situation == repeated && movedInFull && !slices.ContainsFunc(c.places, (*place).isMarker):
		return "The script moves money again if a call is repeated. Ballast moves it once for each " + printable(c.script.ID.String()) +
			", so no two changes may share that id."
	}
	return ""
}

func (c *checker) ignores(p *place) bool {
	named := p.cell(c.probe)
	return slices.ContainsFunc(c.script.Ignore, func(ignored scripts.Place) bool {
		return ignored.Key.Of(c.probe) == named.key && ignored.Field.Of(c.probe) == named.field
	})
}

// checkOtherPlaces looks at what the script writes beside the declared balances. If it adds to one
// of these places, that may be the payee of a transfer. So the declaration has to say that it is
// not.
func (c *checker) checkOtherPlaces() {
	var written []string
	keepsHolds := c.script.Do == scripts.Hold || c.script.Do.EndsHold() // their totals are what is held and spent
	for _, p := range c.places {
		mayBeAccount := c.account == nil && p.total
		if !p.written || p == c.account || p == c.payee || mayBeAccount {
			continue
		}
		written = append(written, describePlace(p))
		onlySometimes := p.read && p.kind != setCell && p.kind != otherCell && !c.baseline.usage[p.cell(c.probe)].written
		if mayBeBalance := p.total || p.incremented || onlySometimes; !mayBeBalance || c.ignores(p) || keepsHolds {
			continue
		}
		c.reset(c.baselineOf(c.probe))
		difference := Difference{
			In: Balances, Call: c.describeCall(c.probe), Given: c.describeState(c.probe),
			Script: c.describeOutcome(c.probe, c.baseline), Ballast: "does not change " + describePlace(p),
			Advice: "If it is a balance that receives the money, declare a transfer. If it is not a balance, " +
				"add: ignore = [" + quote(p.String()) + "]",
		}
		if !p.total {
			difference.Given, difference.Script = "some of its keys", "changes "+describePlace(p)
		}
		c.differ(difference)
	}
	if len(written) > 0 {
		c.note("The script also writes %s. Ballast does not.", strings.Join(written, ", "))
	}
	if c.account != nil && c.account.float && !c.script.Decimals {
		c.note(`The script counts in decimals. Set decimals = true, unless the rule of its key says "as decimals".`)
	}
}
