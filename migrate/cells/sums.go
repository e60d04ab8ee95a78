package cells

import (
	"slices"
	"strings"
)

// sumLabels are the words that people put beside the sums below a table.
var sumLabels = []string{
	"total", "totals", "grand total", "subtotal", "sum", "sums", "summe", "gesamt", "gesamtsumme", "endsumme", "zwischensumme",
	"somme", "total général", "totale", "totaal", "suma", "razem", "totalt", "итого",
}

// SumLabel reports whether a cell is the label of a sum, such as "Total:".
func SumLabel(text string) bool {
	if strings.ContainsFunc(text, digit) { // nearly all ids and dates do
		return false
	}
	label := strings.TrimFunc(Name(text), func(r rune) bool { return r == ':' || r == '*' || blank(r) })
	return slices.Contains(sumLabels, strings.ToLower(label))
}

// Sums recognises the row below a table that repeats the sums of its columns. Counting it as data
// would double the file's total.
type Sums struct{ above [3]int64 }

// Repeats reports whether the amounts of a row are the sums of all rows above. An amount of 0 is an
// empty cell. labelled must return true as well. Any other row is added to the sums.
func (s *Sums) Repeats(amounts [3]int64, labelled func() bool) bool {
	equal := amounts != [3]int64{}
	for i, amount := range amounts {
		equal = equal && (amount == 0 || amount == s.above[i])
	}
	if equal && labelled() {
		return true
	}
	for i, amount := range amounts {
		s.above[i] += amount // beyond 64 bits, only the last 64 are compared
	}
	return false
}
