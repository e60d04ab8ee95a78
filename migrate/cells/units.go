package cells

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/doors/redis/decimals"
)

// Units say what the numbers of a source count.
type Units struct {
	// Unit, if set, is what 1 is in the source.
	Unit Unit `toml:"unit,omitempty"`
	// MinorUnits means that 1 is the ledger's smallest amount. MajorUnits confirms the default:
	// 1250 is 1250.00.
	MinorUnits bool `toml:"minor_units,omitempty"`
	MajorUnits bool `toml:"major_units,omitempty"`
	// Round rounds a fraction of the ledger's minor unit, and a half away from zero.
	Round bool `toml:"round,omitempty"`
}

// Check refuses settings that exclude each other.
func (u Units) Check() error {
	switch {
	case u.MinorUnits && u.MajorUnits:
		return errors.New("give --minor-units or --major-units, not both")
	case u.Unit != "" && u.MinorUnits:
		return errors.New("give --unit or --minor-units, not both")
	case u.Unit != "" && u.MajorUnits:
		return errors.New("give --unit or --major-units, not both")
	}
	return nil
}

// Converts reports whether Parse does more than amount.Parse.
func (u Units) Converts() bool { return u.Unit != "" || u.MinorUnits || u.Round }

// Decimals returns the decimal places of the source's unit, for a ledger of this scale.
func (u Units) Decimals(scale uint32) uint32 {
	if u.MinorUnits {
		return scale
	}
	return u.Unit.Decimals()
}

// Places returns how many decimals a number of the source may have, for a ledger of this scale. It
// is negative if the source's unit is finer than the ledger's.
func (u Units) Places(scale uint32) int { return int(scale) - int(u.Decimals(scale)) }

// Parse returns a number of the source in minor units. Its errors wrap those of amount.Parse.
func (u Units) Parse(text string, scale uint32) (int64, error) {
	if !u.Converts() {
		return amount.Parse(text, scale)
	}
	number, places := text, u.Places(scale)
	if places < 0 {
		number, places = u.Unit.ToWhole(text), int(scale)
	}
	units, err := decimals.Parse(number, uint32(places))
	if !errors.Is(err, amount.ErrTooManyDecimals) {
		return units, err
	}
	if exact, ok := new(big.Rat).SetString(number); ok && u.Round {
		return amount.Parse(exact.FloatString(places), uint32(places))
	}
	return 0, fmt.Errorf("%w: %.40q is not a whole number of minor units; --round rounds it", amount.ErrTooManyDecimals, text)
}

// UnitCheck finds out whether the amounts of a source may be in another unit than they are read in.
type UnitCheck struct {
	// OfPrices means that the amounts are prices, whose unit has a flag of its own.
	OfPrices bool

	// These are the first amounts, except 0, that are whole and that are not. padded has the first
	// whole amounts as they are written, by their number of decimals.
	whole, fractional string
	padded            map[int]string
}

// See examines an amount in plain decimal text.
func (c *UnitCheck) See(text string) {
	whole, decimals, _ := strings.Cut(text, ".")
	switch {
	case strings.Trim(text, "-0.") == "":
	case strings.Trim(decimals, "0") != "":
		c.fractional = cmp.Or(c.fractional, text)
	case c.padded[len(decimals)] == "":
		if c.padded == nil {
			c.whole, c.padded = whole, map[int]string{}
		}
		c.padded[len(decimals)] = text
	}
}

// withDecimals returns an amount whose decimals suggest that it counts the asset itself, or "". A
// column of floats writes 1250 cents as 1250.0, so zeros count only if the asset has as many
// decimals.
func (c *UnitCheck) withDecimals(scale uint32, asset string) string {
	if ofCurrency, isCurrency := currencyDecimals(asset); isCurrency && ofCurrency > 0 {
		scale = ofCurrency
	}
	if scale == 0 {
		return c.fractional
	}
	return cmp.Or(c.fractional, c.padded[int(scale)])
}

// ShowsMajorUnits reports whether the decimals of one amount suggest that it counts the asset
// itself.
func ShowsMajorUnits(text string, scale uint32, asset string) bool {
	var c UnitCheck
	c.See(text)
	return c.withDecimals(scale, asset) != ""
}

// HasDecimals reports whether the decimals of an amount suggest that it counts the asset itself.
func (c *UnitCheck) HasDecimals(scale uint32, asset string) bool {
	return c.withDecimals(scale, asset) != ""
}

// Warning says how the amounts are read, or returns "" if their unit is not in doubt. Scale and
// asset are the ledger's, or those of the prices.
func (c *UnitCheck) Warning(u Units, scale uint32, asset string) string {
	noun, flag := "amount", "--unit"
	if c.OfPrices {
		noun, flag = "price", "--price-unit"
	}
	read, decimal := UnitOf(u.Decimals(scale)), c.withDecimals(scale, asset)
	ofCurrency, isCurrency := currencyDecimals(asset)
	switch {
	case u.Unit != "" && decimal != "" && read.Decimals() > 0:
		return fmt.Sprintf("the %s %s has decimals, but %s %s reads it as %s", noun, decimal, flag, read, read.ToWhole(decimal))
	case scale == 0, u.MajorUnits, u.Unit != "":
	case u.MinorUnits && decimal != "":
		return fmt.Sprintf("the %s %s has decimals, but --minor-units reads 100.00 as %s. If it means 100.00, give %s 1",
			noun, decimal, amount.Format(100, scale), flag)
	case u.MinorUnits && c.whole != "" && isCurrency && scale > ofCurrency:
		meant := UnitOf(ofCurrency)
		return fmt.Sprintf("the ledger has more decimals than %s, so --minor-units reads %s as %s. If it means %s, give %s %s instead. "+
			"Otherwise, give %[5]s %[7]s", asset, c.whole, read.ToWhole(c.whole), meant.ToWhole(c.whole), flag, meant, read)
	case !u.MinorUnits && decimal == "" && c.whole != "":
		likely := LikelyUnit(scale, asset)
		return fmt.Sprintf("every %s is a whole number, so %s is read as %[2]s.%s. If it means %s, give %s %s. Otherwise, give %[5]s 1",
			noun, c.whole, strings.Repeat("0", int(scale)), likely.ToWhole(c.whole), flag, likely)
	}
	return ""
}
