package page

import (
	"fmt"
	"sync"
)

// Size is the size of a page in bytes.
const Size = 16 << 10

// indexBytes is the length of the index at the start of every record.
const indexBytes = 8

// ID identifies a page within a Space.
type ID struct {
	Table  uint8
	Number uint64
}

// Space is a set of tables and queues with one digest. The owner declares all of them right after
// NewSpace, in a fixed order. Every stored page depends on their ids and record sizes, so never
// change these.
type Space struct {
	stores []*store // in order of declaration
	byID   [256]*store
	digest Digest
	newest uint64 // index of the newest change
	rebase uint64 // value of newest at Rebase
	fresh  uint64 // number of pages changed since Rebase
	begun  int    // number of records between Begin and End
	views  []*View
	shared []ID     // pages shared with another space: see Share
	spare  []*block // blocks that queues have dropped

	putting   sync.Mutex      // guards newest and the memory of pages between calls of Put
	ownBlocks map[*block]bool // those that Put has made, until Loaded
}

// NewSpace returns an empty space.
func NewSpace() *Space { return &Space{ownBlocks: map[*block]bool{}} }

func (s *Space) declare(id uint8, recordSize int) *store {
	if s.byID[id] != nil {
		panic(fmt.Sprintf("page: table %d is declared twice", id))
	}
	if recordSize < 2*indexBytes || recordSize > Size/2 || recordSize%8 != 0 {
		panic(fmt.Sprintf("page: table %d: a record of %d bytes; want 16 to %d, a multiple of 8", id, recordSize, Size/2))
	}
	st := &store{space: s, order: len(s.stores), id: id, size: uint64(recordSize), perPage: uint64(Size / recordSize)}
	st.changes = st.size
	st.inverse = inverseOf(st.perPage)
	s.stores = append(s.stores, st)
	s.byID[id] = st
	return st
}

// Table declares a table with records of recordSize bytes, including the index. recordSize must be
// a multiple of 8.
func (s *Space) Table(id uint8, recordSize int) *Table { return &Table{s.declare(id, recordSize)} }

// Queue declares a queue with records of recordSize bytes, including the index. recordSize must be
// a multiple of 8.
func (s *Space) Queue(id uint8, recordSize int) *Queue {
	st := s.declare(id, recordSize)
	st.queue = true
	return &Queue{st}
}

// Digest returns the digest of all live records.
func (s *Space) Digest() Digest {
	s.mustBeWhole("Digest")
	return s.digest
}

// RecomputeDigest computes the digest of all live records from the pages. It differs from Digest if
// memory changed without Begin and End. It reads everything, which takes about 8 ns a record, and
// more if the pages are not in the processor's cache.
func (s *Space) RecomputeDigest() Digest {
	s.mustBeWhole("RecomputeDigest")
	var d Digest
	for _, st := range s.stores {
		for i := range st.pages {
			sum := st.recompute(st.base + uint64(i))
			d.add(sum[0], sum[1])
		}
	}
	return d
}

// NewestIndex returns the index of the newest change.
func (s *Space) NewestIndex() uint64 { return s.newest }

// Rebase restarts the count of changed pages.
func (s *Space) Rebase() { s.rebase, s.fresh = s.newest, 0 }

// ChangedPages returns how many pages are new or have changed since Rebase.
func (s *Space) ChangedPages() uint64 { return s.fresh }

// Bytes returns how much memory the pages take.
func (s *Space) Bytes() int64 {
	n := int64(0)
	for _, st := range s.stores {
		n += int64(len(st.pages)) * Size
	}
	return n
}

func (s *Space) mustBeWhole(what string) {
	if s.begun != 0 {
		panic(fmt.Sprintf("page: %s while %d records are between Begin and End", what, s.begun))
	}
}
