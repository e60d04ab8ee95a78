package page

import (
	"hash/maphash"

	"github.com/ballastdb/ballast/internal/prefault"
)

// Index finds a locator (a slot, or the low bits of a position) by the hash of a key. It is derived
// from records and never stored.
//
// It is an extendible hash table. A directory, indexed by the top bits of the hash, points to
// segments of up to segmentMax entries with linear probing. Growing splits only one segment, so no
// insert has to wait for the whole table to be rehashed. A search starts at the beginning of a
// cache line, and lines fill up one after the other. So one line nearly always shows that a key is
// absent, as a new operation's is. No branch depends on an entry's place within the line.
//
//	entry, 64 bit | tag: top 30 bits of the hash | locator + 1, 34 bits |     0: free
//
// The tag holds the bits needed by the directory, the place in the segment and a split, so entries
// can move without reading their keys. The directory fits into the processor's cache and has
// everything needed to find an entry's place, so most lookups load from memory once. Segments are
// between four sevenths and four fifths full, which takes 10 to 14 bytes an entry. With LetGo it is
// up to 16 bytes for each live entry.
//
// If an owner knows which keys are looked up together, it can give them hashes that start with the
// same bits, up to 13. They then share segments.
type Index struct {
	seed  maphash.Seed
	depth uint // number of hash bits that the directory uses
	dir   []segment
	count int
	live  func() Window // nil: entries stay until they are deleted
	hand  int           // next directory place for shrinkNext
	spare []uint64      // see repack
}

// segment is one place of the directory. Places whose first depth bits are the same share their
// entries. The fields of the first of them count.
type segment struct {
	entries []uint64
	depth   uint32 // number of hash bits that all entries share
	used    uint32 // number of entries; valid only in the first place
}

const (
	locatorBits = 34
	tagBits     = 64 - locatorBits
	segmentMin  = lineLen
	segmentBits = 11
	segmentMax  = 1 << segmentBits
	// lineLen is the number of entries in a cache line. Segments consist of whole lines.
	lineLen = 8
	// segmentBytes is the size of a directory place.
	segmentBytes = 32
	// alikeBits is how many of the hash's top bits an owner may choose: see Index.
	alikeBits = 13
	// MaxLocator is the largest locator that an Index can store.
	MaxLocator = 1<<locatorBits - 2
)

// LocatorBits is how many bits of a position a locator keeps: see Unwrap.
const LocatorBits = locatorBits

// NewIndex returns an empty index with its own hash seed.
func NewIndex() *Index {
	return &Index{seed: maphash.MakeSeed(), dir: []segment{{entries: make([]uint64, segmentMin)}}}
}

// Alike returns an empty index with the same hash seed. A key that is looked up in both needs to be
// hashed only once.
func (x *Index) Alike() *Index {
	y := NewIndex()
	y.seed = x.seed
	return y
}

// Window is the range of live locators: Len of them, starting at First, modulo 2^Bits.
type Window struct {
	First, Len uint64
	Bits       uint
}

// Has reports whether a locator is in the window.
func (w Window) Has(locator uint64) bool { return (locator-w.First)&(1<<w.Bits-1) < w.Len }

// LetGo makes deleting entries unnecessary: when an insert finds no room, it removes entries that
// are not live. Until then Find still returns them, so callers must check live too. Deleting an
// entry waits for memory, while this sweeps many adjacent ones.
func (x *Index) LetGo(live func() Window) { x.live = live }

// Hash returns a key's hash in this index. It differs in other indexes, except those from Alike,
// and in other processes.
func (x *Index) Hash(key []byte) uint64 { return maphash.Bytes(x.seed, key) }

// Len returns the number of entries, including those that are not live but still stored.
func (x *Index) Len() int { return x.count }

// Bytes returns how much memory the index takes.
func (x *Index) Bytes() int64 {
	n := int64(len(x.dir)) * segmentBytes
	for i := 0; i < len(x.dir); i += x.places(i) {
		n += int64(len(x.dir[i].entries) * 8)
	}
	return n
}

// place returns the directory place for a hash.
func (x *Index) place(hash uint64) int { return int(hash >> (64 - x.depth)) }

// places returns how many directory places share the segment at this one.
func (x *Index) places(at int) int { return 1 << (x.depth - uint(x.dir[at].depth)) }

// first returns the first directory place of the segment for a hash.
func (x *Index) first(hash uint64) int {
	at := x.place(hash)
	return at &^ (x.places(at) - 1)
}

// home returns the start of the line where an entry with this hash belongs. It skips the bits that
// all entries of the segment share, and those that owners may choose. Chosen bits would crowd the
// entries into one part of the segment, and make searches long.
func (s *segment) home(hash uint64) int {
	return int(hash<<max(s.depth, alikeBits)>>32*uint64(len(s.entries)/lineLen)>>32) * lineLen
}

