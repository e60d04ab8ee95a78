package scriptcheck

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/ballastdb/ballast/doors/redis/scripts"
)

var (
	numbers  = regexp.MustCompile(`[0-9]+(\.[0-9]+)?`)
	decimals = regexp.MustCompile(`[0-9]+\.[0-9]+`)
)

// numberIn returns the number in a cell; 0 if it has none. Generated amounts are whole or quarters
// and stay below 2^53, so doubles are exact here.
func numberIn(text string) float64 {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(n) {
		return 0
	}
	return n
}

func numberText(n float64) string { return strconv.FormatFloat(n+0, 'f', -1, 64) }

// sameText compares texts, but not the zeros at the end of decimals: Redis writes 12.5 where
// Ballast writes 12.50.
func sameText(a, b string) bool { return a == b || trimZeros(a) == trimZeros(b) }

func trimZeros(text string) string {
	return decimals.ReplaceAllStringFunc(text, func(number string) string { return strings.TrimSuffix(strings.TrimRight(number, "0"), ".") })
}

func sameValue(a, b scripts.Value) bool {
	return a.Type == b.Type && sameText(a.Text, b.Text) && slices.EqualFunc(a.Items, b.Items, sameValue)
}

// symbols maps texts that were sent to the script, or stored for it, to the terms that name them.
type symbols map[string]scripts.Term

// expression explains a text of the script as symbols with constants between them.
func (s symbols) expression(text string) (e scripts.Expression) {
	constant := func(text string) {
		if last := len(e) - 1; last >= 0 && e[last].Kind == scripts.Constant {
			e[last].Text += text
		} else {
			e = append(e, scripts.Term{Text: text})
		}
	}
	if term, whole := s[text]; whole {
		return scripts.Expression{term}
	}
	for text != "" {
		length := 0
		if at := numbers.FindStringIndex(text); at != nil && at[0] == 0 {
			length = at[1]
		}
		if _, known := s[trimZeros(text[:length])]; !known { // probes may be joined to each other, or to digits
			length = min(probeDigits, len(text))
		}
		if term, known := s[trimZeros(text[:length])]; known {
			e, text = append(e, term), text[length:]
		} else {
			constant(text[:1])
			text = text[1:]
		}
	}
	if e == nil {
		constant("")
	}
	return e
}

// maxShown limits the characters of a script's text in a message.
const maxShown = 160

// printable makes a text from a script safe for a terminal, and for a comment in a TOML file.
func printable(text string) string {
	runes := []rune(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, text))
	if len(runes) > maxShown {
		return string(runes[:maxShown]) + " ..."
	}
	return string(runes)
}

// quote returns a text as a TOML string. If it has several lines, they stay lines. Spaces at their
// ends are escaped, because an editor that removed them would change the script's hash.
func quote(text string) string {
	var b strings.Builder
	multiline := strings.Contains(text, "\n")
	for i, r := range text {
		rest := text[i+1:]
		endsLine := strings.HasPrefix(rest, "\n")
		switch {
		case r == '\\', r == '"' && (!multiline || rest == "" || rest[0] == '"'):
			b.WriteString(`\` + string(r))
		case r == '\n', r == '\t' && !endsLine, unicode.IsPrint(r) && (r != ' ' || !endsLine):
			b.WriteRune(r)
		case r > math.MaxUint16:
			fmt.Fprintf(&b, `\U%08X`, r)
		default:
			fmt.Fprintf(&b, `\u%04X`, r)
		}
	}
	if multiline {
		return `"""` + "\n" + b.String() + `"""`
	}
	return `"` + b.String() + `"`
}
