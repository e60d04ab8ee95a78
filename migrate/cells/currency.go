package cells

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/text/currency"
)

var (
	// coins are common currencies that ISO 4217 does not list.
	coins = SetOf("BTC, ETH, USDT, USDC, EURC, PYUSD, DAI, SOL, XRP, LTC, DOGE, BNB, BCH, TRX, XLM, MATIC")
	// otherNames has the usual names of currencies in the singular, and their numbers in ISO 4217.
	otherNames = map[string]string{
		"euro": "EUR", "dollar": anyDollar, "us dollar": "USD", "united states dollar": "USD", "canadian dollar": "CAD",
		"australian dollar": "AUD", "yen": "JPY", "japanese yen": "JPY", "british pound": "GBP", "pound sterling": "GBP",
		"swiss franc": "CHF", "rmb": "CNY", "yuan": "CNY", "usd coin": "USDC", "bitcoin": "BTC", "ether": "ETH", "ethereum": "ETH",
		"840": "USD", "978": "EUR", "826": "GBP", "392": "JPY", "756": "CHF", "124": "CAD", "036": "AUD", "156": "CNY", "356": "INR",
	}
	// dollars leaves out the pesos, which have the sign $ too.
	dollars = SetOf("$, USD, CAD, AUD, NZD, SGD, HKD, TWD, USDC, USDT, PYUSD")
)

const anyDollar = "dollars"

// Currency returns the currency that a whole cell names by its code or sign, such as "cad" or "€",
// in the form of Number.Currency. It is empty if the cell is something else.
func Currency(text string) string {
	text = Name(text)
	for sign, code := range signs {
		if strings.EqualFold(sign, text) {
			return code
		}
	}
	code := strings.ToUpper(text)
	if _, err := currency.ParseISO(code); err == nil && code != "XXX" || coins.Has(code) {
		return code
	}
	return ""
}

// NamedCurrency is like Currency, but also reads "Japanese Yen", "840" and "USD - US Dollar".
func NamedCurrency(text string) string {
	if first, second, ok := strings.Cut(text, " - "); ok && SameAsset(first, second) {
		text = first
	}
	return cmp.Or(Currency(text), otherNames[singular(text)])
}

func singular(name string) string { return strings.TrimSuffix(strings.ToLower(Name(name)), "s") }

// IsCoin reports whether a code is that of a common currency that ISO 4217 does not list.
func IsCoin(code string) bool { return coins.Has(code) }

// SameAsset reports whether two texts can name the same asset, as "€", "eur" and "Euro" do. A name
// that several currencies share, such as $, can name each of them.
func SameAsset(a, b string) bool {
	if strings.EqualFold(a, b) { // nearly all cells are
		return true
	}
	codeA, codeB := NamedCurrency(a), NamedCurrency(b)
	if codeA == "" || codeB == "" {
		return codeA == codeB && singular(a) == singular(b)
	}
	return codeA == codeB || isSignOf(codeA, codeB) || isSignOf(codeB, codeA)
}

// IsShared reports whether a text is a name or a sign that several currencies share.
func IsShared(text string) bool {
	code := NamedCurrency(text)
	return code == anyDollar || sharedSign(code)
}

// WithoutAsset removes the asset's own name from the end of an amount, as in "5 credits".
func WithoutAsset(text, asset string) string {
	number, name, found := strings.CutLast(text, " ")
	if !found || strings.ContainsFunc(name, digit) || Currency(name) != "" || ReadMark(name) != Unmarked {
		return text
	}
	if singular(name) != singular(asset) {
		return text
	}
	return number
}

func isSignOf(sign, code string) bool {
	if sign == anyDollar {
		return dollars.Has(code)
	}
	if !sharedSign(sign) {
		return false
	}
	if unit, err := currency.ParseISO(code); err == nil {
		return strings.Contains(fmt.Sprint(currency.NarrowSymbol(unit)), sign)
	}
	return sign == "$" && coins.Has(code) && strings.Contains(code, "USD")
}

func sharedSign(sign string) bool { return sign == "$" || sign == "¥" || sign == "kr" }

// Fits reports whether the number can be an amount of the asset. If the asset is not a known
// currency, it may stand for any currency, unless both are codes of three letters.
func (n Number) Fits(asset string) bool {
	if n.Currency == "" || SameAsset(n.Currency, asset) {
		return true
	}
	return Currency(asset) == "" && (sharedSign(n.Currency) || len(n.Currency) != len(asset))
}