// nextLine returns the start of the next line. The first line follows the last.
func (s *segment) nextLine(at int) int {
	if at += lineLen; at == len(s.entries) {
		return 0
	}
	return at
}

func (s *segment) line(at int) *Line { return (*Line)(s.entries[at:]) }

// distance returns how far j is after i in search order.
func (s *segment) distance(i, j int) int {
	if j < i {
		j += len(s.entries)
	}
	return j - i
}

// Find returns the first locator under hash for which same returns true.
func (x *Index) Find(hash uint64, same func(locator uint64) bool) (uint64, bool) {
	s, tag := &x.dir[x.place(hash)], tagOf(hash)
	for at := s.home(tag); ; at = s.nextLine(at) {
		l := s.line(at)
		for _, e := range l {
			if hasTag(e, tag) && same(locatorOf(e)) {
				return locatorOf(e), true
			}
		}
		if !l.Full() {
			return 0, false
		}
	}
}

// First does the same as Find for callers that compare keys later: it returns the first locator
// with a similar hash.
func (x *Index) First(hash uint64) (uint64, bool) {
	s, tag := &x.dir[x.place(hash)], tagOf(hash)
	for at := s.home(tag); ; at = s.nextLine(at) {
		l := s.line(at)
		if e := l.first(tag); e != 0 || !l.Full() {
			return locatorOf(e), e != 0
		}
	}
}

// Home returns the line that Find searches first. A caller with many keys can collect these lines
// and then load them one right after the other. It then waits for memory about once, not once a
// key. The line is valid until the next Insert.
func (x *Index) Home(hash uint64) *Line {
	s := &x.dir[x.place(hash)]
	return s.line(s.home(tagOf(hash)))
}

// Beyond returns the line that Find searches next if Home is full.
func (x *Index) Beyond(hash uint64) *Line {
	s := &x.dir[x.place(hash)]
	return s.line(s.nextLine(s.home(tagOf(hash))))
}

// Insert adds an entry. Its key must not be in the index yet.
func (x *Index) Insert(hash, locator uint64) {
	e := entryOf(hash, locator)
	s := &x.dir[x.first(hash)]
	for int(s.used)*5 >= len(s.entries)*4 {
		x.grow(x.first(hash))
		s = &x.dir[x.first(hash)]
	}
	s.insert(e)
	x.count++
}

func entryOf(hash, locator uint64) uint64 {
	if locator > MaxLocator {
		panic("page: a locator above MaxLocator")
	}
	return tagOf(hash) | (locator + 1)
}

func (s *segment) insert(e uint64) {
	at := s.home(tagOf(e))
	for s.entries[at+lineLen-1] != 0 {
		at = s.nextLine(at)
	}
	l := s.line(at)
	l[l.used()] = e
	s.used++
}

// find returns an entry's line, and its place there, or -1 if there is no such entry.
func (s *segment) find(e uint64) (at, place int) {
	for at = s.home(tagOf(e)); ; at = s.nextLine(at) {
		l := s.line(at)
		if place = l.place(e); place >= 0 || !l.Full() {
			return at, place
		}
	}
}

// Replace changes an entry's locator. It returns false if there is no such entry.
func (x *Index) Replace(hash, from, to uint64) bool {
	s := &x.dir[x.first(hash)]
	at, place := s.find(tagOf(hash) | (from + 1))
	if place < 0 || to > MaxLocator {
		return false
	}
	s.line(at)[place] = tagOf(hash) | (to + 1)
	return true
}

// Delete removes an entry. It returns false if there is none.
func (x *Index) Delete(hash, locator uint64) bool {
	s := &x.dir[x.first(hash)]
	at, place := s.find(tagOf(hash) | (locator + 1))
	if place < 0 {
		return false
	}
	full := s.line(at).Full()
	s.line(at).remove(place)
	s.used--
	x.count--
	// A search ends at a line that is not full. So if this line was full, move back an entry that
	// had to go past it. That leaves room in the other line, so continue from there. No tombstones
	// are needed.
	for room, next := at, at; full; {
		next = s.nextLine(next)
		l := s.line(next)
		full = l.Full()
		if place := s.past(room, next); place >= 0 {
			s.line(room)[lineLen-1] = l[place]
			l.remove(place)
			room = next
		}
	}
	return true
}

// past looks in one line for an entry that belongs into another line or an earlier one. The lines
// start at the places at and room. It returns the entry's place in its line, or -1 if there is
// none.
func (s *segment) past(room, at int) int {
	for i, e := range s.line(at) {
		if e != 0 && s.distance(s.home(tagOf(e)), at) >= s.distance(room, at) {
			return i
		}
	}
	return -1
}

