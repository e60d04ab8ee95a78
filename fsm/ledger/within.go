package ledger

import (
	"slices"

	. "github.com/ballastdb/ballast/fsm/format"
)

// WithinWindow is the largest number of operations that Within takes. Their lookups are enough to
// keep memory busy, and still fit on the stack.
const WithinWindow = 16

// Within reports whether each Debit and Credit that the operations name is an account of one of the
// ledgers. It looks the accounts up in the rounds of lookAhead, so that the waits for memory
// overlap.
func (s *State) Within(ledgers []string, ops []Operation) bool {
	var window [WithinWindow]namedAccounts
	named := window[:len(ops)]
	s.loadIndex(ops, named)
	s.loadBeyond(named)
	s.loadAccounts(named)

	allowed := s.ledgers.Len() // the ledger that passed last; at first, no ledger's slot
	isWithin := func(id []byte, l *lookup) bool {
		if len(id) == 0 {
			return true
		}
		slot, exists := s.findAt(id, l)
		if !exists {
			return false
		}
		ledger := uint64(le.Uint32(s.accounts.Get(uint64(slot))[offAccountLedger:]))
		if ledger != allowed && !slices.Contains(ledgers, string(decodeLedger(s.ledgers.Get(ledger)).name)) {
			return false
		}
		allowed = ledger
		return true
	}
	for i := range ops {
		if !isWithin(ops[i].Debit, &named[i].debit) || !isWithin(ops[i].Credit, &named[i].credit) {
			return false
		}
	}
	return true
}
