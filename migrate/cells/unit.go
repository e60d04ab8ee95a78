package cells

import (
	"fmt"
	"math/big"
	"regexp"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
)

// Unit is what 1 is in a source: "1", or a power of ten below it, such as "0.01" for cents. The
// empty Unit converts nothing. A Unit is the value of a flag, and a field of a mapping.
type Unit string

var (
	unitText = regexp.MustCompile(`^(?:1(?:\.0*)?|0?\.(0*1)0*)$`)
	// numberText limits the exponent, which keeps the arithmetic small.
	numberText = regexp.MustCompile(`^[+-]?(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]{1,3})?$`)
)

// UnitOf returns the unit with so many decimal places.
func UnitOf(decimals uint32) Unit { return Unit(amount.Format(1, decimals)) }

// LikelyUnit returns what the whole numbers of a source most likely count, if they do not count the
// asset itself. That is the currency's minor unit, or else the ledger's.
func LikelyUnit(scale uint32, asset string) Unit {
	if decimals, isCurrency := currencyDecimals(asset); isCurrency && decimals > 0 {
		return UnitOf(min(decimals, scale))
	}
	return UnitOf(scale)
}

func currencyDecimals(asset string) (decimals uint32, isCurrency bool) {
	return client.CurrencyScale(strings.ToUpper(asset))
}

// Decimals returns the unit's decimal places.
func (u Unit) Decimals() uint32 { return uint32(max(0, len(u)-len("0."))) }

// Set parses a unit.
func (u *Unit) Set(text string) error {
	parts := unitText.FindStringSubmatch(text)
	if parts == nil || len(parts[1]) > amount.MaxScale {
		return fmt.Errorf("the unit must be 1, 0.1, 0.01 and so on, with at most %d decimal places", amount.MaxScale)
	}
	*u = UnitOf(uint32(len(parts[1])))
	return nil
}

// UnmarshalText is like Set.
func (u *Unit) UnmarshalText(text []byte) error { return u.Set(string(text)) }

// String returns the unit as a decimal.
func (u Unit) String() string { return string(u) }

// Type implements pflag.Value.
func (u Unit) Type() string { return "string" }

// ToWhole converts a number of this unit to a number of the asset: 1250 cents are 12.50. It leaves
// a text that is no number as it is.
func (u Unit) ToWhole(number string) string { return movePoint(number, -int(u.Decimals())) }

// FromWhole is the reverse of ToWhole.
func (u Unit) FromWhole(number string) string { return movePoint(number, int(u.Decimals())) }

// movePoint multiplies a number by a power of ten, exactly.
func movePoint(number string, right int) string {
	if right == 0 || !numberText.MatchString(number) {
		return number
	}
	if !plain(number) {
		exact, _ := new(big.Rat).SetString(number) // it matches numberText
		places, _ := exact.FloatPrec()
		number = exact.FloatString(places)
	}
	unsigned, isNegative := strings.CutPrefix(number, "-")
	whole, decimals, _ := strings.Cut(unsigned, ".")
	padding := strings.Repeat("0", max(right, -right))
	digits, point := padding+whole+decimals, len(padding)+len(whole)+right
	digits += padding[:max(0, point-len(digits))]
	number = strings.TrimLeft(digits[:point-1], "0") + digits[point-1:point]
	if point < len(digits) {
		number += "." + digits[point:]
	}
	if isNegative {
		return "-" + number
	}
	return number
}
