package totals

import (
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
)

const (
	// maxGroups limits how many groups a total spans, unless it covers the whole table.
	maxGroups = 1000
	// maxTriesBelow limits how many rows that look like totals may be in the group below a total.
	maxTriesBelow = 10
)

// match describes the rows that add up to a candidate.
type match struct {
	rows    int  // 0: no rows do
	isBelow bool // they are below the candidate
	isRun   bool // they are directly above the candidate, but are not a whole group
	isAll   bool // they are all other rows, except the doubtful ones
	// hasLookalike means that one of the rows below is marked like the candidate.
	hasLookalike bool
}

// findMatch returns the adjacent rows that add up to the candidate at index i.
func (j *judge) findMatch(i int) match {
	c := j.candidates[i]
	if rows, layer := j.fit(c, &j.sum); rows > 0 {
		return match{rows: rows, isAll: j.isLast(c) && layer != unclear}
	}
	for k := len(j.starts) - 1; k >= max(0, len(j.starts)-maxGroups); k-- {
		if rows, _ := j.fit(c, j.sum.since(&j.starts[k])); rows > 0 {
			return match{rows: rows}
		}
	}
	if c.runAbove > 0 {
		return match{rows: c.runAbove, isRun: true}
	}
	if j.isLast(c) {
		return match{}
	}
	return j.findMatchBelow(i)
}

// findMatchBelow tries the rows down to one of the next candidates of the same sort, those down to
// the end, and all other rows.
func (j *judge) findMatchBelow(i int) match {
	c := j.candidates[i]
	var below group
	tries := 0
	for _, next := range j.candidates[i+1 : min(i+1+maxGroups, len(j.candidates))] {
		below.add(&next.above)
		if next.isMarkedLike(c) {
			if rows, _ := j.fit(c, &below); rows > 0 {
				return match{rows: rows, isBelow: true, hasLookalike: tries > 0}
			}
			if tries++; tries == maxTriesBelow {
				break
			}
		}
		below[kept].add(&next.amount)
	}
	rest := j.whole.since(&j.upTo)
	if rows, _ := j.fit(c, rest); rows > 0 {
		return match{rows: rows, isBelow: true}
	}
	rest.add(&j.sum)
	rows, _ := j.fit(c, rest)
	return match{rows: rows}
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

// fit returns how many rows of a group add up to a candidate, and the last layer that they need.
func (j *judge) fit(c *candidate, g *group) (rows, layer int) {
	var sum sums
	for layer := range g {
		if g[layer].rows == 0 {
			continue
		}
		if sum.add(&g[layer]); j.isSum(c, &sum) {
			return sum.rows, layer
		}
	}
	return 0, 0
}

// isSum reports whether a candidate has the sum of some rows. The sign of a possible movement
// counts: a debit of the whole balance is not the sum of the rows above.
func (j *judge) isSum(c *candidate, of *sums) bool {
	if c.ignoresSign() {
		return j.differingColumn(c, of) < 0
	}
	if c.amount.net().rounded(j.step).isZero() && !c.isAnonymous() {
		return false
	}
	isColumnSum := func(i int) bool { return c.amount.columns[i].isZero() || j.same(c.amount.columns[i], of.columns[i]) }
	isDebitByKind := c.isDebit && j.Amounts[1] < 0
	hasColumnSums := !c.amount.isZero() && !isDebitByKind && isColumnSum(0) && isColumnSum(1)
	return hasColumnSums || j.same(c.amount.net(), of.net())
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

// differingColumn returns the index of an amount that is neither the sum of its column nor the
// balance of the rows, or -1. It ignores signs. "Total credits" or "Total fees" may mean one
// direction.
func (j *judge) differingColumn(c *candidate, of *sums) int {
	for i, column := range j.Amounts {
		stated := c.amount.columns[i].abs()
		isEmpty := stated.isZero() && !c.amount.isZero()
		if column < 0 || isEmpty {
			continue
		}
		fitting := []decimal{of.columns[i].abs(), of.net().abs()}
		if c.word == cells.TotalInName || c.namesDirection() {
			fitting = append(fitting, of.in, of.out)
		}
		if !slices.ContainsFunc(fitting, func(sum decimal) bool { return j.same(stated, sum) }) {
			return i
		}
	}
	return -1
}

// same reports whether two amounts are equal after rounding.
func (j *judge) same(a, b decimal) bool { return a.rounded(j.step) == b.rounded(j.step) }
