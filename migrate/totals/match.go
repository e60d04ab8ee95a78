package totals

import (
	"math"
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
)

const (
	// maxGroups limits how many groups a total spans, unless it covers the whole table.
	maxGroups = 1000
	// maxTriesBelow limits how many rows that look like totals may be in the group below a total.
	maxTriesBelow = 10
	// maxRounding is by how many units of its last decimal a labelled total may be off.
	maxRounding = 3
	// far is a difference that no rounding explains.
	far = math.MaxInt64
)

// match describes the rows that add up to a candidate.
type match struct {
	rows       int  // 0: no rows do
	isBelow    bool // they are below the candidate
	isRun      bool // they are directly above the candidate, but are not a whole group
	isAll      bool // they are all other rows, except the doubtful ones
	hasUnclear bool // doubtful rows are among them
	// difference is how far the candidate is from their sum, as a decimal's fraction.
	difference int64
}

// findMatch returns the adjacent rows that add up to the candidate at index i, within a tolerance.
func (j *judge) findMatch(i int, tolerance int64) match {
	c := j.candidates[i]
	if c.isComplete && !c.isDeclared {
		return match{}
	}
	if m := j.fit(c, &j.sum, tolerance); m.rows > 0 {
		m.isAll = j.isLast(c) && !m.hasUnclear
		return m
	}
	for k := len(j.starts) - 1; k >= max(0, len(j.starts)-maxGroups); k-- {
		if m := j.fit(c, j.sum.since(&j.starts[k]), tolerance); m.rows > 0 {
			return m
		}
	}
	if c.runAbove.difference <= tolerance && c.standsOut() {
		return c.runAbove
	}
	if j.isLast(c) {
		return match{}
	}
	return j.findMatchBelow(i, tolerance)
}

// findMatchBelow tries the rows down to one of the next candidates of the same sort, those down to
// the end, and all other rows.
func (j *judge) findMatchBelow(i int, tolerance int64) match {
	c := j.candidates[i]
	var below group
	tries := 0
	for _, next := range j.candidates[i+1 : min(i+1+maxGroups, len(j.candidates))] {
		below.add(&next.above)
		if next.isMarkedLike(c) {
			if m := j.fit(c, &below, tolerance); m.rows > 0 {
				m.isBelow = true
				return m
			}
			if tries++; tries == maxTriesBelow {
				break
			}
		}
		below[kept].add(&next.amount)
	}
	if m := j.fit(c, j.whole.since(&j.upTo), tolerance); m.rows > 0 {
		m.isBelow = true
		return m
	}
	return j.fitAllOthers(c, tolerance)
}

func (j *judge) fitAllOthers(c *candidate, tolerance int64) match {
	others := j.whole.since(&j.upTo)
	others.add(&j.sum)
	return j.fit(c, others, tolerance)
}

// isMarkedLike reports whether the row may begin the next group, if first begins a group.
func (c *candidate) isMarkedLike(first *candidate) bool {
	if c.declaration == Total && first.declaration == Total {
		return true
	}
	if first.hasWord() {
		return c.hasWord()
	}
	return c.isMarked() && !c.hasWord() && c.keys&first.lacksBelow == 0
}

// fit matches a candidate with the first layers of a group that add up to it.
func (j *judge) fit(c *candidate, g *group, tolerance int64) match {
	var sum sums
	for layer := range g {
		sum.add(&g[layer])
		if g[layer].rows == 0 || sum.nonZero < 2 && !c.standsOut() {
			continue
		}
		if difference := j.difference(c, &sum); difference <= tolerance {
			return match{rows: max(1, sum.nonZero), hasUnclear: layer == unclear, difference: difference}
		}
	}
	return match{}
}

// difference returns how far a candidate is from the sum of some rows. The sign of a possible
// movement counts: a debit of the whole balance is not the sum of the rows above.
func (j *judge) difference(c *candidate, of *sums) int64 {
	if c.ignoresSign() {
		return max(j.unsignedDifference(c, of, 0), j.unsignedDifference(c, of, 1))
	}
	if j.distance(c.amount.net(), decimal{}) == 0 && !c.isAnonymous() {
		return far
	}
	ofNet := j.distance(c.amount.net(), of.net())
	isDebitByKind := c.isDebit && j.Amounts[1] < 0
	if c.amount.isZero() || isDebitByKind {
		return ofNet
	}
	var ofColumns int64
	for i, stated := range c.amount.columns {
		if !stated.isZero() {
			ofColumns = max(ofColumns, j.distance(stated, of.columns[i]))
		}
	}
	return min(ofNet, ofColumns)
}

var directions = cells.SetOf("credits, debits")

// ignoresSign reports whether the row is too incomplete to have a direction, or names one in words.
func (c *candidate) ignoresSign() bool {
	if !c.hasWord() {
		return c.declaration == Total
	}
	lacksSomething := c.hasAccountField || c.isIncomplete || c.lacksAbove != 0
	isIncompleteTotal := c.isAnonymous() && lacksSomething
	return c.declaration == Total || isIncompleteTotal || c.namesDirection()
}

func (c *candidate) namesDirection() bool {
	return c.word == cells.ClearlyTotal && slices.ContainsFunc(cells.Words(c.text), directions.Has)
}

// unsignedDifference returns how far the amount in column i is from the sum of that column or the
// balance of the rows. "Total credits" or "Total fees" may mean one direction.
func (j *judge) unsignedDifference(c *candidate, of *sums, i int) int64 {
	stated := c.amount.columns[i].abs()
	isEmpty := stated.isZero() && !c.amount.isZero()
	if j.Amounts[i] < 0 || isEmpty {
		return 0
	}
	nearest := min(j.distance(stated, of.columns[i].abs()), j.distance(stated, of.net().abs()))
	if c.word == cells.TotalInName || c.namesDirection() {
		return min(nearest, j.distance(stated, of.in), j.distance(stated, of.out))
	}
	return nearest
}

// distance returns how far apart two amounts are, as a decimal's fraction. It is 0 if they are
// equal after rounding.
func (s *scanner) distance(a, b decimal) int64 {
	if step := lastDecimal(s.Places); a.rounded(step) == b.rounded(step) {
		return 0
	}
	apart := a.minus(b).abs()
	if apart.whole < 0 || apart.whole > maxRounding { // a sum that has overflowed is negative
		return far
	}
	return apart.whole*one + apart.fraction
}

// lastDecimal returns one unit of a number's last decimal, as a decimal's fraction.
func lastDecimal(places int) int64 { return int64(math.Pow10(fractionDigits - places)) }
