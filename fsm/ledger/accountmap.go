package ledger

import (
	"math/bits"
	"slices"
)

// accountMap maps the slots of some accounts to values. It is a sparse array: an account without a
// value takes half a byte. Unlike in a hash table, the values of neighbouring accounts lie
// together, so a restart, which meets accounts mostly in order, seldom waits for memory.
type accountMap[T any] struct {
	blocks []accountBlock[T] // by the account's slot divided by 64
}

// accountBlock has the values of 64 accounts.
type accountBlock[T any] struct {
	has    uint64 // a bit for each account
	values []T
}

// place returns where the account's value is in the block, or where it belongs.
func (b *accountBlock[T]) place(account uint32) int {
	return bits.OnesCount64(b.has & (1<<(account%64) - 1))
}

// get returns the value of an account, or false if it has none.
func (m *accountMap[T]) get(account uint32) (value T, ok bool) {
	if at := int(account / 64); at < len(m.blocks) {
		if b := &m.blocks[at]; b.has&(1<<(account%64)) != 0 {
			return b.values[b.place(account)], true
		}
	}
	return value, false
}

// add adds the value of an account that has none.
func (m *accountMap[T]) add(account uint32, value T) {
	if missing := int(account/64) + 1 - len(m.blocks); missing > 0 {
		m.blocks = append(m.blocks, make([]accountBlock[T], missing)...)
	}
	b := &m.blocks[account/64]
	b.values = slices.Insert(b.values, b.place(account), value)
	b.has |= 1 << (account % 64)
}

// remove removes the value of an account that has one.
func (m *accountMap[T]) remove(account uint32) {
	b := &m.blocks[account/64]
	b.values = slices.Delete(b.values, b.place(account), b.place(account)+1)
	b.has &^= 1 << (account % 64)
}
