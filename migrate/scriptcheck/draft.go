package scriptcheck

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// smallBalance is less than any probe.
const smallBalance = 47

// drafter builds a declaration from what a script does.
type drafter struct {
	*survey
	// script has what was observed. An expression or an answer that it lacks was not observed.
	script         scripts.Script
	account, payee *place
	// doubts say why the action is left open. If there are none, it is script.Do.
	doubts []string
	// open has optional answers that were not observed, or that did not hold in the check.
	open  map[string]bool
	notes []string
}

// Draft returns a declaration of the script with this hash, as a table of a TOML file. Whatever the
// script did not show is a question mark, which scripts.Parse refuses. Draft fails only if ctx
// ends.
func Draft(ctx context.Context, hash, source string) (string, error) {
	d := &drafter{open: map[string]bool{}}
	var err error
	switch {
	case source == "":
		d.doubt("Only its hash was sent. Give its file to this command.")
	case scripts.Hash(source) != hash:
		d.doubt("The members do not have its exact text. Give its file to this command.")
	default:
		d.script.Source = source
		if d.survey, err = newSurvey(ctx, source); err == nil {
			defer d.close()
			d.draft(ctx)
			err = d.err
		}
	}
	if err != nil {
		*d = drafter{script: scripts.Script{Source: source}}
		d.doubt("The script cannot be tried: %s.", printable(err.Error()))
	}
	return d.format(hash), ctx.Err()
}

func (d *drafter) doubt(format string, args ...any) {
	d.doubts = append(d.doubts, fmt.Sprintf(format, args...))
}

func (d *drafter) draft(ctx context.Context) {
	totals := d.placesWhere(func(p *place) bool { return p.total })
	switch {
	case d.unsupported != "":
		d.doubt("The script calls %s, which is not run here.", printable(d.unsupported))
	case d.baseline.crashed:
		d.doubt("The script fails if all its keys and arguments are numbers: %s", printable(d.baseline.answer.Text))
	case len(totals) == 0:
		d.doubt("No call was found in which the script adds to an existing key or subtracts from one.")
	case d.draftEndOfHold(ctx, totals), d.draftChange(ctx, totals):
		d.verify(ctx)
		return
	default:
		d.doubt("This is not a single debit, credit or transfer. With the keys %s and the arguments %s, the script %s.",
			d.probe.Keys, d.probe.Args, d.describeChanges(d.probe, d.baseline))
	}
	d.script = scripts.Script{Source: d.source}
	for _, p := range d.placesWhere(func(p *place) bool { return p.written }) {
		d.notes = append(d.notes, "The script writes "+describePlace(p)+".")
	}
}

// draftChange drafts a debit, a credit or a transfer. It returns false if the script is none.
func (d *drafter) draftChange(ctx context.Context, totals []*place) bool {
	change := func(p *place) float64 { return d.baseline.change(p.cell(d.probe)) }
	// If one total moves by an argument, those that rise by 1 count calls.
	byArgument := func(p *place) bool { return d.isArgument(change(p)) }
	var falling, rising []*place
	for _, p := range totals {
		switch {
		case change(p) == 1 && slices.ContainsFunc(totals, byArgument):
			d.script.Ignore = append(d.script.Ignore, p.Place)
		case change(p) < 0:
			falling = append(falling, p)
		default:
			rising = append(rising, p)
		}
	}
	switch {
	case len(falling) == 0 && len(rising) == 1:
		d.script.Do, d.account = scripts.Credit, rising[0]
	case len(falling) == 1:
		d.script.Do, d.account = scripts.Debit, falling[0]
	default:
		return false
	}
	d.script.Account, d.script.Decimals = d.account.Place, d.account.float
	if d.script.Amount = d.amountOf(ctx, math.Abs(change(d.account))); d.script.Amount == nil {
		return false
	}
	if d.script.Do == scripts.Debit && len(rising) > 0 {
		d.draftRising(rising, len(rising) == 1 && change(rising[0]) == -change(d.account))
	}
	d.script.Applied = d.answerOf(d.probe, d.baseline)
	d.draftSign(ctx)
	d.draftRefusals(ctx)
	d.draftID(ctx)
	return true
}

