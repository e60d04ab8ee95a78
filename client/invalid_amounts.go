package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client/amount"
)

// minorUnits marks an amount among the arguments of invalidf.
type minorUnits int64

// priceUnits does the same for money, whose currency may have its own decimals.
type priceUnits struct {
	units    int64
	currency string
}

// String returns the minor units, as a Go program has written them.
func (p priceUnits) String() string { return fmt.Sprint(p.units) }

// wording is what an InvalidError's problem was made of.
type wording struct {
	format string
	args   []any
	// position is that of the operation in its call.
	position int
}

// InDecimals rewrites the amounts in an *InvalidError as decimals, for a program whose users write
// decimals. scales has the scale of each operation of the call that failed. Any other error is
// returned as it is.
func InDecimals(err error, scales ...uint32) error {
	invalid, is := errors.AsType[*InvalidError](err)
	if !is || invalid.wording == nil || invalid.wording.position >= len(scales) {
		return err
	}
	return &InvalidError{Field: invalid.Field, Problem: invalid.wording.inDecimals(scales[invalid.wording.position])}
}

func (w *wording) inDecimals(scale uint32) string {
	args := slices.Clone(w.args)
	for i, arg := range args {
		switch money := arg.(type) {
		case minorUnits:
			args[i] = amount.Format(int64(money), scale)
		case priceUnits:
			decimals, differs := CurrencyScale(money.currency)
			if !differs {
				decimals = scale
			}
			args[i] = amount.Format(money.units, decimals)
		}
	}
	return fmt.Sprintf(strings.ReplaceAll(w.format, " minor units", ""), args...)
}
