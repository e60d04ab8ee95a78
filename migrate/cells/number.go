// Package cells reads the cells of users' tables: numbers, dates and names. It decides once for a
// whole column how numbers and dates are written, never for a single cell, because 3.000 is three
// in one country and three thousand in another.
package cells

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// Notation is how the numbers of a column are written.
type Notation uint8

// Notations.
const (
	// Undecided: no number shows the notation.
	Undecided Notation = iota
	// Point: 1,234.56.
	Point
	// Comma: 1.234,56.
	Comma
)

// ErrNotNumber means that a cell is not a number.
var ErrNotNumber = errors.New("not a number")

// Numbers collects what the numbers of one column, or of all columns with money, reveal about their
// notation.
type Numbers struct {
	// Scale is the number of decimal places of the ledger.
	Scale uint32

	// The first cell that needs a decimal point, the first that needs a decimal comma, and the
	// first that has another value with each.
	withPoint, withComma, ambiguous example
}

type example struct {
	text string
	line int
}

func (e *example) note(text string, line int) {
	if e.line == 0 {
		*e = example{strings.Clone(text), line}
	}
}

// See examines a cell. It ignores cells that are not numbers.
func (n *Numbers) See(text string, line int) {
	text = WithoutApostrophe(text)
	if len(text) <= 2 || n.withPoint.line > 0 && n.withComma.line > 0 {
		return
	}
	if plain(text) { // nearly all cells are
		point := strings.IndexByte(text, '.')
		if point >= 0 && len(text)-point-1 != 3 {
			n.withPoint.note(text, line)
		}
		if point < 0 || len(text)-point-1 != 3 {
			return
		}
	}
	body, err := strip(text)
	if err != nil || !strings.ContainsAny(body.digits, ".,") {
		return
	}
	point, pointErr := body.read('.')
	comma, commaErr := body.read(',')
	switch {
	case pointErr == nil && commaErr == nil && point == comma, pointErr != nil && commaErr != nil:
	case commaErr != nil, n.canonical(body.digits):
		n.withPoint.note(text, line)
	case pointErr != nil:
		n.withComma.note(text, line)
	default:
		n.ambiguous.note(text, line)
	}
}

// canonical reports whether digits look like an amount that Ballast writes for a ledger with three
// decimal places, such as dinars.
func (n *Numbers) canonical(digits string) bool {
	whole, decimals, found := strings.Cut(digits, ".")
	return n.Scale == 3 && found && len(decimals) == 3 && !strings.Contains(whole, ",")
}

// AmbiguousError means that the numbers can be read in two ways.
type AmbiguousError struct {
	// Text is the first such cell, on Line. If Other is set, the column uses both notations, and
	// Other is on OtherLine.
	Text, Other     string
	Line, OtherLine int
}

func (e *AmbiguousError) Error() string {
	if e.Other != "" {
		return fmt.Sprintf("line %d has %s and line %d has %s: one has a decimal point, the other a decimal comma. Give --decimal-point "+
			"or --decimal-comma",
			e.Line, e.Text, e.OtherLine, e.Other)
	}
	body, _ := strip(e.Text)
	point, _ := body.read('.')
	comma, _ := body.read(',')
	return fmt.Sprintf("line %d: %s is %s with a decimal point (--decimal-point) and %s with a decimal comma (--decimal-comma), and no "+
		"other number shows which is meant",
		e.Line, e.Text, point, comma)
}

// Notation decides how the numbers are written.
func (n *Numbers) Notation() (Notation, error) {
	switch {
	case n.withPoint.line > 0 && n.withComma.line > 0:
		return Undecided, &AmbiguousError{Text: n.withPoint.text, Line: n.withPoint.line, Other: n.withComma.text, OtherLine: n.withComma.line}
	case n.withComma.line > 0:
		return Comma, nil
	case n.withPoint.line == 0 && n.ambiguous.line > 0:
		return Undecided, &AmbiguousError{Text: n.ambiguous.text, Line: n.ambiguous.line}
	}
	return Point, nil
}

