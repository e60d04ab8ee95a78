package scriptcheck

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// trial is a generated call.
type trial struct {
	call scripts.Call
	// varied means that something has an unusual value in this trial. The script may fail on it.
	varied bool
	// notPositive means that this value is 0 or negative. As a time, it makes a key expire at once.
	// The script may also refuse it, unless isCompared says that it expects this very value.
	notPositive, isCompared bool
	// later is how many seconds the clock is ahead in this trial.
	later int64
	// after describes the call before this one, if there is one.
	after string
	// advice is shown if the trial finds a difference.
	advice string
}

// Limits of the generated calls.
const (
	randomTrials = 100
	maxLiterals  = 24
	// largeAmount keeps all sums within the 14 digits that Lua prints.
	largeAmount = 90_000_000_000
)

// interestingAmounts returns ordinary amounts, and those around each number in the script, which
// may be a limit. The ordinary ones come first, so that the first difference is easy to read.
func (c *checker) interestingAmounts() []float64 {
	all := []float64{30, 1, 2, 9, 1000, largeAmount}
	if c.script.Decimals {
		all = append(all, 0.25, 12.5, 1000.75)
	}
	ordinary := len(all)
	for _, text := range numbers.FindAllString(comment.ReplaceAllString(c.source, " "), -1) {
		for _, step := range []float64{-1, 0, 1} {
			n := float64(int64(numberIn(text))) + step
			if n > 0 && n < largeAmount && !slices.Contains(all, n) && len(all) < ordinary+3*maxLiterals {
				all = append(all, n)
			}
		}
	}
	return all
}

// withAmount returns a copy of a call with another amount, unless the declared amount is constant.
func (c *checker) withAmount(call scripts.Call, amount float64) scripts.Call {
	if inputs := c.script.Amount.Inputs(); len(inputs) > 0 {
		return with(call, inputs[0], numberText(amount))
	}
	return call
}

// start sets the cells of the baseline, with this balance.
func (c *checker) start(call scripts.Call, balance float64) {
	state := c.baselineOf(call)
	for _, p := range c.places {
		switch {
		case c.countsHolds(p):
			state[p.cell(call)] = "0" // nothing is held yet
		case p.total:
			state[p.cell(call)] = numberText(p.seed + float64(c.report.Calls)) // an answer that contains it must not look constant
		}
	}
	if c.payee != nil {
		state[c.payee.cell(call)] = numberText(float64(c.report.Calls % 7 * 25))
	}
	account := c.account.cell(call)
	maps.DeleteFunc(state, func(other cell, _ string) bool { return other.key == account.key && other.kind != account.kind })
	state[account] = numberText(balance)
	c.reset(state)
}

// checkChanges compares a debit, a credit, a transfer or a new hold.
func (c *checker) checkChanges(ctx context.Context) {
	c.tryAmounts(ctx)
	call := c.withAmount(c.probe, 30)
	enough := 70 + 3*numberIn(c.script.Amount.Of(call))
	for _, p := range []*place{c.account, c.payee} {
		if p != nil {
			c.start(call, enough)
			c.remove(p.cell(call))
			c.compare(ctx, trial{call: call}, nil)
		}
	}
	c.tryRepeats(ctx, call, enough)
	c.tryRetry(ctx, call, enough)
	c.tryOtherInputs(ctx, call, enough)
	c.tryFewerArguments(ctx, call, enough)
	c.tryNames(ctx, call, enough)
	c.tryNegativeBalances(ctx, call)
	c.tryOtherPlaces(ctx, call, enough)
	c.tryOtherTimes(ctx, call, enough)
	if c.script.Do == scripts.Hold {
		c.trySeconds(ctx, call, enough)
	}
}

