package page

import (
	"unsafe"

	"github.com/ballastdb/ballast/internal/prefault"
)

// blockPages is how many consecutive pages of a table are one object of Go's heap. The garbage
// collector waits for memory at each pointer and each object, even if the object has no pointers.
//
// The first blockPages pages of a table are separate objects, so that a small state stays small.
const blockPages = 16

type block [blockPages][Size]byte

// spareBlocks is how many dropped blocks are kept for reuse. Records are dropped in bursts, as many
// as one log entry has added.
const spareBlocks = 4

func isInBlock(number uint64) bool { return number >= blockPages }

// blockOf returns the place of the pointer to a page's block.
func (st *store) blockOf(number uint64) **block {
	return &st.blocks[number/blockPages-st.base/blockPages]
}

// data returns a page's bytes. Slicing a pointer to an array would work too, but reads the first
// byte, which loads an unneeded cache line.
func (st *store) data(number uint64) []byte {
	if !isInBlock(number) {
		return st.first[number]
	}
	return unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(*st.blockOf(number)), number%blockPages*Size)), Size)
}

func newPage() []byte {
	data := make([]byte, Size)
	prefault.Ahead(data)
	return data
}

// takeBlock returns a block that a queue has dropped, or new memory.
func (s *Space) takeBlock() *block {
	if n := len(s.spare); n > 0 {
		b := s.spare[n-1]
		s.spare = s.spare[:n-1]
		return b
	}
	b := new(block)
	prefault.Ahead(b[:])
	return b
}

// extend adds pages that have no memory yet.
func (st *store) extend(count uint64) {
	st.pages = append(st.pages, make([]slab, count)...)
	blocks := (st.base%blockPages + uint64(len(st.pages)) + blockPages - 1) / blockPages
	st.blocks = append(st.blocks, make([]*block, blocks-uint64(len(st.blocks)))...)
}

// addPage appends a page of zeros, and returns its bytes. It clears the whole page, because nothing
// has checked the bytes between the records that a queue had there.
func (st *store) addPage() []byte {
	number := st.base + uint64(len(st.pages))
	st.extend(1)
	if !isInBlock(number) {
		st.first[number] = newPage()
	} else if b := st.blockOf(number); *b == nil {
		*b = st.space.takeBlock()
	}
	data := st.data(number)
	clear(data)
	return data
}

// dropPage removes a queue's first page, and its block if no other page lies there.
func (st *store) dropPage() {
	if !isInBlock(st.base) {
		st.first[st.base] = nil
	}
	st.pages = st.pages[1:]
	st.base++
	if st.base%blockPages > 0 && len(st.pages) > 0 {
		return
	}
	if s, b := st.space, st.blocks[0]; b != nil && len(s.spare) < spareBlocks {
		s.spare = append(s.spare, b)
	}
	st.blocks[0] = nil
	st.blocks = st.blocks[1:]
}

// ownData returns the bytes of a reserved page, in memory that no other space uses. If its block
// was shared, the block is copied. The caller holds putting.
func (st *store) ownData(number uint64) []byte {
	if !isInBlock(number) {
		st.first[number] = newPage()
	} else if b := st.blockOf(number); !st.space.ownBlocks[*b] {
		own := st.space.takeBlock()
		if *b != nil {
			*own = **b
		}
		*b, st.space.ownBlocks[own] = own, true
	}
	return st.data(number)
}

// shareData makes a reserved page use other's memory. It copies the page if its block is this
// space's own.
func (st *store) shareData(other *store, number uint64) {
	switch b := st.blockOf(number); {
	case !isInBlock(number):
		st.first[number] = other.first[number]
	case st.space.ownBlocks[*b]:
		copy(st.data(number), other.data(number))
	default:
		*b = *other.blockOf(number)
	}
}
