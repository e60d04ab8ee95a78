package cells

import (
	"slices"
	"strings"
)

// sumLabels are the words that people put beside the sums below a table.
var sumLabels = []string{
	"total", "totals", "grand total", "subtotal", "sum", "sums", "summe", "gesamt", "gesamtsumme", "endsumme", "zwischensumme",
	"somme", "total général", "totale", "totaal", "suma", "razem", "totalt", "итого", "gesamtbetrag", "gesamtergebnis",
}

// SumLabel reports whether a cell is the label of a sum, such as "Total:".
func SumLabel(text string) bool {
	if strings.ContainsFunc(text, digit) { // nearly all ids and dates do
		return false
	}
	label := strings.TrimFunc(Name(text), func(r rune) bool { return r == ':' || r == '*' || blank(r) })
	return slices.Contains(sumLabels, strings.ToLower(label))
}

// TotalLabel says how clearly a text names a total.
type TotalLabel int

// Labels, from the weakest to the clearest.
const (
	NoTotal      TotalLabel = iota
	TotalInName             // "Total Fitness" or "Europe Total"
	TotalOrName             // "Total", which is also a chain of filling stations
	ClearlyTotal            // "Total balance", "Total:" or "Subtotal Europe"
)

var (
	// sumStems are parts of all labels. They spare nearly all cells the split into words.
	sumStems = []string{"tota", "sum", "gesamt", "somme", "razem", "итого"}
	// totalFillers may stand beside the label of a total, as in "Total for the month".
	totalFillers = SetOf(`for, the, all, this, to, amount, net, period, month, monthly, year, q, statement, accounts, customers,
		transactions, credits, debits, balance, balances, sub, due, für, monat, betrag, umsätze, januar, februar, märz, mai, juni, juli,
		oktober, dezember`)
	// DateWords may stand beside a label, as in "Balance as of 31 March".
	DateWords = SetOf(`as, of, at, on, per, am, vom, zum, au, al, jan, feb, mar, apr, may, jun, jul, aug, sep, oct, nov, dec,
		january, february, march, april, june, july, august, september, october, november, december`)
)

// mayHaveStem reports whether a text has two letters that all of sumStems have: "ta", "um", "am",
// "mm", "em" or a Cyrillic one. It spares ids, dates and most names any allocation.
func mayHaveStem(text string) bool {
	const lowerCase, cyrillic = 0x20, 0xD0
	for i := 1; i < len(text); i++ {
		first, second := text[i-1]|lowerCase, text[i]|lowerCase
		endsInM := second == 'm' && strings.IndexByte("uame", first) >= 0
		isTA := first == 't' && second == 'a'
		if endsInM || isTA || text[i-1] == cyrillic {
			return true
		}
	}
	return false
}

// ReadTotalLabel judges the text of a cell.
func ReadTotalLabel(text string) TotalLabel {
	if !mayHaveStem(text) {
		return NoTotal
	}
	text = strings.ToLower(Name(text))
	if !slices.ContainsFunc(sumStems, func(stem string) bool { return strings.Contains(text, stem) }) {
		return NoTotal
	}
	words := Words(text)
	rest := slices.DeleteFunc(slices.Clone(words), func(word string) bool {
		return DateWords.Has(word) || totalFillers.Has(word) || Currency(word) != ""
	})
	first, last := words[0], words[len(words)-1]
	isName := last == "sum" || last == "suma" // also of people
	mayBeName := first == "total" || isName
	switch {
	case !strings.Contains(text, " ") && strings.ContainsAny(text, "0123456789_@"): // an id
	case len(words) == 1 && mayBeName && !strings.HasSuffix(text, ":"):
		return TotalOrName
	case len(words) > 1 && isName && first != "subtotal":
		return TotalInName
	case SumLabel(strings.Join(rest, " ")), first == "subtotal", last == "subtotal", first == "zwischensumme":
		return ClearlyTotal
	case SumLabel(first), SumLabel(last):
		return TotalInName
	}
	return NoTotal
}