// tryAmounts tries each amount on balances around it, with either sign, and then random ones.
func (c *checker) tryAmounts(ctx context.Context) {
	try := func(call scripts.Call, balance float64) {
		c.start(call, max(balance, 0))
		c.compare(ctx, trial{call: call}, nil)
	}
	amounts := c.interestingAmounts()
	for _, each := range amounts {
		call := c.withAmount(c.probe, each)
		amount := numberIn(c.script.Amount.Of(call))
		for _, balance := range []float64{amount + 70, amount, amount - 1, 0, 10 * amount} {
			try(call, balance)
			try(c.withAmount(call, -amount), balance)
		}
		try(c.withAmount(c.probe, 3), each)
		try(c.withAmount(c.probe, 0), each)
	}
	random := rand.New(rand.NewPCG(1, 2)) // the same calls in every run
	for range randomTrials {
		call := c.renewed(c.probe, c.inputs()...)
		balance := amounts[random.IntN(len(amounts))] + float64(random.IntN(1000))
		try(c.withAmount(call, float64(1+random.IntN(1000))), balance)
	}
}

// otherInputs returns the keys and arguments that name neither a balance nor the amount.
func (c *checker) otherInputs() []scripts.Term {
	used := slices.Concat(c.script.Account.Inputs(), c.script.To.Inputs(), c.script.Amount.Inputs())
	return slices.DeleteFunc(c.inputs(), func(input scripts.Term) bool { return slices.Contains(used, input) })
}

// freeInputs returns those of otherInputs that name no place and no id either.
func (c *checker) freeInputs() []scripts.Term {
	return slices.DeleteFunc(c.otherInputs(), func(input scripts.Term) bool {
		namesPlace := slices.ContainsFunc(c.places, func(p *place) bool { return slices.Contains(p.Inputs(), input) })
		return namesPlace || slices.Contains(c.script.ID, input)
	})
}

// tryRepeats sends a call twice. Then it does so again for each other input, with a new value of
// that input in the second call. This shows whether the id is what the script recognises a call by.
func (c *checker) tryRepeats(ctx context.Context, call scripts.Call, balance float64) {
	const advice = "The id must be the value that the script uses to recognise a repeated call."
	seconds := []trial{{call: call, after: "the same call", advice: advice}}
	for _, input := range c.otherInputs() {
		seconds = append(seconds, trial{call: c.renewed(call, input), after: "a call with another " + input.String(), advice: advice})
	}
	for _, second := range seconds {
		c.start(call, balance)
		first := c.compare(ctx, trial{call: call}, nil)
		c.compare(ctx, second, &first)
	}
	isOther := func(input scripts.Term) bool { return slices.Contains(c.otherInputs(), input) }
	if c.script.ID != nil && !slices.ContainsFunc(c.script.ID, isOther) {
		c.differ(Difference{
			In: Balances, Call: c.describeCall(call), Given: "an earlier change of the same account and amount",
			Script: "may be meant to move money again", Ballast: "moves nothing, because the id is the same",
			Advice: "The id must name one change. This one is made only of the account and the amount.",
		})
	}
}

// tryRetry repeats a refused call after money has arrived. It warns of a declaration under which
// every refusal is final.
func (c *checker) tryRetry(ctx context.Context, call scripts.Call, balance float64) {
	if c.script.ID == nil {
		return
	}
	if c.script.Do == scripts.Credit {
		call = c.withAmount(call, -30)
	}
	c.start(call, 0)
	isRefused := c.predict(call, nil).situation == insufficient && c.moved(call, c.call(ctx, call), 0)
	c.set(c.account.cell(call), numberText(balance))
	const warning = "A call that Ballast refuses, such as on standby during a move, stays refused when the program repeats it. "
	switch {
	case c.script.RetryRefused && isRefused:
		refused := prediction{situation: insufficient}
		c.compare(ctx, trial{call: call, after: "the same call was refused", advice: "Delete retry_refused."}, &refused)
	case c.script.RetryRefused:
	case isRefused && c.moved(call, c.call(ctx, call), 0):
		if !c.script.RetryStandby {
			c.report.Warnings = append(c.report.Warnings, warning+"The script's own refusals are final, so set retry_standby = true.")
		}
	case c.script.RetryStandby && isRefused:
		c.note("The script lets a refused call be tried again. For Ballast a refusal is final for its id, unless you set retry_refused = true.")
	case c.script.RetryStandby:
	default:
		c.report.Warnings = append(c.report.Warnings, warning+"The script would move the money, so set retry_refused = true.")
	}
}

