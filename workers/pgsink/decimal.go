package pgsink

import (
	"math/big"

	"github.com/jackc/pgx/v5/pgtype"
)

// decimal is an amount for a numeric column, with all decimal places of its scale. The zero value
// is null.
type decimal struct {
	units int64
	scale uint32
	valid bool
}

func numeric(units int64, scale uint32) decimal { return orNone(true, units, scale) }

// orNone returns a number, or null if there is none.
func orNone(is bool, units int64, scale uint32) decimal { return decimal{units, scale, is} }

// NumericValue implements pgtype.NumericValuer, so that a decimal can be a statement's parameter.
func (n decimal) NumericValue() (pgtype.Numeric, error) {
	if !n.valid {
		return pgtype.Numeric{}, nil
	}
	return pgtype.Numeric{Int: big.NewInt(n.units), Exp: -int32(n.scale), Valid: true}, nil
}
