package page

import (
	"encoding/binary"
	"fmt"
	"math/bits"
)

// store is the common part of tables and queues: records at positions head to tail-1, page by page.
type store struct {
	space   *Space
	order   int // place in the order of declaration
	id      uint8
	queue   bool
	size    uint64 // size of a record in bytes
	changes uint64 // how many of a record's first bytes can change after its creation
	perPage uint64 // records in a page
	inverse uint64 // inverse of perPage: see locate
	head    uint64 // first live position; 0 for tables
	tail    uint64 // position after the last live one
	base    uint64 // number of pages[0]
	pages   []slab
	first   [blockPages][]byte // the bytes of the pages that lie in no block
	blocks  []*block           // from that of pages[0] on
	making  uint64             // position + 1 of a new record between Append and End; 0: none
}

// slab has the index of a page's newest change and the digest of its live records. That
// digest is updated with every change, so that CheckNext can check a single page. Every change of a
// record reads its page's slab. With millions of accounts the slabs do not fit into the processor's
// cache, so they are small enough for two to share a cache line.
type slab struct {
	index uint64 // 0: the page is only reserved
	sum   Digest
	_     uint64
}

// inverseOf returns ceil(2^64 / perPage), which replaces a division by perPage. perPage is at least
// 2.
func inverseOf(perPage uint64) uint64 { return ^uint64(0)/perPage + 1 }

// number returns the number of the page for a position: pos / perPage. Every change of a record
// needs it, so it multiplies, which is several times faster than dividing. The result is exact
// below 2^54, because the factor is too large by less than perPage in 2^64, and perPage is at most
// 1,024.
func (st *store) number(pos uint64) uint64 {
	number, _ := bits.Mul64(pos, st.inverse)
	return number
}

// locate returns the page and the record for a position.
func (st *store) locate(pos uint64) (*slab, []byte) {
	number := st.number(pos)
	p, off := &st.pages[number-st.base], (pos-number*st.perPage)*st.size
	return p, st.data(number)[off : off+st.size : off+st.size]
}

func (st *store) at(pos uint64) []byte {
	_, rec := st.locate(pos)
	return rec
}

func (st *store) get(pos uint64) []byte {
	st.mustHave(pos)
	return st.at(pos)
}

func (st *store) mustHave(pos uint64) {
	if pos < st.head || pos >= st.tail {
		st.missing(pos)
	}
}

// missing is separate from mustHave so that the compiler can inline the check.
func (st *store) missing(pos uint64) {
	panic(fmt.Sprintf("page: table %d has positions %d to %d, not %d", st.id, st.head, st.tail, pos))
}

func (st *store) append(index uint64) (uint64, []byte) {
	pos := st.tail
	if st.making != 0 {
		panic(fmt.Sprintf("page: table %d: Append before End of the record made last", st.id))
	}
	st.making = pos + 1
	if n := st.number(pos); len(st.pages) == 0 {
		st.base = n
		st.addPage()
	} else if n == st.base+uint64(len(st.pages)) {
		st.addPage()
	}
	st.tail++
	st.space.begun++
	rec := st.at(pos)
	binary.LittleEndian.PutUint64(rec, index)
	return pos, rec
}

func (st *store) begin(pos uint64) []byte {
	st.mustHave(pos)
	p, rec := st.locate(pos)
	st.preserve(pos, rec)
	st.exclude(p, pos, rec[:st.changes])
	st.space.begun++
	return rec
}

func (st *store) end(pos, index uint64) {
	p, rec := st.locate(pos)
	binary.LittleEndian.PutUint64(rec, index)
	if st.making == pos+1 {
		st.making = 0
	} else {
		rec = rec[:st.changes]
	}
	st.include(p, pos, rec)
	st.space.begun--
	st.touch(p, pos, index)
}

// include adds a record, or the beginning of one, to the digest and to its page's digest.
func (st *store) include(p *slab, pos uint64, rec []byte) {
	lo, hi := hashRecord(st.id, pos, rec)
	st.space.digest.add(lo, hi)
	p.sum.add(lo, hi)
}

// exclude removes what include added.
func (st *store) exclude(p *slab, pos uint64, rec []byte) {
	lo, hi := hashRecord(st.id, pos, rec)
	st.space.digest.sub(lo, hi)
	p.sum.sub(lo, hi)
}

// touch raises the indexes of a page and of the space.
func (st *store) touch(p *slab, pos, index uint64) {
	if index == 0 || index < st.space.newest {
		panic(fmt.Sprintf("page: index %d after %d: indexes start at 1 and never fall", index, st.space.newest))
	}
	for _, v := range st.space.views {
		v.preserveIndex(st, st.number(pos), p.index, index)
	}
	if p.index <= st.space.rebase {
		st.space.fresh++
	}
	p.index, st.space.newest = index, index
}

// preserve keeps the old record for the views that have not read it yet.
func (st *store) preserve(pos uint64, rec []byte) {
	for _, v := range st.space.views {
		v.preserve(st, pos, rec)
	}
}

// dropHead zeroes the oldest record, so that a page's bytes do not depend on history. It frees the
// page after its last record.
func (st *store) dropHead(index uint64) {
	st.mustHave(st.head)
	pos := st.head
	p, rec := st.locate(pos)
	for _, v := range st.space.views {
		v.preservePage(st, st.number(pos), st.data(st.number(pos)))
	}
	st.exclude(p, pos, rec)
	clear(rec)
	st.touch(p, pos, index)
	st.head++
	if st.head%st.perPage == 0 {
		if p.index > st.space.rebase {
			st.space.fresh-- // no snapshot will write it
		}
		st.dropPage()
	}
}
