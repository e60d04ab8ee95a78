package cells

import (
	"slices"
	"strings"
	"unicode"
)

// Words splits a column name or a label into words in lower case. Both "lineItem/CurrencyCode" and
// "line_item_currency_code" are line, item, currency and code. A currency sign is part of a word.
func Words(text string) []string {
	var spaced strings.Builder
	last := ' '
	for _, r := range Name(text) {
		if unicode.IsUpper(r) && unicode.IsLower(last) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		last = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r) })
}

// WordSet is a set of words or phrases in lower case.
type WordSet map[string]bool

// SetOf makes a set from a list that is separated by commas.
func SetOf(list string) WordSet {
	set := WordSet{}
	for phrase := range strings.SplitSeq(list, ",") {
		set[strings.TrimSpace(phrase)] = true
	}
	return set
}

// Has reports whether a word or phrase is in the set.
func (s WordSet) Has(word string) bool { return s[word] }

// HasAll reports whether there are words, and all of them are in the set.
func (s WordSet) HasAll(words []string) bool {
	return len(words) > 0 && !slices.ContainsFunc(words, func(word string) bool { return !s[word] })
}

// errorValues are what spreadsheets in English, German, French and Spanish write in place of a
// formula's result if the formula fails.
var errorValues = []string{
	"#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NUM!", "#NULL!", "#SPILL!", "#CALC!", "#ERROR!",
	"#NV", "#BEZUG!", "#WERT!", "#ZAHL!", "#VALEUR!", "#NOM?", "#N/D", "#¡REF!", "#¡VALOR!",
}

// Null reports whether a cell holds what databases export for a missing value.
func Null(text string) bool { return text == "NULL" || text == "null" || text == `\N` }

// EmptyAmount reports whether a cell has no amount. Accounting formats write a dash for 0.
func EmptyAmount(text string) bool { return text == "" || text == "-" || text == "–" || Null(text) }

// ErrorValue reports whether a cell holds a spreadsheet's error, such as #N/A.
func ErrorValue(text string) bool {
	return strings.HasPrefix(text, "#") && slices.Contains(errorValues, text)
}
