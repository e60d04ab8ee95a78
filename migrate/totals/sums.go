package totals

import (
	"math/big"
	"strconv"
	"strings"
)

const (
	fractionDigits = 18
	one            = 1e18 // as a fraction
)

// decimal is a number with 18 decimal places. Unlike big.Rat, it is added without allocations.
type decimal struct {
	whole    int64
	fraction int64 // from 0 to one-1, so -0.25 is -1 and 0.75
}

// parseDecimal reads a cells.Number's text, and cuts off further decimals. It reports false if the
// number is too large.
func parseDecimal(text string) (decimal, bool) {
	unsigned, isNegative := strings.CutPrefix(text, "-")
	before, after, _ := strings.Cut(unsigned, ".")
	whole, err := strconv.ParseInt(before, 10, 64)
	d := decimal{whole: whole}
	for i := range fractionDigits {
		d.fraction *= 10
		if i < len(after) {
			d.fraction += int64(after[i] - '0')
		}
	}
	if isNegative {
		d = d.negated()
	}
	return d, err == nil
}

func (d decimal) plus(other decimal) decimal {
	d.whole += other.whole
	if d.fraction += other.fraction; d.fraction >= one {
		d.whole, d.fraction = d.whole+1, d.fraction-one
	}
	return d
}

func (d decimal) minus(other decimal) decimal { return d.plus(other.negated()) }

func (d decimal) negated() decimal {
	if d.fraction == 0 {
		return decimal{whole: -d.whole}
	}
	return decimal{-d.whole - 1, one - d.fraction}
}

func (d decimal) isZero() bool { return d == decimal{} }

func (d decimal) abs() decimal {
	if d.whole < 0 {
		return d.negated()
	}
	return d
}

// rounded rounds to a multiple of step, which is a fraction. It rounds a half away from zero.
func (d decimal) rounded(step int64) decimal {
	size := d.abs().plus(decimal{fraction: step / 2})
	size.fraction -= size.fraction % step
	if d.whole < 0 {
		return size.negated()
	}
	return size
}

// text rounds to places decimals, and drops the zeros after the second.
func (d decimal) text(places int) string {
	text := new(big.Rat).Add(big.NewRat(d.whole, 1), big.NewRat(d.fraction, one)).FloatString(places)
	cut := len(text) - max(0, places-2)
	return text[:cut] + strings.TrimRight(text[cut:], "0")
}

// sums are the sums of some rows: of both columns as they are written, of credits and of debits.
type sums struct {
	columns       [2]decimal
	in, out       decimal
	rows, nonZero int // all rows, and those whose amount is not 0
}

func (s *sums) add(other *sums) {
	s.columns[0], s.columns[1] = s.columns[0].plus(other.columns[0]), s.columns[1].plus(other.columns[1])
	s.in, s.out, s.rows = s.in.plus(other.in), s.out.plus(other.out), s.rows+other.rows
	s.nonZero += other.nonZero
}

func (s *sums) subtract(other *sums) {
	s.columns[0], s.columns[1] = s.columns[0].minus(other.columns[0]), s.columns[1].minus(other.columns[1])
	s.in, s.out, s.rows = s.in.minus(other.in), s.out.minus(other.out), s.rows-other.rows
	s.nonZero -= other.nonZero
}

func (s *sums) net() decimal { return s.in.minus(s.out) }

func (s *sums) isZero() bool { return s.in.isZero() && s.out.isZero() }

// A total may or may not include some rows, so a group adds its rows up in layers.
const (
	kept    = iota // movements
	leftOut        // rows that the user has removed
	unclear        // doubtful rows, and removed rows with a total's word
	layers
)

// group has the sums of adjacent rows. A total is right if it fits the first layer, the first two,
// or all three.
type group [layers]sums

func (g *group) add(other *group) {
	for layer := range g {
		g[layer].add(&other[layer])
	}
}

// since returns the rows that were added after the group was as start is.
func (g group) since(start *group) *group {
	for layer := range g {
		g[layer].subtract(&start[layer])
	}
	return &g
}
