package ledger

import (
	"cmp"
	"slices"
)

// stretches adds up stretches of a line of debts. It has their ends in the order of the line. A
// change costs one step for each later end, and new debt lies last.
type stretches []boundary

// boundary is a position at which stretches begin or end. From there to the next boundary, the
// length of all stretches before a position x is open × x - offset. The terms may wrap around.
type boundary struct{ at, open, offset int64 }

// add adds a stretch, or takes it out if sign is -1.
func (s stretches) add(from, to, sign int64) stretches { return s.addEnd(from, sign).addEnd(to, -sign) }

func (s stretches) addEnd(at, opens int64) stretches {
	i, found := s.search(at)
	if !found {
		b := s.before(i)
		b.at = at
		s = slices.Insert(s, i, b)
	}
	for ; i < len(s); i++ {
		s[i].open += opens
		s[i].offset += opens * at
	}
	return s
}

// beyond returns the length of all that lies beyond a position.
func (s stretches) beyond(at int64) int64 {
	i, _ := s.search(at)
	b, whole := s.before(i), -s.before(len(s)).offset
	return whole - (b.open*at - b.offset)
}

func (s stretches) search(at int64) (place int, found bool) {
	return slices.BinarySearchFunc(s, at, func(b boundary, at int64) int { return cmp.Compare(b.at, at) })
}

// before returns the boundary before a place, or the zero value.
func (s stretches) before(place int) boundary {
	if place == 0 {
		return boundary{}
	}
	return s[place-1]
}