// Number is a number in plain decimal text, such as -1234.56.
type Number struct {
	Decimal string
	// Currency is the currency next to the number, as a code if there is one for the sign; empty if
	// there is none.
	Currency string
	// Mark is the CR or DR next to the number. DR also makes Decimal negative.
	Mark Mark
}

// Mark is how bookkeepers write the direction of an amount.
type Mark uint8

// Marks.
const (
	Unmarked Mark = iota
	Credit        // CR
	Debit         // DR
)

// ReadMark parses a cell that has nothing but CR or DR.
func ReadMark(text string) Mark {
	switch strings.ToUpper(strings.TrimSuffix(Name(text), ".")) {
	case "CR":
		return Credit
	case "DR":
		return Debit
	}
	return Unmarked
}

// ReadNumber parses a cell in a notation.
func ReadNumber(text string, notation Notation) (Number, error) {
	if plain(text) && notation != Comma { // nearly all cells are
		return Number{Decimal: text}, nil
	}
	body, err := strip(text)
	if err != nil {
		return Number{}, err
	}
	decimal := '.'
	if notation == Comma {
		decimal = ','
	}
	digits, err := body.read(decimal)
	return Number{Decimal: digits, Currency: body.currency, Mark: body.mark}, err
}

// plain reports whether text consists of digits, at most one sign and at most one point.
func plain(text string) bool {
	digits, points := 0, 0
	for i := range len(text) {
		switch c := text[i]; {
		case c >= '0' && c <= '9':
			digits++
		case c == '.' && digits > 0 && i+1 < len(text):
			points++
		case c == '-' && i == 0:
		default:
			return false
		}
	}
	return digits > 0 && points <= 1
}

// body is a number without the text around it.
type body struct {
	digits   string // with points, commas and an exponent
	negative bool
	currency string
	mark     Mark
}

var signs = map[string]string{
	"€": "EUR", "£": "GBP", "₹": "INR", "₽": "RUB", "₺": "TRY", "₴": "UAH", "₩": "KRW", "zł": "PLN", "Kč": "CZK",
	"Ft": "HUF", "$": "$", "¥": "¥", "kr": "kr", "kr.": "kr", "US$": "USD", "A$": "AUD", "C$": "CAD", "R$": "BRL",
}

// strip removes the sign, brackets, currency, blanks and apostrophes.
func strip(text string) (b body, err error) {
	fail := func() (body, error) { return body{}, fmt.Errorf("%w: %.80q", ErrNotNumber, text) }
	rest := strings.TrimFunc(width.Narrow.String(text), blank) // Japanese keyboards write １２３
	if inner, ok := strings.CutPrefix(rest, "("); ok {         // accountants write debts in brackets
		if inner, ok = strings.CutSuffix(inner, ")"); !ok {
			return fail()
		}
		b.negative, rest = true, strings.TrimFunc(inner, blank)
	}
	first := strings.IndexFunc(rest, digit)
	last := strings.LastIndexFunc(rest, digit)
	if first < 0 {
		return fail()
	}
	if first > 0 && (rest[first-1] == '.' || rest[first-1] == ',') && !strings.HasSuffix(rest[:first], "kr.") { // .50
		first--
	}
	for _, around := range []string{rest[:first], rest[last+1:]} {
		around = strings.TrimFunc(around, blank)
		unsigned := strings.TrimFunc(strings.Map(func(r rune) rune {
			if r == '−' || r == '–' {
				return '-'
			}
			return r
		}, around), func(r rune) bool { return blank(r) || r == '-' || r == '+' })
		if minus := strings.Count(around, "-") + strings.Count(around, "−") + strings.Count(around, "–"); minus > 0 {
			if b.negative || minus > 1 {
				return fail()
			}
			b.negative = true
		}
		switch strings.ToUpper(unsigned) {
		case "DR": // as bookkeepers mark debts
			if b.negative {
				return fail()
			}
			b.negative, b.mark = true, Debit
			continue
		case "CR":
			b.mark = Credit
			continue
		case "":
			continue
		}
		code, known := signs[unsigned]
		looksLikeCode := len(unsigned) == 3 && !strings.ContainsFunc(unsigned, func(r rune) bool { return r < 'A' || r > 'Z' })
		secondCurrency := b.currency != "" && !sharedSign(b.currency)
		if !known && !looksLikeCode && !coins.Has(unsigned) || secondCurrency {
			return fail()
		}
		if !known {
			code = unsigned
		}
		b.currency = code
	}
	b.digits = strings.Map(func(r rune) rune {
		if r == '\'' || r == '’' || r == '_' || blank(r) {
			return '\''
		}
		return r
	}, rest[first:last+1])
	return b, nil
}

