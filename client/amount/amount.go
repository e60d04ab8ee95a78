// Package amount converts amounts exactly between int64 minor units and decimal text. It never
// rounds: text with more decimal places than the scale is an error.
package amount

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// MaxScale is the largest number of decimal places.
const MaxScale = 18

// maxText bounds the text that Parse reads: a sign, 19 digits, a point, and many zeros.
const maxText = 64

// Errors of Parse, for errors.Is.
var (
	// ErrSyntax: the text is not a decimal number of the form -123.45.
	ErrSyntax = errors.New("not a decimal number")
	// ErrTooManyDecimals: the text has more decimal places than the scale.
	ErrTooManyDecimals = errors.New("too many decimals")
	// ErrRange: the amount does not fit 64 bits at this scale.
	ErrRange = errors.New("out of range")
	// ErrScale: the scale is above MaxScale.
	ErrScale = errors.New("scale out of range")
)

// Format writes units with exactly scale decimal places: Format(-5, 2) is "-0.05". A scale above
// MaxScale counts as MaxScale.
func Format(units int64, scale uint32) string {
	places := int(min(scale, MaxScale))
	magnitude := uint64(units)
	text := make([]byte, 0, len("-9223372036854775.808"))
	if units < 0 {
		magnitude, text = -magnitude, append(text, '-')
	}
	first := len(text)
	text = strconv.AppendUint(text, magnitude, 10)
	for len(text)-first <= places {
		text = slices.Insert(text, first, '0')
	}
	if places > 0 {
		text = slices.Insert(text, len(text)-places, '.')
	}
	return string(text)
}

// Parse reads decimal text, such as "12", "-0.5" or "+3.40", as minor units. Extra zeros are
// accepted ("1.50" at scale 1); any other extra digit causes ErrTooManyDecimals. Exponents,
// thousands separators and spaces are errors.
func Parse(text string, scale uint32) (int64, error) {
	if scale > MaxScale {
		return 0, fmt.Errorf("%w: %d, expected 0 to %d", ErrScale, scale, MaxScale)
	}
	if len(text) > maxText {
		return 0, fmt.Errorf("%w: %d characters, expected at most %d", ErrSyntax, len(text), maxText)
	}
	rest, negative := cutSign(text)
	whole, decimals, point := strings.Cut(rest, ".")
	lacksDigits := whole == "" || point && decimals == ""
	if lacksDigits || !isDigits(whole) || !isDigits(decimals) {
		return 0, fmt.Errorf("%w: %q, expected digits such as 12.34", ErrSyntax, text)
	}
	kept := decimals
	if len(kept) > int(scale) {
		kept = kept[:scale]
		if strings.Trim(decimals[scale:], "0") != "" {
			return 0, fmt.Errorf("%w: %q, expected at most %d decimal places", ErrTooManyDecimals, text, scale)
		}
	}
	units, ok := signed(whole+kept+strings.Repeat("0", int(scale)-len(kept)), negative)
	if !ok {
		return 0, fmt.Errorf("%w: %q, expected %s to %s", ErrRange, text, Format(math.MinInt64, scale), Format(math.MaxInt64, scale))
	}
	return units, nil
}

func cutSign(text string) (rest string, negative bool) {
	if text == "" {
		return text, false
	}
	switch text[0] {
	case '-':
		return text[1:], true
	case '+':
		return text[1:], false
	}
	return text, false
}

func isDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return true
}

// signed returns the value of digits, or false if it does not fit.
func signed(digits string, negative bool) (int64, bool) {
	limit := uint64(math.MaxInt64)
	if negative {
		limit++
	}
	var magnitude uint64
	for i := range len(digits) {
		digit := uint64(digits[i] - '0')
		if magnitude > (limit-digit)/10 {
			return 0, false
		}
		magnitude = magnitude*10 + digit
	}
	if negative {
		return -int64(magnitude), true
	}
	return int64(magnitude), true
}
