package console

import (
	"fmt"
	"html"
	"html/template"
	"regexp"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
)

// keptDecimals is how many decimals an amount keeps even if they are zeros, as in 12.50.
const keptDecimals = 2

// trimZeros drops the needless zeros of an amount: 12.500000 becomes 12.50. It never rounds.
func trimZeros(text string) string {
	whole, fraction, _ := strings.Cut(text, ".")
	if len(fraction) <= keptDecimals {
		return text
	}
	return whole + "." + fraction[:keptDecimals] + strings.TrimRight(fraction[keptDecimals:], "0")
}

var decimal = regexp.MustCompile(`\d+\.\d+`)

// trimAmounts drops needless zeros in a sentence. The sentence must not contain a caller's text.
func trimAmounts(sentence string) string { return decimal.ReplaceAllStringFunc(sentence, trimZeros) }

// amountText writes minor units for people.
func amountText(units int64, scale uint32) string { return trimZeros(amount.Format(units, scale)) }

// money writes minor units into a page.
func money(units int64, scale uint32) template.HTML { return grouped(amountText(units, scale)) }

// grouped separates the thousands of a number visually, and dims the digits after the cents unless
// they are all that it has. When copied, the text is still a number for commands and spreadsheets.
func grouped(number string) template.HTML {
	digits := strings.TrimLeft(number, "+-")
	whole, fraction, _ := strings.Cut(digits, ".")
	var out strings.Builder
	out.WriteString(strings.TrimSuffix(number, digits))
	for len(whole) > 3 {
		n := (len(whole)-1)%3 + 1
		out.WriteString(`<span class="thousands">` + html.EscapeString(whole[:n]) + `</span>`)
		whole = whole[n:]
	}
	out.WriteString(html.EscapeString(whole))
	switch belowCent := strings.HasPrefix(digits, "0.00"); {
	case len(fraction) > keptDecimals && !belowCent:
		out.WriteString("." + html.EscapeString(fraction[:keptDecimals]))
		out.WriteString(`<span class="fine">` + html.EscapeString(fraction[keptDecimals:]) + `</span>`)
	case fraction != "":
		out.WriteString("." + html.EscapeString(fraction))
	}
	return template.HTML(out.String()) // escaped above
}

// decimals returns the number of decimals of an amount.
func decimals(text string) int {
	_, fraction, _ := strings.Cut(text, ".")
	return len(fraction)
}

// aligned writes an amount into a column whose longest amount has so many decimals. Blank space
// stands for the dropped zeros, so that the decimal points line up.
func aligned(text string, most int) template.HTML {
	missing := most - decimals(text)
	if text == "" || missing <= 0 {
		return grouped(text)
	}
	const form = `<span class="pad" data-zeros="%s"></span>`
	zeros := strings.Repeat("0", missing)
	if decimals(text) == 0 {
		zeros = "." + zeros
	}
	return grouped(text) + template.HTML(fmt.Sprintf(form, zeros)) // zeros only
}
