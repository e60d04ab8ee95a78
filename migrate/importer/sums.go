package importer

import (
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/render"
)

// shownStatuses is how many values of a column get a sum of their own.
const shownStatuses = 20

// Flow is the money of some rows. Credits and Debits are decimals of the ledger.
type Flow struct {
	Credits string `json:"credits"`
	Debits  string `json:"debits"`

	credits, debits big.Int
}

func (f *Flow) add(credit bool, units *big.Int) {
	if credit {
		f.credits.Add(&f.credits, units)
	} else {
		f.debits.Add(&f.debits, units)
	}
}

// finish formats the sums, whose units have so many places.
func (f *Flow) finish(places, scale uint32) {
	f.Credits, f.Debits = formatSum(&f.credits, places, scale), formatSum(&f.debits, places, scale)
}

func formatSum(units *big.Int, places, scale uint32) string {
	one := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(places)), nil)
	return new(big.Rat).SetFrac(units, one).FloatString(int(scale))
}

func (f *Flow) text() string { return fmt.Sprintf("in %s, out %s", f.Credits, f.Debits) }

// StatusSums adds up the rows by the values of a column that looks like a status.
type StatusSums struct {
	Column string       `json:"column"`
	Values []*StatusSum `json:"values"`

	mixed bool // the column is mostly about something else, so ordinary values share one sum
}

// StatusSum is the sum of the rows with one value, or with Other, of those whose value has no sum.
type StatusSum struct {
	Value string `json:"value"`
	Other bool   `json:"other,omitempty"`
	Rows  int64  `json:"rows"`
	Flow
}

// place returns the position of a value's sum in Values.
func (s *StatusSums) place(value string, ordinary bool) byte {
	at := slices.IndexFunc(s.Values, func(sum *StatusSum) bool { return !sum.Other && strings.EqualFold(sum.Value, value) })
	other := s.mixed && ordinary || len(s.Values) >= shownStatuses
	if at < 0 && other {
		value = ""
		at = slices.IndexFunc(s.Values, func(sum *StatusSum) bool { return sum.Other })
	}
	if at < 0 {
		at = len(s.Values)
		s.Values = append(s.Values, &StatusSum{Value: strings.Clone(value), Other: other})
	}
	return byte(at)
}

// addStatuses adds a row to the sums of its statuses. Its units may be finer than the ledger's.
func (s *Summary) addStatuses(next *row, units *big.Int) {
	for i, place := range []byte(next.statuses) {
		sum := s.Statuses[i].Values[place]
		sum.Rows++
		sum.add(next.credit, units)
	}
}

// finishStatuses formats the sums, and drops the columns that turned out to have no status.
func (s *Summary) finishStatuses(places uint32) {
	s.Statuses = slices.DeleteFunc(s.Statuses, func(column *StatusSums) bool {
		column.Values = slices.DeleteFunc(column.Values, func(sum *StatusSum) bool { return sum.Rows == 0 })
		for _, sum := range column.Values {
			sum.finish(places, s.scale)
		}
		return !slices.ContainsFunc(column.Values, func(sum *StatusSum) bool { return sum.Value != "" })
	})
}

func (s *StatusSum) describe(column string) string {
	value := fmt.Sprintf(" %.40q", s.Value)
	if s.Other {
		value = ", other values"
	}
	return fmt.Sprintf("%s%s: %s, %s", oneLine.Replace(column), value, render.Count(int(s.Rows), "row", "rows"), s.text())
}

// addUp adds the rows that will be sent to the summary. It runs after all bad rows are known.
func (r *run) addUp() error {
	p, places := r.plan, r.scale
	if r.Total {
		places += uint32(totalPlaces - r.Places(r.scale))
	}
	err := p.spool.each(false, func(next *row) error {
		if !p.badLines.has(next.line) {
			p.summary.add(next)
		}
		return nil
	})
	p.summary.Bad = int64(p.badCount)
	p.summary.finish(places)
	return err
}

// addUpNew tells the summary which rows took effect before, and what the others book.
func (r *run) addUpNew() error {
	s, applied := r.plan.summary, r.plan.appliedBefore
	s.AppliedBefore = int64(applied.count())
	if s.AppliedBefore == 0 && len(r.plan.refused) == 0 {
		return nil
	}
	s.AppliedBeforeLines = append(s.AppliedBeforeLines, applied.ranges(shownRanges)...)
	s.New = &Flow{}
	err := r.eachRow(func(next *row) error {
		if !applied.has(next.line) && !r.plan.refused.has(next.line) {
			s.New.add(next.credit, big.NewInt(next.units))
		}
		return nil
	})
	s.New.finish(r.scale, r.scale)
	return err
}
