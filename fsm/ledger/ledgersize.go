package ledger

import (
	"cmp"
	"maps"
	"slices"
)

// AccountCount counts the accounts of each ledger in steps. The zero value has counted nothing.
type AccountCount struct {
	next     uint64 // slot
	byLedger map[uint32]uint64
}

// Size is the number of a ledger's accounts, including closed ones, but without system accounts.
type Size struct {
	Ledger   string
	Accounts uint64
}

// CountAccounts adds at most limit accounts to a count, and returns true once it is complete. It
// needs only shared access, and the state may change between two steps.
func (s *State) CountAccounts(c *AccountCount, limit uint64) (done bool) {
	if c.byLedger == nil {
		c.byLedger = map[uint32]uint64{}
	}
	for end := min(c.next+limit, s.accounts.Len()); c.next < end; c.next++ {
		if a := s.storedAccount(uint32(c.next)); a.flags&flagSystem == 0 {
			c.byLedger[a.ledger]++
		}
	}
	return c.next >= s.accounts.Len()
}

// LargestLedgers returns at most limit ledgers of a count, those with the most accounts first.
func (s *State) LargestLedgers(c *AccountCount, limit int) (largest []Size) {
	slots := slices.SortedFunc(maps.Keys(c.byLedger), func(a, b uint32) int {
		return cmp.Or(cmp.Compare(c.byLedger[b], c.byLedger[a]), cmp.Compare(a, b))
	})
	for _, slot := range slots[:min(len(slots), limit)] {
		largest = append(largest, Size{Ledger: string(decodeLedger(s.ledgers.Get(uint64(slot))).name), Accounts: c.byLedger[slot]})
	}
	return largest
}
