package format

import (
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

const seedChain = 0x636861696e // "chain"

// chain returns the journal's hash after an entry, from the hash before it and the entry's bytes
// without the link. It uses words instead of a Digest so that they stay in registers: each entry
// has to wait for the previous entry's hash.
func chain(before0, before1 uint64, body []byte) (uint64, uint64) {
	lo, hi := page.Hash(seedChain, body)
	return page.HashWords(seedChain, before0, before1, lo, hi)
}

// Chain follows the journal's hash while entries are read back. The zero value is the start of the
// journal. Each entry carries only the low half of the hash. State.JournalHash returns all of it.
type Chain struct {
	// Hash after the last verified entry.
	Hash page.Digest
	// Sequence of the last verified entry.
	Sequence uint64
}

// Step checks that b begins with the next entry in the chain, and returns its length. It checks
// length, sequence number and link, which proves that the bytes are the ones that were written. If
// it fails, the error wraps ErrEntryShort or ErrEntryCorrupt, and the chain has not moved.
func (c *Chain) Step(b []byte) (int, error) {
	n, err := EntryLen(b)
	if err == nil && len(b) < n {
		err = ErrEntryShort
	}
	if err != nil {
		return 0, fmt.Errorf("after entry %d: %w", c.Sequence, err)
	}
	if sequence := le.Uint64(b[8:]); sequence != c.Sequence+1 {
		return 0, fmt.Errorf("after entry %d: %w", c.Sequence, corrupt("sequence %d", sequence))
	}
	lo, hi := chain(c.Hash[0], c.Hash[1], b[:n-linkBytes])
	if link := le.Uint64(b[n-linkBytes:]); lo != link {
		return 0, fmt.Errorf("entry %d: %w", c.Sequence+1, corrupt("its link is %016x, but the hash chain requires %016x", link, lo))
	}
	c.Hash, c.Sequence = page.Digest{lo, hi}, c.Sequence+1
	return n, nil
}
