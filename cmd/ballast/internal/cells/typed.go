package cells

import (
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

// Thousands reports whether many Europeans would read a plain decimal as thousands, such as 3.000.
func Thousands(text string) bool {
	whole, decimals, _ := strings.Cut(strings.TrimLeft(text, "+-"), ".")
	return len(decimals) == 3 && len(whole) <= 3 && whole != "" && whole[0] != '0'
}
