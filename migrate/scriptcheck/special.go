package scriptcheck

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

// A script may treat one value specially: a mode, a customer who pays nothing, or a balance of -1
// that means "unlimited". No probe has such a value, so these trials take them from its text.

var (
	comparedText = regexp.MustCompile(`[=~]=\s*(?:"([^"\n]*)"|'([^'\n]*)'|(-?[0-9]+))|(?:"([^"\n]*)"|'([^'\n]*)')\s*[=~]=`)
	// constantText matches a text in quotes, a key of a table, or a whole number.
	constantText = regexp.MustCompile(`"([^"\n]*)"|'([^'\n]*)'|[{,]\s*(\w+)\s*=[^=]|\b([0-9]+)\b`)
	// patternSigns turns a simple Lua pattern into a text that it matches.
	patternSigns = strings.NewReplacer("^", "", "$", "", "%", "")
)

// comparedTexts returns the constants that the script compares something with. Such a value in an
// argument or a key may take it down another path.
func (s *survey) comparedTexts() (all []string) {
	for _, found := range comparedText.FindAllStringSubmatch(s.source, -1) {
		if text := strings.Join(found[1:], ""); !slices.Contains(all, text) && len(all) < maxLiterals {
			all = append(all, text)
		}
	}
	return all
}

// constants returns comparedTexts, and then the script's other constants. It may compare with those
// through a variable, a table or a pattern.
func (s *survey) constants() []string {
	all := s.comparedTexts()
	for _, found := range constantText.FindAllStringSubmatch(comment.ReplaceAllString(s.source, " "), -1) {
		text := patternSigns.Replace(strings.Join(found[1:], ""))
		if text != "" && !slices.Contains(all, text) && len(all) < 4*maxLiterals {
			all = append(all, text)
		}
	}
	return all
}

// tryNames gives the script's constants to the inputs that name a balance.
func (c *checker) tryNames(ctx context.Context, call scripts.Call, balance float64) {
	for _, input := range slices.Concat(c.script.Account.Inputs(), c.script.To.Inputs()) {
		for _, text := range c.constants() {
			varied := with(call, input, text)
			isName := strings.Trim(text, "-0123456789") != ""
			if !isName || slices.Contains(c.script.Amount.Inputs(), input) || c.joinsPlaces(call, varied) {
				continue
			}
			c.start(varied, balance)
			advice := "What the script does depends on the name in " + input.String() + ". A declaration cannot say that."
			c.compare(ctx, trial{call: varied, varied: true, advice: advice}, nil)
		}
	}
}

// joinsPlaces reports whether two places share a key or a cell in the varied call only.
func (c *checker) joinsPlaces(call, varied scripts.Call) bool {
	for i, p := range c.places {
		for _, other := range c.places[:i] {
			a, b := p.cell(varied), other.cell(varied)
			if a == b || a.key == b.key && p.cell(call).key != other.cell(call).key {
				return true
			}
		}
	}
	return false
}

// tryFewerArguments leaves out the last arguments, as long as they name nothing. A script may have
// defaults for them, or refuse the call.
func (c *checker) tryFewerArguments(ctx context.Context, call scripts.Call, balance float64) {
	for len(call.Args) > 0 {
		last := scripts.Term{Kind: scripts.Arg, Index: len(call.Args)}
		if !slices.Contains(c.freeInputs(), last) {
			return
		}
		call.Args = call.Args[:len(call.Args)-1]
		c.start(call, balance)
		advice := "The script does something else without " + last.String() + ". A declaration cannot say that."
		c.compare(ctx, trial{call: call, varied: true, notPositive: true, advice: advice}, nil)
	}
}

// tryNegativeBalances tries the negative numbers that the script compares something with. It may
// also use such a number for a missing key, and then answers as it does for one.
func (c *checker) tryNegativeBalances(ctx context.Context, call scripts.Call) {
	for _, text := range c.comparedTexts() {
		balance := numberIn(text)
		if balance >= 0 || c.script.Do == scripts.Credit {
			continue
		}
		c.start(call, balance)
		if sameAnswer(c.call(ctx, call), c.script.Unknown.Of(call, scripts.Amounts{})) {
			continue
		}
		c.start(call, balance)
		advice := "A balance of " + text + " may mean that there is no limit. In Ballast, give such an account a floor."
		c.compare(ctx, trial{call: call, varied: true, advice: advice}, nil)
	}
}
