package page

import (
	"math/bits"

	"github.com/ballastdb/ballast/internal/prefault"
)

// A View keeps, for each table, the old contents of records that changed since it was pinned, and
// the old indexes of their pages. Of each record it keeps only the part that can change.
//
//	blocks    [block]    | indexes of the pages when pinned | place + 1 of each kept record |
//	                                                                │
//	arena     [chunk]    | records |
//
// Everything grows in pieces of a fixed size, and nothing moves. Records are kept while callers'
// operations run, and copying earlier ones would delay these. The places of a page's records are
// stored next to each other instead of in a linked list, so a reader can load all records at once
// instead of waiting for memory at every link.
//
// When a queue drops a page's first record, the whole page is kept, because under lasting load all
// its records go as fast as new ones come. Its memory is reused for the next such page as soon as
// it was read.
const (
	keptPages = 64       // pages in a block
	keptChunk = 64 << 10 // maximum size in bytes
)

// versionBlock has what is kept of a group of consecutive pages.
type versionBlock struct {
	indexes [keptPages]uint64 // index when pinned; 0: the page has not changed
	// Place + 1 of each record in the arena; 0: not kept. nil: no record is kept. 32 bits are
	// enough, because 2^32 kept records would take at least 64 GiB.
	places []uint32
	whole  [keptPages][]byte // pages that are kept whole, otherwise nil
}

// arena stores kept records by place.
type arena struct {
	size   uint64 // size of the kept part of a record
	bits   uint   // bits of a place within its chunk
	chunks [][]byte
}

// versionStore stores old records and indexes for one table of a View. Page numbers are the
// table's.
type versionStore struct {
	arena
	perPage uint64 // records in a page
	first   uint64 // first page number
	blocks  []*versionBlock
	count   uint64   // number of kept records
	whole   uint64   // number of pages that are kept whole
	memory  uint64   // bytes allocated for records, their places and whole pages
	lent    []byte   // whole page that is being read
	free    [][]byte // memory of whole pages that were read
}

func newVersionStore(st *store, firstPage, pages uint64) *versionStore {
	return &versionStore{
		size: st.changes, bits: uint(bits.Len64(keptChunk/st.changes)) - 1, perPage: st.perPage, first: firstPage,
		blocks: make([]*versionBlock, (pages+keptPages-1)/keptPages),
	}
}

// block returns the block of a page, and the page's place in it. It creates the block if necessary.
func (k *versionStore) block(number uint64) (b *versionBlock, at uint64) {
	i := number - k.first
	place := &k.blocks[i/keptPages]
	if *place == nil {
		*place = &versionBlock{}
	}
	return *place, i % keptPages
}

// keepIndex keeps a page's old index.
func (k *versionStore) keepIndex(number, index uint64) {
	b, at := k.block(number)
	b.indexes[at] = index
}

// index returns a page's index when it was pinned, or 0 if the page has not changed since.
func (k *versionStore) index(number uint64) uint64 {
	if k == nil {
		return 0
	}
	b, at := k.block(number)
	return b.indexes[at]
}

// keep copies a record. which is its place on the page.
func (k *versionStore) keep(number, which uint64, rec []byte) {
	if k.count>>k.bits == uint64(len(k.chunks)) {
		piece := make([]byte, k.size<<k.bits)
		prefault.Ahead(piece)
		k.chunks = append(k.chunks, piece)
		k.memory += uint64(len(piece))
	}
	copy(k.record(k.count), rec)
	k.count++
	b, at := k.block(number)
	if b.places == nil {
		b.places = make([]uint32, keptPages*k.perPage)
		k.memory += 4 * uint64(len(b.places))
	}
	b.places[at*k.perPage+which] = uint32(k.count)
}

// keepWhole copies a whole page, unless it is kept already.
func (k *versionStore) keepWhole(number uint64, data []byte) {
	b, at := k.block(number)
	if b.whole[at] != nil {
		return
	}
	var to []byte
	if n := len(k.free); n > 0 {
		to, k.free = k.free[n-1], k.free[:n-1]
	} else {
		to = newPage()
		k.memory += Size
	}
	copy(to, data)
	b.whole[at] = to
	k.whole++
}

// takeWhole returns a page that was kept whole, or nil. It is valid until the next call.
func (k *versionStore) takeWhole(number uint64) []byte {
	if k == nil {
		return nil
	}
	b, at := k.block(number)
	data := b.whole[at]
	if data == nil {
		return nil
	}
	if k.lent != nil {
		k.free = append(k.free, k.lent)
	}
	b.whole[at], k.lent = nil, data
	k.whole--
	return data
}

func (a *arena) record(place uint64) []byte {
	off := place & (1<<a.bits - 1) * a.size
	return a.chunks[place>>a.bits][off : off+a.size]
}

// pageVersions has the kept records of one page.
type pageVersions struct {
	arena
	places []uint32 // as in versionBlock
}

// of returns what is kept of a page at the moment. It can be read while records of other pages are
// being kept.
func (k *versionStore) of(number uint64) pageVersions {
	if k == nil {
		return pageVersions{}
	}
	b, at := k.block(number)
	if b.places == nil {
		return pageVersions{}
	}
	return pageVersions{k.arena, b.places[at*k.perPage:][:k.perPage]}
}

// restore copies the kept records back to their places in the page's data, which are recordSize
// bytes apart.
func (o *pageVersions) restore(data []byte, recordSize uint64) {
	for which, place := range o.places {
		if place > 0 {
			copy(data[uint64(which)*recordSize:], o.record(uint64(place-1)))
		}
	}
}
