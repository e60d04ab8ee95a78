package reconcile

import (
	"errors"
	"math/big"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/doors/redis/decimals"
)

// A book that keeps floats has balances such as 38037.83000000004 or -2.8e-14. They are compared
// exactly as they are written, so they need a tolerance.

// parseBalance reads a number that may have an exponent, or more decimals than the ledger.
func parseBalance(text string, scale uint32) (balance, error) {
	units, err := decimals.Parse(text, scale)
	if !errors.Is(err, amount.ErrTooManyDecimals) {
		return balance{units: units}, err
	}
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return balance{}, err
	}
	units, err = amount.Parse(exact.FloatString(int(scale)), scale)
	return balance{units: units, unrounded: text}, err
}

// SetFineTolerance sets a tolerance above 0 that has more decimals than Scale. It reports whether
// the text is such a number.
func (o *Options) SetFineTolerance(text string) bool {
	tolerance, err := parseBalance(text, o.Scale)
	if err != nil || tolerance.unrounded == "" || tolerance.exact(o.Scale).Sign() < 0 {
		return false
	}
	o.Tolerance, o.fineTolerance = tolerance.units, text
	return true
}

// HasTolerance reports whether balances may differ at all.
func (o *Options) HasTolerance() bool { return o.Tolerance > 0 || o.fineTolerance != "" }

// tolerates reports whether two balances agree.
func (o *Options) tolerates(ours int64, theirs balance) bool {
	if theirs.unrounded == "" && o.fineTolerance == "" {
		return distance(ours, theirs.units) <= uint64(o.Tolerance)
	}
	off := new(big.Rat).Sub(balance{units: ours}.exact(o.Scale), theirs.exact(o.Scale))
	return off.Abs(off).Cmp(balance{units: o.Tolerance, unrounded: o.fineTolerance}.exact(o.Scale)) <= 0
}

// exact returns the balance in major units; 0 if it is absent.
func (b balance) exact(scale uint32) *big.Rat {
	if value, ok := new(big.Rat).SetString(b.text(scale)); ok {
		return value
	}
	return new(big.Rat)
}
