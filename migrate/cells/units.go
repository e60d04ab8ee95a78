package cells

import (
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

// OfPrices returns the units of prices. A price has its own currency, so Unit does not apply.
func (u Units) OfPrices() Units {
	u.Unit = ""
	return u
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
type UnitCheck struct{ whole, decimal string } // the first amount of each form, except 0

// See examines an amount in plain decimal text.
func (c *UnitCheck) See(text string) {
	first := &c.whole
	if strings.Contains(text, ".") {
		first = &c.decimal
	}
	if *first == "" && strings.Trim(text, "-0.") != "" {
		*first = text
	}
}

// Warning says how the amounts are read, or returns "" if their unit is not in doubt. Scale and
// asset are the ledger's.
func (c *UnitCheck) Warning(u Units, scale uint32, asset string) string {
	read := UnitOf(u.Decimals(scale))
	ofCurrency, isCurrency := currencyDecimals(asset)
	switch {
	case u.Unit != "" && c.decimal != "" && read.Decimals() > 0:
		return fmt.Sprintf("the amount %s has decimals, but --unit %s reads it as %s", c.decimal, read, read.ToWhole(c.decimal))
	case scale == 0, u.MajorUnits, u.Unit != "":
	case u.MinorUnits && c.decimal != "":
		return fmt.Sprintf("the amount %s has decimals, but --minor-units reads 100.00 as %s", c.decimal, amount.Format(100, scale))
	case u.MinorUnits && c.whole != "" && isCurrency && scale > ofCurrency:
		meant := UnitOf(ofCurrency)
		return fmt.Sprintf("the ledger has more decimals than %s, so --minor-units reads %s as %s. If it means %s, give --unit %s instead",
			asset, c.whole, read.ToWhole(c.whole), meant.ToWhole(c.whole), meant)
	case !u.MinorUnits && c.decimal == "" && c.whole != "":
		likely := LikelyUnit(scale, asset)
		return fmt.Sprintf("no amount has decimals, so %s is read as %[1]s.%s. If it means %s, give --unit %s. "+
			"Otherwise, --major-units turns this warning off", c.whole, strings.Repeat("0", int(scale)), likely.ToWhole(c.whole), likely)
	}
	return ""
}
