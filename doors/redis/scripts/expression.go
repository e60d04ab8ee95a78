package scripts

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Call has the keys and the other arguments of one call of a script.
type Call struct {
	Keys, Args []string
}

// Expression is a text that is joined from terms, written as in Lua: 'user:' .. ARGV[1]. It is nil
// if a declaration leaves it out.
type Expression []Term

// Term is a part of an Expression.
type Term struct {
	Kind TermKind
	// Text is the text of a Constant, or the name of a Variable.
	Text string
	// Index is the position of a Key or an Arg, from 1.
	Index int
}

// TermKind says where the text of a Term comes from.
type TermKind uint8

// Kinds of terms.
const (
	Constant TermKind = iota
	Key
	Arg
	// Variable is one of the Amounts. Only answers contain variables.
	Variable
)

// Of returns the text of a Key or an Arg; false if the call has too few.
func (t Term) Of(call Call) (string, bool) {
	from := call.Args
	if t.Kind == Key {
		from = call.Keys
	}
	if t.Index < 1 || t.Index > len(from) {
		return "", false
	}
	return from[t.Index-1], true
}

var quoted = strings.NewReplacer(`\`, `\\`, `'`, `\'`)

// String returns the term as a declaration writes it.
func (t Term) String() string {
	switch t.Kind {
	case Key:
		return fmt.Sprintf("KEYS[%d]", t.Index)
	case Arg:
		return fmt.Sprintf("ARGV[%d]", t.Index)
	case Variable:
		return t.Text
	default:
		return "'" + quoted.Replace(t.Text) + "'"
	}
}

// String returns the expression as a declaration writes it.
func (e Expression) String() string {
	terms := make([]string, len(e))
	for i, t := range e {
		terms[i] = t.String()
	}
	return strings.Join(terms, " .. ")
}

// Inputs returns the keys and arguments that the expression uses.
func (e Expression) Inputs() []Term {
	return slices.DeleteFunc(slices.Clone(e), func(t Term) bool { return t.Kind != Key && t.Kind != Arg })
}

// Fits reports whether a call has all keys and arguments that the expression uses.
func (e Expression) Fits(call Call) bool {
	return !slices.ContainsFunc(e, func(t Term) bool {
		_, has := t.Of(call)
		return !has && (t.Kind == Key || t.Kind == Arg)
	})
}

// Of returns the text of the expression in a call. A missing key or argument counts as empty.
func (e Expression) Of(call Call) string { return e.join(call, Amounts{}) }

func (e Expression) join(call Call, amounts Amounts) string {
	var joined strings.Builder
	for _, t := range e {
		switch t.Kind {
		case Constant:
			joined.WriteString(t.Text)
		case Variable:
			joined.WriteString(amounts.Text(t.Text))
		default:
			input, _ := t.Of(call)
			joined.WriteString(input)
		}
	}
	return joined.String()
}

// ParseExpression reads an expression without variables.
func ParseExpression(text string) (Expression, error) {
	p := parser{rest: text}
	e, err := p.expression()
	isVariable := func(t Term) bool { return t.Kind == Variable }
	if err != nil || !p.ended() || slices.ContainsFunc(e, isVariable) {
		return nil, fmt.Errorf("%q: expected KEYS[1], ARGV[1], a number, a 'text' in single quotes, or several joined as in 'user:' .. ARGV[1]",
			text)
	}
	return e, nil
}

// The tokens of expressions and answers. Each matches at the start of the remaining text.
var (
	inputToken    = regexp.MustCompile(`^(KEYS|ARGV)\[([1-9][0-9]{0,2})\]`)
	textToken     = regexp.MustCompile(`(?s)^'((?:[^'\\]|\\.)*)'`)
	numberToken   = regexp.MustCompile(`^[+-]?[0-9]+(\.[0-9]+)?`)
	variableToken = regexp.MustCompile(`^(` + strings.Join(Variables, "|") + `)\b`)

	escaped = regexp.MustCompile(`(?s)\\(.)`)
)

var errSyntax = errors.New("syntax error")

// parser reads expressions and answers. Spaces between tokens do not matter.
type parser struct {
	rest string
}

func (p *parser) ended() bool { return strings.TrimSpace(p.rest) == "" }

// skip consumes a fixed text, and reports whether it came next.
func (p *parser) skip(text string) (found bool) {
	p.rest, found = strings.CutPrefix(strings.TrimSpace(p.rest), text)
	return found
}

// match consumes a token, and returns its submatches; nil if something else comes next.
func (p *parser) match(token *regexp.Regexp) []string {
	p.rest = strings.TrimSpace(p.rest)
	found := token.FindStringSubmatch(p.rest)
	if found != nil {
		p.rest = p.rest[len(found[0]):]
	}
	return found
}

func (p *parser) expression() (e Expression, err error) {
	for more := true; more; more = p.skip("..") {
		t, err := p.term()
		if err != nil {
			return nil, err
		}
		e = append(e, t)
	}
	return e, nil
}

func (p *parser) term() (Term, error) {
	if found := p.match(inputToken); found != nil {
		index, err := strconv.Atoi(found[2])
		if found[1] == "KEYS" {
			return Term{Kind: Key, Index: index}, err
		}
		return Term{Kind: Arg, Index: index}, err
	}
	if found := p.match(textToken); found != nil {
		return Term{Text: escaped.ReplaceAllString(found[1], "$1")}, nil
	}
	if found := p.match(numberToken); found != nil {
		return Term{Text: found[0]}, nil
	}
	if found := p.match(variableToken); found != nil {
		return Term{Kind: Variable, Text: found[0]}, nil
	}
	return Term{}, errSyntax
}
