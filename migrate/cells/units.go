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
	// MinorUnits means that 1250 is 12.50. MajorUnits confirms the default: 1250 is 1250.00.
	MinorUnits bool `toml:"minor_units,omitempty"`
	MajorUnits bool `toml:"major_units,omitempty"`
	// Round rounds a fraction of a minor unit, and a half away from zero.
	Round bool `toml:"round,omitempty"`
}

// Places returns how many decimals a number of the source may have, for a ledger of this scale.
func (u Units) Places(scale uint32) uint32 {
	if u.MinorUnits {
		return 0
	}
	return scale
}

// Parse returns a number of the source in minor units. Its errors wrap those of amount.Parse.
func (u Units) Parse(text string, scale uint32) (int64, error) {
	if !u.MinorUnits && !u.Round {
		return amount.Parse(text, scale)
	}
	places := u.Places(scale)
	units, err := decimals.Parse(text, places)
	if !errors.Is(err, amount.ErrTooManyDecimals) {
		return units, err
	}
	if exact, ok := new(big.Rat).SetString(text); ok && u.Round {
		return amount.Parse(exact.FloatString(int(places)), places)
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

// Warning says how the amounts are read, or returns "" if their unit is not in doubt.
func (c *UnitCheck) Warning(u Units, scale uint32) string {
	switch {
	case scale == 0, u.MajorUnits:
	case u.MinorUnits && c.decimal != "":
		return fmt.Sprintf("the amount %s has decimals, but --minor-units reads 100.00 as %s", c.decimal, amount.Format(100, scale))
	case !u.MinorUnits && c.decimal == "" && c.whole != "":
		units, _ := decimals.Parse(c.whole, 0) // the caller has read it as an amount
		return fmt.Sprintf("no amount has decimals, so %s is read as %[1]s.%s. If it means %s, give --minor-units. "+
			"Otherwise, --major-units turns this warning off", c.whole, strings.Repeat("0", int(scale)), amount.Format(units, scale))
	}
	return ""
}