func digit(r rune) bool { return r >= '0' && r <= '9' }

// blank reports whether r is a space of any kind, including those without width.
func blank(r rune) bool { return unicode.IsSpace(r) || r == '\u200B' || r == '\uFEFF' || r == '\u202F' }

// read parses the digits. decimal is the sign before the decimals. The other sign, or an
// apostrophe, may separate thousands.
func (b body) read(decimal rune) (string, error) {
	number, exponent, shortened := cutExponent(b.digits, decimal)
	if shortened {
		return "", fmt.Errorf("%w: %s was shortened by a spreadsheet, so its last digits are lost; format the column as text or number "+
			"and export it again",
			ErrNotNumber, b.digits)
	}
	whole, decimals, found := strings.Cut(number, string(decimal))
	if found && (decimals == "" || strings.Trim(decimals, "0123456789") != "") {
		return "", fmt.Errorf("%w: %.80q", ErrNotNumber, b.digits)
	}
	groups := strings.FieldsFunc(whole, func(r rune) bool { return !digit(r) })
	if separators := strings.Trim(whole, "0123456789"); separators != "" || len(groups) > 1 {
		if !thousands(whole, groups) {
			return "", fmt.Errorf("%w: %.80q", ErrNotNumber, b.digits)
		}
	}
	digits := strings.Join(groups, "")
	if digits == "" {
		digits = "0"
	}
	if exponent < 0 { // the point moves to the right
		decimals += strings.Repeat("0", max(0, -exponent-len(decimals)))
		digits, decimals = digits+decimals[:-exponent], decimals[-exponent:]
	}
	if exponent > 0 { // to the left
		digits = strings.Repeat("0", max(0, exponent+1-len(digits))) + digits
		digits, decimals = digits[:len(digits)-exponent], digits[len(digits)-exponent:]+decimals
	}
	if decimals != "" {
		digits += "." + decimals
	}
	if b.negative {
		digits = "-" + digits
	}
	return digits, nil
}

// thousands reports whether the digits are grouped correctly: one to three digits, then groups of
// three. In India, all groups except the last have two.
func thousands(whole string, groups []string) bool {
	if len(groups) < 2 || len(groups[0]) > 3 || groups[0][0] == '0' || len(groups[len(groups)-1]) != 3 {
		return false
	}
	length := len(groups[1])
	for _, g := range groups[1 : len(groups)-1] {
		if len(g) != length || length != 2 && length != 3 {
			return false
		}
	}
	separator := rune(0)
	for _, r := range whole {
		if !digit(r) {
			if separator != 0 && r != separator || !strings.ContainsRune(".,'", r) {
				return false
			}
			separator = r
		}
	}
	return len(whole) == len(strings.Join(groups, "x")) // one between groups, none around
}

// cutExponent splits off the exponent, and returns by how many digits the point moves to the left.
//
// A spreadsheet writes a capital E, a plus and two digits, and drops digits: 1.23457E+15 has lost
// some, while 1.23450E+03 still has its cents. C's %g writes a small e and keeps six digits.
// Everything else is exact, such as 6.0E-7 and 1.5E+3 from Java, or 1e+05 from R.
func cutExponent(digits string, decimal rune) (number string, left int, shortened bool) {
	number, exponent, found := strings.Cut(strings.ToUpper(digits), "E")
	power, err := strconv.Atoi(exponent)
	if !found || err != nil || power < -99 || power > 99 {
		return digits, 0, false // read refuses what is no number
	}
	_, decimals, _ := strings.Cut(number, string(decimal))
	mayRound := strings.HasPrefix(exponent, "+") && len(exponent) > 2 && (strings.Contains(digits, "E") || len(decimals) == 5)
	return number, -power, mayRound && len(decimals) < power+2
}
