package totals

import (
	"fmt"
	"slices"
)

// Two marks are too common to make a candidate: a total's word that many adjacent rows repeat, and
// the lack of a numbered text such as "Invoice 17". A sum with such a mark only causes a warning.

// faintSum is such a row, and the rows that add up to it.
type faintSum struct {
	line  int
	match match
}

// stretch is adjacent rows that have a numbered text in one column.
type stretch struct {
	above recentRow
	sum   decimal
	rows  int
}

// seeFaintMarks takes a row before it is added to the recent rows.
func (s *scanner) seeFaintMarks(c *candidate) {
	row := c.asRecentRow()
	for i := range s.keys.columns {
		present := &s.stretches[i]
		if c.numbered&(1<<i) != 0 {
			present.sum, present.rows = present.sum.plus(row.net), present.rows+1
			continue
		}
		s.endStretch(present, row)
	}
	if c.repeats >= maxNesting {
		s.watchUntil = s.count + maxRun
	}
	if s.count < s.watchUntil {
		s.findRepeatingSums(row)
	}
}

// endStretch compares a stretch with the rows around it, and begins the next one.
func (s *scanner) endStretch(ended *stretch, below recentRow) {
	if ended.rows > 0 {
		s.noteIfSum(ended.above, ended.sum, match{rows: ended.rows, isBelow: true})
		s.noteIfSum(below, ended.sum, match{rows: ended.rows})
	}
	*ended = stretch{above: below}
}

// findRepeatingSums compares the runs of several rows that end at the row, or directly above it,
// with the adjacent row, if that has a total's word.
func (s *scanner) findRepeatingSums(row recentRow) {
	var sum decimal
	for rows := 1; rows <= min(s.count, maxRun); rows++ {
		earlier := s.recent[(s.count-rows)%maxRun]
		if earlier.hasWord && rows > 1 {
			s.noteIfSum(earlier, sum.plus(row.net), match{rows: rows, isBelow: true})
		}
		if sum = sum.plus(earlier.net); row.hasWord && rows > 1 {
			s.noteIfSum(row, sum, match{rows: rows})
		}
	}
}

func (s *scanner) noteIfSum(row recentRow, sum decimal, m match) {
	if row.net == sum && !sum.isZero() {
		s.faintSums = append(s.faintSums, faintSum{row.line, m})
	}
}

// addFaintSums adds a warning for each faint sum that has no finding or declaration. If each equals
// only one row, they are chance.
func (s *scanner) addFaintSums(found []Finding) []Finding {
	if !slices.ContainsFunc(s.faintSums, func(f faintSum) bool { return f.match.rows > 1 }) {
		return found
	}
	isSettled := map[int]bool{}
	for _, f := range found {
		isSettled[f.Line] = true
	}
	for _, line := range s.MovementLines {
		isSettled[line] = true
	}
	for _, f := range s.faintSums {
		if !isSettled[f.line] {
			found = append(found, Finding{f.line, Movement, Movement, fmt.Sprintf("line %d %s", f.line, f.match.text())})
		}
		isSettled[f.line] = true
	}
	return found
}
