package index

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"runtime/debug"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A run is an immutable file with the keys of one stretch of the journal:
//
//	header 4096 | block 64 | block 64 | ... | record 8 | record 8 | ...
//
// Keys are spread evenly, so the first bits of a key are its block's number, and a block has 24 to
// 48 keys. A block holds a filter for its keys and the place of its records. Looking up an absent
// key therefore reads one block, and the page cache holds many blocks. Everything is checked when
// it is read, because a lost part of a run would make a used id look new. README.md
// has the tables.
const (
	magic         = "BALLASTI"
	formatVersion = 2
	headerLen     = 4096
	fixedLen      = 44
	positionLen   = 32
	blockLen      = 64
	recordLen     = 8

	// perBlock is the largest average number of keys in a block.
	perBlock = 48
	// leastBlocks is the exponent of the smallest number of blocks, 2^8. A record has only bits 8
	// to 40 of its key, so the block's number must supply the first 8.
	leastBlocks = 8
	mostBlocks  = 30
	// maxEntries limits a run's span, because a record has 32 bits for an entry's place.
	maxEntries = math.MaxUint32
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// errDamaged: a run does not contain what was written.
var errDamaged = errors.New("a file of the history's index is damaged")

// keyBits is how much of a key the index stores: its first 40 bits. The caller reads each entry
// found and compares it in full.
const keyBits = 40

// run is an open run.
type run struct {
	path string
	from journal.Position // the run covers the entries after it, up to the last of ends
	ends []journal.Position
	// limit is the last entry that counts, which is one of ends. After it, the journal was cut or
	// has another history. 0: not known yet.
	limit   uint64
	seed    uint64
	salt    uint64 // ties blocks to this file
	count   uint64 // records
	shift   uint   // a block's number is key >> shift
	data    []byte
	file    *vfs.Mapping
	merging bool // guarded by the index's mu
	users   int  // searches and merges in progress; guarded by the index's mu
	removed bool // closed and deleted when users is 0

	blocksRegion, recordsRegion region
}

func (r *run) until() journal.Position { return r.ends[len(r.ends)-1] }

func (r *run) blocks() uint64 { return 1 << (64 - r.shift) }

// blocksFor returns how many bits of a key select its block if there are count records.
func blocksFor(count uint64) uint {
	return uint(min(mostBlocks, max(leastBlocks, bits.Len64(count/perBlock))))
}

// runBytes returns the length of a run's file.
func runBytes(blocks, records uint64) uint64 { return headerLen + blocks*blockLen + records*recordLen }

func putPosition(b []byte, p journal.Position) {
	le.PutUint64(b, p.Sequence)
	le.PutUint64(b[8:], p.Bytes)
	le.PutUint64(b[16:], p.Hash[0])
	le.PutUint64(b[24:], p.Hash[1])
}

func position(b []byte) journal.Position {
	return journal.Position{Sequence: le.Uint64(b), Bytes: le.Uint64(b[8:]), Hash: journal.Hash{le.Uint64(b[16:]), le.Uint64(b[24:])}}
}

// encodeHeader returns the header:
//
//	magic 8 | version 4 | bits of a block's number 4 | seed 8 | records 8 | ends 4 | 0 4 |
//	from 32 | end 32 ... | 0 | CRC-32C 4
func (r *run) encodeHeader() []byte {
	b := make([]byte, headerLen)
	copy(b, magic)
	le.PutUint32(b[8:], formatVersion)
	le.PutUint32(b[12:], uint32(64-r.shift))
	le.PutUint64(b[16:], r.seed)
	le.PutUint64(b[24:], r.count)
	le.PutUint32(b[32:], uint32(len(r.ends)))
	putPosition(b[fixedLen:], r.from)
	for i, end := range r.ends {
		putPosition(b[fixedLen+(i+1)*positionLen:], end)
	}
	le.PutUint32(b[headerLen-4:], crc32.Checksum(b[:headerLen-4], castagnoli))
	return b
}

// tie computes the salt, which ties blocks to this file.
func (r *run) tie() {
	r.salt, _ = page.HashWords(r.seed, r.from.Hash[0], r.until().Hash[0], r.from.Sequence, r.until().Sequence)
}

// mostEnds is how many ends fit into a header.
const mostEnds = (headerLen-4-fixedLen)/positionLen - 1

func (r *run) decodeHeader(b []byte) error {
	if len(b) < headerLen || string(b[:len(magic)]) != magic || le.Uint32(b[headerLen-4:]) != crc32.Checksum(b[:headerLen-4], castagnoli) {
		return fmt.Errorf("%w: no header", errDamaged)
	}
	width, ends := le.Uint32(b[12:]), le.Uint32(b[32:])
	inRange := width >= leastBlocks && width <= mostBlocks && ends > 0 && ends <= mostEnds
	if v := le.Uint32(b[8:]); v != formatVersion || !inRange || le.Uint64(b[24:]) > uint64(len(b)) {
		return fmt.Errorf("%w: invalid header (version %d, %d bits, %d end positions)", errDamaged, v, width, ends)
	}
	r.shift, r.seed, r.count, r.from = uint(64-width), le.Uint64(b[16:]), le.Uint64(b[24:]), position(b[fixedLen:])
	for i := range int(ends) {
		r.ends = append(r.ends, position(b[fixedLen+(i+1)*positionLen:]))
	}
	r.tie()
	if want := runBytes(r.blocks(), r.count); uint64(len(b)) != want {
		return fmt.Errorf("%w: %d bytes, want %d", errDamaged, len(b), want)
	}
	return nil
}

func openRun(fsys vfs.FS, path string) (*run, error) {
	file, err := vfs.OpenMapping(fsys, path)
	if err != nil {
		return nil, err
	}
	r := &run{path: path, file: file, data: file.Data}
	file.Load(0, make([]byte, headerLen))
	if err := r.guarded(func() error { return r.decodeHeader(r.data) }); err != nil {
		return nil, errors.Join(err, r.unmap())
	}
	r.blocksRegion.bytes, r.recordsRegion.bytes = r.blocks()*blockLen, r.count*recordLen
	return r, nil
}

func (r *run) unmap() error { return r.file.Close() }

// guarded runs do on the run's mapped data. If the disk cannot read a page, the kernel raises a
// fault, and guarded turns it into an error.
func (r *run) guarded(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if fault := recover(); fault != nil {
			if _, ok := fault.(interface{ Addr() uintptr }); !ok {
				panic(fault)
			}
			err = fmt.Errorf("%w: %s: %v", errDamaged, r.path, fault)
		}
	}()
	return do()
}