// amountOf explains the amount by which the baseline changed the account; nil if it is neither an
// input nor a constant.
func (d *drafter) amountOf(ctx context.Context, amount float64) scripts.Expression {
	if input, is := d.symbols[numberText(amount)]; is {
		return scripts.Expression{input}
	}
	other := d.renewed(d.probe, d.inputs()...)
	if math.Abs(d.observe(ctx, d.baselineOf(other), other).change(d.account.cell(other))) != amount {
		return nil
	}
	d.script.Decimals = d.script.Decimals || amount != math.Trunc(amount)
	return scripts.Expression{{Text: numberText(amount)}}
}

// draftRising decides about totals that rise while the account falls. A payee and a counter of
// usage behave alike. So it is a transfer only if the two places are named in the same way, as two
// fields of one hash are, or two keys with the same prefix.
func (d *drafter) draftRising(rising []*place, byTheAmount bool) {
	if !byTheAmount {
		for _, p := range rising {
			d.script.Ignore = append(d.script.Ignore, p.Place)
			d.doubt(`The script also %s. If that is no balance, the action is "debit".`, describeChange(p, d.baseline.change(p.cell(d.probe))))
		}
		return
	}
	d.script.Do, d.payee, d.script.To = scripts.Transfer, rising[0], rising[0].Place
	if !namedAlike(d.account, d.payee) {
		d.doubt("The script takes the amount from %s and adds it to %s.", describePlace(d.account), describePlace(d.payee))
		d.doubt(`If that is a balance too, the action is "transfer".`)
		d.doubt(`If it only counts, the action is "debit": then delete the lines that begin with "to", and put %s in the list ignore.`,
			printable(quote(d.payee.String())))
	}
}

// namedAlike reports whether two places are named by one pattern with different inputs. Places that
// share an input are more likely two numbers of one customer, unless that input names their hash.
func namedAlike(a, b *place) bool {
	first, second := slices.Concat(a.Key, a.Field), slices.Concat(b.Key, b.Field)
	samePattern := a.kind == b.kind && slices.EqualFunc(first, second, func(x, y scripts.Term) bool {
		return x.Kind == y.Kind && x.Text == y.Text
	})
	hasConstant := len(first) > len(a.Inputs())
	sharesInput := slices.ContainsFunc(a.Inputs(), func(t scripts.Term) bool { return slices.Contains(b.Inputs(), t) })
	return samePattern && (slices.Equal(a.Key, b.Key) || hasConstant && !sharesInput)
}

// try calls the script with an amount and a balance. The other cells are those of the baseline.
func (d *drafter) try(ctx context.Context, amount, balance float64) (scripts.Call, outcome) {
	call := d.probe
	if inputs := d.script.Amount.Inputs(); len(inputs) > 0 {
		call = with(call, inputs[0], numberText(amount))
	}
	state := d.baselineOf(call)
	state[d.account.cell(call)] = numberText(balance)
	return call, d.observe(ctx, state, call)
}

func (d *drafter) amount() float64 { return numberIn(d.script.Amount.Of(d.probe)) }

// draftSign looks at the amount 0 and at negative amounts. Many scripts move money backwards on a
// negative amount only because nobody thought of it. So a script counts as signed only if it checks
// the balance for such an amount.
func (d *drafter) draftSign(ctx context.Context) {
	if len(d.script.Amount.Inputs()) == 0 {
		return
	}
	call, o := d.try(ctx, -d.amount(), d.account.seed)
	if d.script.Negative = d.refusalOf(call, o); !d.script.Negative.Declared() && d.script.Do == scripts.Credit {
		d.script.Signed = d.refusalOf(d.try(ctx, -d.amount(), smallBalance)).Declared()
	}
	call, o = d.try(ctx, 0, d.account.seed)
	balance := int64(d.account.seed)
	amounts := scripts.Amounts{Balance: balance, Before: balance, Decimals: d.script.Decimals}
	if d.payee != nil {
		amounts.ToBalance, amounts.ToBefore = int64(d.payee.seed), int64(d.payee.seed)
	}
	if !sameAnswer(o, d.script.Applied.Of(call, amounts)) {
		d.script.Zero = d.refusalOf(call, o)
	}
}

