package ledger

import (
	"math"
	"math/bits"
)

// available returns posted - held - floor, computed exactly in 128 bits and then limited to the
// range of int64. held >= 0, floor <= 0.
func (a *account) available() int64 {
	// Values are shifted up by 2^63, so that none is negative yet.
	const zero = 1 << 63
	// Minus floor, which adds at most 2^63.
	lo, hi := bits.Add64(uint64(a.posted)^zero, -uint64(a.floor), 0)
	lo, borrow := bits.Sub64(lo, uint64(a.held), 0)
	switch hi -= borrow; {
	case hi == math.MaxUint64: // below -2^63
		return math.MinInt64
	case hi > 0: // 2^63 or more
		return math.MaxInt64
	}
	return int64(lo ^ zero)
}

// add returns a + b, or false if the sum is out of range.
func add(a, b int64) (int64, bool) {
	c := a + b
	return c, (c > a) == (b > 0)
}

// sub returns a - b, or false if the difference is out of range.
func sub(a, b int64) (int64, bool) {
	c := a - b
	return c, (c < a) == (b > 0)
}

// saturatingSub returns a - b, limited to the range of int64.
func saturatingSub(a, b int64) int64 {
	if c, ok := sub(a, b); ok {
		return c
	}
	if b > 0 {
		return math.MinInt64
	}
	return math.MaxInt64
}

// saturatingAdd returns a + b, limited to the range of int64.
func saturatingAdd(a, b int64) int64 {
	if c, ok := add(a, b); ok {
		return c
	}
	if b < 0 {
		return math.MinInt64
	}
	return math.MaxInt64
}

// shareOf returns whole × part / of, rounded down. 0 <= whole, and 0 <= part <= of. It returns 0 if
// of is 0.
func shareOf(whole, part, of int64) int64 {
	if of == 0 {
		return 0
	}
	hi, lo := bits.Mul64(uint64(whole), uint64(part))
	share, _ := bits.Div64(hi, lo, uint64(of))
	return int64(share)
}