// block is a block whose checksum has been verified.
//
//	first record 4 | records 4 | check of the block 4 | check of its records 4 | filter 48
type block struct {
	first, count uint64
	b            *[blockLen]byte
}

func (r *run) block(n uint64) (block, error) {
	b := (*[blockLen]byte)(r.data[headerLen+n*blockLen:])
	if le.Uint32(b[8:]) != checkBlock(r.salt+n, b) {
		return block{}, fmt.Errorf("%w: %s: block %d", errDamaged, r.path, n)
	}
	return block{uint64(le.Uint32(b[:])), uint64(le.Uint32(b[4:])), b}, nil
}

// checkBlock returns the checksum over everything else in a block. A search checks a block of each
// run, so this takes four independent products, in a third of the time of page.Hash.
func checkBlock(salt uint64, b *[blockLen]byte) uint32 {
	salt *= 0x9e3779b97f4a7c15
	sum := fold(le.Uint64(b[0:])^salt, uint64(le.Uint32(b[12:]))^0xa0761d6478bd642f) +
		fold(le.Uint64(b[16:])^0xe7037ed1a0b428db, le.Uint64(b[24:])^0x8ebc6af09c88c6e3) +
		fold(le.Uint64(b[32:])^0x589965cc75374cc3, le.Uint64(b[40:])^0x1d8e4e27c47d124f) +
		fold(le.Uint64(b[48:])^0x2d358dccaa6c78a5, le.Uint64(b[56:])^0x8bb84b93962eacc9)
	return uint32(sum ^ sum>>32)
}

