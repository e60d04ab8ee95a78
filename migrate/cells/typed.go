package cells

import (
	"regexp"
	"strings"
	"unicode"
)

// Plain rewrites an unambiguous number, such as 1,234.50 or 50,00, with only digits and a decimal
// point. It refuses currencies, because a single amount is always in the ledger's currency.
func Plain(text string) (string, bool) {
	if strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.Is(unicode.Sc, r) }) {
		return "", false
	}
	var only Numbers
	only.See(text, 1)
	notation, open := only.Notation()
	number, err := ReadNumber(text, notation)
	return number.Decimal, open == nil && err == nil
}

var wholeWithDecimals = regexp.MustCompile(`^([0-9]+)[.,]00?$`)

// Whole returns 10 for 10.0, and any other text as it is. Programs write a column of whole numbers
// so if one of its cells is empty. Three zeros may be thousands, so they stay.
func Whole(text string) string {
	if match := wholeWithDecimals.FindStringSubmatch(text); match != nil {
		return match[1]
	}
	return text
}

// Thousands reports whether many Europeans would read a plain decimal as thousands, such as 3.000.
func Thousands(text string) bool {
	whole, decimals, _ := strings.Cut(strings.TrimLeft(text, "+-"), ".")
	return len(decimals) == 3 && len(whole) <= 3 && whole != "" && whole[0] != '0'
}
