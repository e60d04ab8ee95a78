package sums

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm/format"
)

// A summary covers a fixed range of entries. For each account that has many of them it has a run:
// the account's postings, close together. docs/internals/sums.md has the layout.
const (
	summaryMagic   = "BALLASTU"
	summaryVersion = 3
	summarySuffix  = ".sums"
	headerBytes    = 28 // magic 8 | version 4 | runs 4 | link 8 | CRC-32C 4
	listingBytes   = 16 // slot 4 | offset 4 | length 4 | CRC-32C 4
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("the summary file is damaged, has another format version, or belongs to another history")
)

// run is what consecutive entries of one account mean for it.
type run struct {
	previous  uint64 // the account's entry before them
	last      uint64 // the newest of them
	firstTime int64  // log time of the oldest
	postings  []posting
}

// Flags of an encoded posting, above its column.
const (
	columnBits = 1<<4 - 1
	hasEvent   = 1 << (3 + iota)
	hasFree
	hasCode
	hasChild
	isUnknown
	hasRestricted
	hasSpender // it is not the child
)

func flag(set bool, bit uint64) uint64 {
	if set {
		return bit
	}
	return 0
}

// encode appends the run. Differences of times may wrap, which decoding undoes.
func (r *run) encode(b []byte) []byte {
	b = binary.AppendVarint(binary.AppendUvarint(binary.AppendUvarint(b, r.previous), r.last), r.firstTime)
	before := r.firstTime
	for i := range r.postings {
		p := &r.postings[i]
		b = binary.AppendUvarint(b, uint64(p.column)|flag(p.event != 0, hasEvent)|flag(p.free != 0, hasFree)|flag(p.code != 0, hasCode)|
			flag(p.child != 0, hasChild)|flag(p.unknownCode, isUnknown)|flag(p.restricted != 0, hasRestricted)|
			flag(p.spender != p.child, hasSpender))
		b = binary.AppendVarint(binary.AppendVarint(b, p.booked-before), p.amount)
		if before = p.booked; p.event != 0 {
			b = binary.AppendVarint(b, p.event-p.booked)
		}
		for _, n := range [...]int64{p.free, int64(p.code), int64(p.child), p.restricted, int64(p.spender - p.child)} {
			if n != 0 {
				b = binary.AppendVarint(b, n)
			}
		}
	}
	return b
}

// numbers reads varints, and remembers if one was cut or too large.
type numbers struct {
	rest []byte
	bad  bool
}

func (n *numbers) unsigned() uint64 {
	v, size := binary.Uvarint(n.rest)
	if size <= 0 {
		n.rest, n.bad = nil, true
		return 0
	}
	n.rest = n.rest[size:]
	return v
}

// signedIf reads a signed number if it is there, and otherwise returns 0.
func (n *numbers) signedIf(there bool) int64 {
	if !there {
		return 0
	}
	v := n.unsigned()
	return int64(v>>1) ^ -int64(v&1)
}

// decode replaces the run, and reuses its memory.
func (r *run) decode(b []byte) error {
	n := numbers{rest: b}
	*r = run{previous: n.unsigned(), last: n.unsigned(), firstTime: n.signedIf(true), postings: r.postings[:0]}
	for before := r.firstTime; len(n.rest) > 0; {
		flags := n.unsigned()
		if Column(flags&columnBits) >= columns {
			return errDamaged
		}
		p := posting{column: Column(flags & columnBits), unknownCode: flags&isUnknown != 0, booked: before + n.signedIf(true)}
		p.amount = n.signedIf(true)
		if before = p.booked; flags&hasEvent != 0 {
			p.event = p.booked + n.signedIf(true)
		}
		p.free, p.code, p.child = n.signedIf(flags&hasFree != 0), uint32(n.signedIf(flags&hasCode != 0)), uint32(n.signedIf(flags&hasChild != 0))
		p.restricted = n.signedIf(flags&hasRestricted != 0)
		p.spender = p.child + uint32(n.signedIf(flags&hasSpender != 0))
		r.postings = append(r.postings, p)
	}
	if n.bad || r.previous >= r.last {
		return errDamaged
	}
	return nil
}