// tryOtherInputs gives unusual values to the inputs that the declaration does not use. They may be
// a limit, or choose between a debit and a credit.
func (c *checker) tryOtherInputs(ctx context.Context, call scripts.Call, balance float64) {
	for _, input := range c.freeInputs() {
		for _, text := range append([]string{"7", "86400000", "0", "-1"}, c.constants()...) {
			varied := with(call, input, text)
			c.start(varied, balance)
			advice := "What the script does depends on " + input.String() + ". A declaration cannot say that."
			c.compare(ctx, trial{
				call: varied, varied: true, advice: advice,
				notPositive: text == "0" || numberIn(text) < 0, isCompared: slices.Contains(c.comparedTexts(), text),
			}, nil)
		}
	}
}

// tryOtherPlaces gives unusual values to the cells that the script reads and Ballast does not. They
// may be a limit, a lock or a state.
func (c *checker) tryOtherPlaces(ctx context.Context, call scripts.Call, balance float64) {
	inID := func(input scripts.Term) bool { return slices.Contains(c.script.ID, input) }
	for _, p := range c.places {
		isID := p.isMarker() && slices.ContainsFunc(p.Inputs(), inID)
		if !p.read || p == c.account || p == c.payee || isID || c.countsHolds(p) || c.ignores(p) {
			continue
		}
		advice := "Ballast does not read " + describePlace(p) + ". If that does not matter, add: ignore = [" + quote(p.String()) + "]"
		t := trial{call: call, varied: true, advice: advice}
		if p.kind == otherCell {
			c.note("The script reads %s, which was empty in every call. Ballast does not read it.", describePlace(p))
		}
		if !slices.Contains(c.settable(), p) {
			continue
		}
		for _, text := range append([]string{"", "1", numberText(p.seed)}, c.constants()...) {
			for _, balance := range []float64{balance, 0} {
				c.start(call, balance)
				if c.remove(p.cell(call)); text != "" {
					c.set(p.cell(call), text)
				}
				c.compare(ctx, t, nil)
			}
		}
	}
}

// tryOtherTimes sends a call and repeats it later, at every hour of the day, on every day of the
// week, and in other months and years.
func (c *checker) tryOtherTimes(ctx context.Context, call scripts.Call, balance float64) {
	const step = (22*24 + 1) * 60 * 60
	for i := range int64(24) {
		c.start(call, balance)
		first := c.compare(ctx, trial{call: call, later: i * step, advice: clockAdvice}, nil)
		c.compare(ctx, trial{call: call, later: (i + 1) * step, after: "the same call some weeks before", advice: clockAdvice}, &first)
	}
}

const clockAdvice = "What the script does depends on the clock. A declaration cannot say that."

// trySeconds compares how long a hold lasts with the lifetime of the script's marker.
func (c *checker) trySeconds(ctx context.Context, call scripts.Call, balance float64) {
	c.start(call, balance)
	c.call(ctx, call)
	for _, p := range c.placesWhere((*place).isMarker) {
		lifetime := c.lifetime(p.cell(call))
		declared := time.Duration(numberIn(c.script.Seconds.Of(call))) * time.Second
		switch {
		case lifetime == 0 || lifetime == declared:
		case c.script.Seconds == nil:
			c.note("The script lets %s expire. Set seconds, or else a hold lasts 15 minutes.", describePlace(p))
		default:
			c.differ(Difference{
				In: "seconds", Call: c.describeCall(call), Given: "enough money",
				Script: "keeps " + describePlace(p) + " for " + lifetime.String(), Ballast: "keeps the hold for " + declared.String(),
			})
		}
	}
}