// draftRefusals observes the answers if money or an account is missing.
func (d *drafter) draftRefusals(ctx context.Context) {
	switch {
	case d.script.Signed:
		d.script.Insufficient = d.refusalOf(d.try(ctx, -d.amount(), smallBalance))
	case d.script.Do != scripts.Credit:
		d.script.Insufficient = d.refusalOf(d.try(ctx, d.amount(), min(smallBalance, math.Ceil(d.amount())-1)))
	}
	without := func(p *place) scripts.Answer {
		state := d.baselineOf(d.probe)
		delete(state, p.cell(d.probe))
		o := d.observe(ctx, state, d.probe)
		answer := d.refusalOf(d.probe, o)
		if o.crashed && answer.Declared() {
			answer.Content = scripts.Expression{{Text: "ERR no such account"}}
		}
		return answer
	}
	d.script.Unknown = without(d.account)
	if d.payee != nil {
		d.script.UnknownTo = without(d.payee)
		d.open[unknownTo] = !d.script.UnknownTo.Declared() && len(d.doubts) == 0
	}
}

// draftID finds the marker by which the script recognises a repeated call, if it has one.
func (d *drafter) draftID(ctx context.Context) {
	first := d.observe(ctx, d.baselineOf(d.probe), d.probe)
	markers := d.placesWhere(func(p *place) bool {
		if !p.isMarker() || first.after[p.cell(d.probe)] == "" {
			return false
		}
		state := d.baselineOf(d.probe) // is this cell alone enough to stop the call?
		state[p.cell(d.probe)] = first.after[p.cell(d.probe)]
		return !d.observe(ctx, state, d.probe).changed(d.account.cell(d.probe))
	})
	d.observe(ctx, d.baselineOf(d.probe), d.probe)
	again := d.refusalOf(d.probe, d.call(ctx, d.probe))
	if !again.Declared() || len(markers) != 1 || len(markers[0].Inputs()) == 0 {
		return // if it refuses the call nevertheless, the check shows it
	}
	marker := markers[0].cell(d.probe)
	d.script.ID, d.script.Repeated = idOf(markers[0]), again
	lifetime := d.lifetime(marker)
	if lifetime > 0 {
		d.notes = append(d.notes, "The script forgets an id after some time, and Ballast does not. If "+describePlace(markers[0])+
			" is a lock or a cooldown, it is not an id.")
	}
	if numberIn(first.after[marker]) == d.amount() && d.script.Do != scripts.Credit && len(d.script.Amount.Inputs()) > 0 {
		d.doubt("The script stores the amount in %s. If another script can give it back, the action is \"hold\".", describePlace(markers[0]))
		if d.payee == nil {
			d.doubt(`Otherwise it is "debit".`)
		} else {
			d.doubt(`A hold has no lines that begin with "to".`)
		}
		if input, is := d.symbols[numberText(lifetime.Seconds())]; is {
			d.doubt("For a hold, add: seconds = %q", input)
		}
	}
	d.draftRetry(ctx)
}

// draftRetry lets a refused call be tried again, unless the script's refusal for lack of money is
// final. Ballast also refuses calls that the script would take, as on standby.
func (d *drafter) draftRetry(ctx context.Context) {
	d.script.RetryRefused = true
	if d.script.Do == scripts.Credit && !d.script.Signed {
		return
	}
	amount := d.amount()
	if d.script.Signed {
		amount = -amount
	}
	call, o := d.try(ctx, amount, 0)
	if account := d.account.cell(call); !o.changed(account) {
		d.set(account, numberText(d.account.seed))
		d.script.RetryRefused = d.call(ctx, call).changed(account)
		d.script.RetryStandby = !d.script.RetryRefused
	}
}