// encodeSummary returns the file for runs by slot. link is that of the newest entry that it covers.
func encodeSummary(runs map[uint32]*run, link uint64) []byte {
	b := make([]byte, headerBytes+listingBytes*len(runs))
	for i, slot := range slices.Sorted(maps.Keys(runs)) {
		start := len(b)
		b = runs[slot].encode(b)
		for k, n := range [...]uint32{slot, uint32(start), uint32(len(b) - start), crc32.Checksum(b[start:], castagnoli)} {
			le.PutUint32(b[headerBytes+listingBytes*i+4*k:], n)
		}
	}
	copy(b, summaryMagic)
	le.PutUint32(b[8:], summaryVersion)
	le.PutUint32(b[12:], uint32(len(runs)))
	le.PutUint64(b[16:], link)
	le.PutUint32(b[24:], headerChecksum(b[:headerBytes], b[headerBytes:headerBytes+listingBytes*len(runs)]))
	return b
}

func headerChecksum(header, listings []byte) uint32 {
	return crc32.Update(crc32.Checksum(header[:24], castagnoli), castagnoli, listings)
}

// summaryFile is an open summary.
type summaryFile struct {
	io.ReaderAt
	size int64
}

// readAt reads a part of the file into the memory of buf.
func (f summaryFile) readAt(buf []byte, offset, length int64) ([]byte, error) {
	if offset+length > min(f.size, math.MaxUint32) {
		return buf, errDamaged
	}
	buf = slices.Grow(buf[:0], int(length))[:length]
	if n, err := f.ReadAt(buf, offset); n < len(buf) {
		return buf, err
	}
	return buf, nil
}

// summaryReader finds the runs of one account.
type summaryReader struct {
	*view
	slot  uint32
	tried uint64 // first entry of the summary that was looked at last
	buf   []byte
	run   run
}

// firstOf returns the first entry of the summary that covers an entry.
func (s *summaryReader) firstOf(sequence uint64) uint64 {
	size := s.store.cfg.SummaryEntries
	return (sequence-1)/size*size + 1
}

// runEndingAt returns the account's run whose newest entry is sequence, if there is one. It is
// valid until the next call. A summary that cannot be used is removed, and Run writes it again.
func (s *summaryReader) runEndingAt(sequence uint64) *run {
	size, first := s.store.cfg.SummaryEntries, s.firstOf(sequence)
	if first == s.tried || first <= s.Beginning.Sequence || first+size-1 > s.Sequence {
		return nil
	}
	s.tried = first
	var last format.Entry
	if s.reader.Read(first+size-1, &last) != nil {
		return nil // the account's own entries may still be here
	}
	path := s.store.pathOf(first)
	found, err := s.load(path, last.Link)
	if err == nil && found && s.run.last != sequence {
		err = errDamaged
	}
	if errors.Is(err, errDamaged) {
		s.store.cfg.Logger.Warn("a summary of the journal cannot be used, and is written again", "file", path, "error", err)
		_ = os.Remove(path) // if it stays, the next reader passes it over too
	}
	if err != nil {
		s.store.incomplete.Store(true)
	}
	if err != nil || !found {
		return nil
	}
	return &s.run
}

func (s *summaryReader) load(path string, link uint64) (found bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return false, err
	}
	return s.find(summaryFile{f, info.Size()}, link)
}

// find decodes the account's run, if the file has one.
func (s *summaryReader) find(f summaryFile, link uint64) (found bool, err error) {
	header, err := f.readAt(nil, 0, headerBytes)
	if err != nil {
		return false, err
	}
	if string(header[:8]) != summaryMagic || le.Uint32(header[8:]) != summaryVersion || le.Uint64(header[16:]) != link {
		return false, errDamaged
	}
	runs := int(le.Uint32(header[12:]))
	if s.buf, err = f.readAt(s.buf, headerBytes, int64(runs)*listingBytes); err != nil {
		return false, err
	}
	if headerChecksum(header, s.buf) != le.Uint32(header[24:]) {
		return false, errDamaged
	}
	listing := s.buf[listingBytes*sort.Search(runs, func(i int) bool { return le.Uint32(s.buf[listingBytes*i:]) >= s.slot }):]
	if len(listing) == 0 || le.Uint32(listing) != s.slot {
		return false, nil
	}
	checksum := le.Uint32(listing[12:])
	if s.buf, err = f.readAt(s.buf, int64(le.Uint32(listing[4:])), int64(le.Uint32(listing[8:]))); err != nil {
		return false, err
	}
	if crc32.Checksum(s.buf, castagnoli) != checksum {
		return false, errDamaged
	}
	return true, s.run.decode(s.buf)
}

// pathOf returns the path of the summary that begins with an entry.
func (s *Store) pathOf(first uint64) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d%s", first, summarySuffix))
}