// maxDepth leaves enough bits of the tag for the places within a segment.
const maxDepth = tagBits - segmentBits

// grow makes room in the segment that begins at a place. It first sweeps out dead entries, and
// otherwise enlarges the segment, or splits it if it is at its limit.
func (x *Index) grow(first int) {
	if x.live != nil {
		live := x.live()
		if uint64(x.count) > live.Len/3*4 {
			x.shrinkNext(live)
		}
		x.sweep(&x.dir[first], live)
	}
	old := x.dir[first]
	if roomFor(int(old.used)) <= len(old.entries) {
		x.spare = old.repack(x.spare)
		return
	}
	if len(old.entries) < segmentMax || roomFor(old.used) <= segmentMax || old.depth == maxDepth {
		x.put(first, x.places(first), resized(old.entries, old.depth, int(old.used)))
		return
	}
	if uint(old.depth) == x.depth {
		dir := make([]segment, 2*len(x.dir))
		for i, o := range x.dir {
			dir[2*i], dir[2*i+1] = o, o
		}
		x.dir, x.depth, first = dir, x.depth+1, 2*first
	}
	low, high := split(old)
	n := x.places(first) / 2
	x.put(first, n, low)
	x.put(first+n, n, high)
}

// shrinkNext sweeps the next segment in turn. If new entries go to a few segments, the others would
// otherwise keep their dead entries until new ones reach them.
func (x *Index) shrinkNext(live Window) {
	x.hand %= len(x.dir)
	first := x.hand &^ (x.places(x.hand) - 1)
	x.hand = first + x.places(first)
	s := &x.dir[first]
	before := s.used
	if x.sweep(s, live); s.used < before {
		x.put(first, x.places(first), resized(s.entries, s.depth, int(s.used)))
	}
}

// sweep removes dead entries from a segment. Searches there fail until the remaining entries have
// been moved.
func (x *Index) sweep(s *segment, live Window) {
	for i, e := range s.entries {
		if e != 0 && !live.Has(locatorOf(e)) {
			s.entries[i] = 0
			s.used--
			x.count--
		}
	}
}

// repack moves the remaining entries to where searches find them. It returns the buffer that it
// used, for reuse.
func (s segment) repack(through []uint64) []uint64 {
	through = through[:0]
	for _, e := range s.entries {
		if e != 0 {
			through = append(through, e)
		}
	}
	clear(s.entries)
	f := segmentFill{s, make([]uint8, len(s.entries)/lineLen)}
	for _, e := range through {
		f.insert(e)
	}
	return through
}

// put points n directory places to s.
func (x *Index) put(first, n int, s segment) {
	for i := range n {
		x.dir[first+i] = s
	}
}

// split divides a segment in two by the next bit of the hash.
func split(old segment) (low, high segment) {
	n := 0
	for _, e := range old.entries {
		if e != 0 {
			n += int(e << old.depth >> 63)
		}
	}
	l, h := newFilling(old.depth+1, int(old.used)-n), newFilling(old.depth+1, n)
	for _, e := range old.entries {
		switch {
		case e == 0:
		case e<<old.depth>>63 == 0:
			l.insert(e)
		default:
			h.insert(e)
		}
	}
	return l.segment, h.segment
}

// roomFor returns how many places a segment for n entries gets. It is then four sevenths full.
// Fuller segments would have to be moved more often as they grow: at two thirds, every entry moves
// six times; at four sevenths, three to four times.
func roomFor[T uint32 | uint64 | int](n T) T { return (n*7/4 + lineLen) / lineLen * lineLen }

// resized returns a new segment with those of the entries that are not free, sized for used.
func resized(entries []uint64, depth uint32, used int) segment {
	f := newFilling(depth, used)
	for _, e := range entries {
		if e != 0 {
			f.insert(e)
		}
	}
	return f.segment
}

// segmentFill is a segment that is being filled from another one. It counts the entries of each
// line separately. Consecutive entries go to the same few lines, and reading a line that was just
// written would take longer than everything else.
type segmentFill struct {
	segment
	has []uint8
}

// newFilling returns a filling with room for n entries.
func newFilling(depth uint32, n int) segmentFill {
	entries := make([]uint64, roomFor(n))
	prefault.Ahead(entries)
	return segmentFill{segment{depth: depth, entries: entries}, make([]uint8, len(entries)/lineLen)}
}

func (f *segmentFill) insert(e uint64) {
	at := f.home(tagOf(e))
	for f.has[at/lineLen] == lineLen {
		at = f.nextLine(at)
	}
	f.entries[at+int(f.has[at/lineLen])] = e
	f.has[at/lineLen]++
	f.used++
}
