package ledger

import (
	"cmp"
	"slices"
)

// grantSorter sorts the lists of wallets after a restart.
type grantSorter struct {
	grants *grantTable
	keyed  []keyedGrant // reused for each list
}

// keyedGrant is a grant's slot with one number of its record.
type keyedGrant struct {
	key  int64
	slot uint32
}

func (s *grantSorter) sort(lists *grantLists) {
	s.sortBy(lists.all, offFirst, func(a, b keyedGrant) int { return cmp.Compare(uint64(a.key), uint64(b.key)) })
	s.sortBy(lists.byEnd, offGrantExpires, func(a, b keyedGrant) int {
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.slot, b.slot))
	})
	slices.SortFunc(lists.active, func(a, b uint32) int {
		x, y := s.grants.at(a), s.grants.at(b)
		return compareGrants(&x, &y)
	})
}

// sortBy sorts a list by the number at an offset of the records. A wallet's grants lie far apart,
// so it reads all numbers first, which lets the waits for memory overlap.
func (s *grantSorter) sortBy(list []uint32, offset int, compare func(a, b keyedGrant) int) {
	if len(list) < 2 {
		return
	}
	keyed := slices.Grow(s.keyed[:0], len(list))[:len(list)]
	for i, slot := range list {
		keyed[i] = keyedGrant{i64(s.grants.table.Get(uint64(slot))[offset:]), slot}
	}
	slices.SortFunc(keyed, compare)
	for i := range list {
		list[i] = keyed[i].slot
	}
	s.keyed = keyed
}
