package keys

import "strings"

// Text returns the rules as Parse reads them. It is not named String, because movers have stored
// what fmt prints for rules.
func (r Rules) Text() string {
	texts := make([]string, len(r))
	for i, rule := range r {
		words := []string{rule.key.fill(account)}
		if rule.hash {
			words = append(words, rule.field.fill(account))
		}
		if rule.decimals {
			words = append(words, asDecimals...)
		}
		texts[i] = strings.Join(words, " ")
	}
	return strings.Join(texts, ", ")
}