// idOf returns the id that a marker stands for.
func idOf(marker *place) scripts.Expression {
	if marker.Field == nil {
		return marker.Key
	}
	return slices.Concat(marker.Key, scripts.Expression{{Text: ":"}}, marker.Field)
}

// refusalOf returns the answer of a call that moved nothing. If it moved money or made a key for a
// balance, the script has no answer for this situation.
func (d *drafter) refusalOf(call scripts.Call, o outcome) scripts.Answer {
	if slices.ContainsFunc([]*place{d.account, d.payee}, func(p *place) bool { return p != nil && o.changed(p.cell(call)) }) {
		return scripts.Answer{}
	}
	if o.crashed {
		return scripts.Answer{Type: scripts.Error, Content: scripts.Expression{{Text: "ERR the script failed"}}}
	}
	return d.answerOf(call, o)
}

// answerOf explains the answer of a call by its inputs and balances.
func (d *drafter) answerOf(call scripts.Call, o outcome) scripts.Answer {
	known := maps.Clone(d.symbols)
	name := func(variable, text string) {
		if math.Abs(numberIn(text)) > 1 { // 0 and 1 are more likely constants
			known[trimZeros(text)] = scripts.Term{Kind: scripts.Variable, Text: variable}
		}
	}
	if len(d.script.Amount.Inputs()) > 0 {
		name("amount", d.script.Amount.Of(call))
	}
	for prefix, p := range map[string]*place{"": d.account, "to_": d.payee} {
		if p != nil {
			name(prefix+"before", o.before[p.cell(call)])
			name(prefix+"balance", o.after[p.cell(call)])
		}
	}
	if !utf8.ValidString(o.answer.String()) {
		return scripts.Answer{}
	}
	return d.explain(o.answer, known)
}

func (d *drafter) explain(v scripts.Value, known symbols) scripts.Answer {
	a := scripts.Answer{Type: v.Type}
	switch v.Type {
	case scripts.Nil:
	case scripts.List:
		for _, item := range v.Items {
			a.Items = append(a.Items, d.explain(item, known))
		}
	case scripts.Integer:
		term, is := known[v.Text]
		if !is {
			term = scripts.Term{Text: v.Text}
		}
		if a.Content = (scripts.Expression{term}); term.Kind == scripts.Variable && !d.script.Decimals {
			a.Type = scripts.Money
		}
	default:
		a.Content = known.expression(v.Text)
	}
	return a
}

// changesAmount reports whether a line calculates a new value for a variable, which may be the
// amount. A constant is more likely a default.
func changesAmount(line string) bool {
	_, value, _ := strings.Cut(line, "=")
	return assigns.MatchString(line) && calculates.MatchString(value)
}

// verify checks the draft, and takes back what does not hold.
func (d *drafter) verify(ctx context.Context) {
	report := d.check(ctx, d.script)
	d.notes = slices.Concat(d.notes, report.Warnings, report.Notes)
	for _, difference := range report.Differences {
		lines := "\n#   " + strings.Join(difference.Lines(), "\n#   ")
		if difference.In == Balances {
			d.doubt("The script is not always a %s:%s", d.script.Do, lines)
			continue
		}
		d.open[difference.In] = true
		d.notes = append(d.notes, "No declaration was found for the answer "+difference.In+". The nearest one differs:"+lines)
	}
	unseenKeys := slices.ContainsFunc(d.program.unreached(), func(l line) bool { return callsRedis.MatchString(l.text) })
	if d.account != nil && (report.otherBalance || unseenKeys) {
		d.script.Account = scripts.Place{}
		d.notes = append(d.notes, "In the first calls, the script changed "+describePlace(d.account)+". That may not be the balance.")
	}
	// A line may be unreached because a list or a sorted set, such as of blocked users, was empty.
	readsOther := slices.ContainsFunc(d.places, func(p *place) bool { return p.kind == otherCell && p.read })
	for _, line := range d.program.unreached() {
		if readsOther || callsRedis.MatchString(line.text) || changesAmount(line.text) {
			d.doubt(`In the calls that were tried, the action is "%s". But none of them reached a command in line %d.`,
				d.script.Do, line.number)
			break
		}
	}
}