func fold(x, y uint64) uint64 {
	hi, lo := bits.Mul64(x, y)
	return hi ^ lo
}

func checkRecords(salt uint64, b []byte) uint32 {
	lo, _ := page.Hash(^salt, b)
	return uint32(lo)
}

// recordsAt returns the offsets at which a block's records begin and end.
func (r *run) recordsAt(b block) (at, end uint64) {
	at = headerLen + r.blocks()*blockLen + b.first*recordLen
	return at, at + b.count*recordLen
}

// records returns a block's records after checking them.
func (r *run) records(n uint64, b block) ([]byte, error) {
	if at, end := r.recordsAt(b); end <= uint64(len(r.data)) {
		if found := r.data[at:end]; le.Uint32(b.b[12:]) == checkRecords(r.salt+n, found) {
			return found, nil
		}
	}
	return nil, fmt.Errorf("%w: %s: records of block %d", errDamaged, r.path, n)
}

// The filter has six words of 64 bits. Each key sets one bit in each.
const (
	filterAt    = 16
	filterWords = 6
)

// filterBits returns the places of a key's bits in the filter's words, 6 bits each.
func filterBits(key uint64) uint64 {
	return (key >> (64 - keyBits)) * 0x9e3779b97f4a7c15 >> (64 - 6*filterWords)
}

func setBits(b *[blockLen]byte, key uint64) {
	places := filterBits(key)
	for word := range uint64(filterWords) {
		b[filterAt+8*word+places%64/8] |= 1 << (places % 8)
		places >>= 6
	}
}

// mayHave reports whether all of a key's bits are set. It has no branch, because the processor
// could not predict one.
func mayHave(b *[blockLen]byte, key uint64) bool {
	p := filterBits(key)
	return le.Uint64(b[16:])>>(p%64)&(le.Uint64(b[24:])>>(p>>6%64))&(le.Uint64(b[32:])>>(p>>12%64))&
		(le.Uint64(b[40:])>>(p>>18%64))&(le.Uint64(b[48:])>>(p>>24%64))&(le.Uint64(b[56:])>>(p>>30%64))&1 != 0
}

// lacks reports whether the run certainly does not have a key. This is the usual end of a search.
func (r *run) lacks(key uint64) bool {
	n := key >> r.shift
	b := (*[blockLen]byte)(r.data[headerLen+n*blockLen:])
	return !mayHave(b, key) && le.Uint32(b[8:]) == checkBlock(r.salt+n, b)
}

// find yields the entries that may have a key.
func (r *run) find(key uint64, yield func(sequence uint64)) error {
	n := key >> r.shift
	b, err := r.block(n)
	if err != nil {
		return err
	}
	records, err := r.records(n, b)
	if err != nil {
		return err
	}
	for ; len(records) > 0; records = records[recordLen:] {
		record := le.Uint64(records)
		if uint32(record) != uint32(key>>(64-keyBits)) {
			continue
		}
		if sequence := r.from.Sequence + record>>32; sequence <= r.limit {
			yield(sequence)
		}
	}
	return nil
}

// items appends to into the run's records whose keys begin with the width bits of prefix, up to the
// entry limit.
func (r *run) items(limit, prefix uint64, width uint, into []item) ([]item, error) {
	more := 64 - r.shift - width
	for n := prefix << more; n < (prefix+1)<<more; n++ {
		r.readAhead(&r.blocksRegion, headerLen+n*blockLen, headerLen+(n+1)*blockLen)
		b, err := r.block(n)
		if err != nil {
			return nil, err
		}
		at, end := r.recordsAt(b)
		r.readAhead(&r.recordsRegion, at, end)
		records, err := r.records(n, b)
		if err != nil {
			return nil, err
		}
		first := n << r.shift >> (64 - leastBlocks) << (64 - leastBlocks)
		for ; len(records) > 0; records = records[recordLen:] {
			record := le.Uint64(records)
			if sequence := r.from.Sequence + record>>32; sequence <= limit {
				into = append(into, item{first | uint64(uint32(record))<<(64-keyBits), sequence})
			}
		}
	}
	return into, nil
}
