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
	// spelledOut has the usual names of currencies, with their codes or shared signs.
	spelledOut = map[string]string{
		"euro": "EUR", "euros": "EUR", "us dollar": "USD", "us dollars": "USD", "dollar": "$", "dollars": "$", "yen": "JPY",
	}
)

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

// SameAsset reports whether two texts name the same asset, as "€", "eur" and "Euro" do. A sign that
// several currencies share, such as $, names each of them.
func SameAsset(a, b string) bool {
	if strings.EqualFold(a, b) { // nearly all cells are
		return true
	}
	code := func(text string) string {
		return cmp.Or(Currency(text), spelledOut[strings.ToLower(Name(text))], Name(text))
	}
	a, b = code(a), code(b)
	return strings.EqualFold(a, b) || isSignOf(a, b) || isSignOf(b, a)
}

func isSignOf(sign, code string) bool {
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
