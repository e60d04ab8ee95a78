package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Layout of a segment's header: see fsm/journal/README.md. All numbers are little-endian.
const (
	magic = "BALLASTJ"
	// FormatVersion is the newest format version of segments, that of compressed ones.
	FormatVersion = 2
	plainVersion  = 1
	headerLen     = 64

	offVersion = 8
	offFirst   = 16
	offStart   = 24
	offHash    = 32
	offCount   = 48
	offCRC     = 60
)

// File name endings. The 20 digits before them are the first entry's sequence number.
const (
	suffix        = ".journal"
	fillSuffix    = ".fill"
	damagedSuffix = ".damaged"

	// Drafts: see compress.go. Each writer has its own name.
	compressDraft = suffix + vfs.TempSuffix
	fillDraft     = fillSuffix + vfs.TempSuffix
	cutDraft      = ".cut" + vfs.TempSuffix
)

// isDraft reports whether a file name is that of a draft.
func isDraft(name string) bool {
	ending := name[min(20, len(name)):]
	return ending == compressDraft || ending == fillDraft || ending == cutDraft
}

// segment is one file of the journal.
type segment struct {
	first  uint64       // sequence number of the first entry
	start  uint64       // length of the journal before it
	before Hash         // chain value before the first entry
	points []indexPoint // for entries first, first+indexInterval, ...; nil for a full segment: see indexpoints.go
	count  uint64       // number of entries
	size   uint64       // length of the entries, without the header
	after  Hash         // chain value after the last entry
	fault  error        // what is wrong after the last valid entry; nil: the file ends there

	stored     uint64 // length of the file if it is compressed, otherwise 0
	unreadable bool   // Compress found damage, and does not try again

	file    vfs.File // for the writer; nil once the segment is full and synced
	synced  uint64   // length of entries known to be durable
	written uint64   // bytes of the file written back, with the header
}

func newSegment(from Position) *segment {
	return &segment{first: from.Sequence + 1, start: from.Bytes, before: from.Hash, after: from.Hash}
}

// from returns the position before the first entry.
func (s *segment) from() Position {
	return Position{Sequence: s.first - 1, Bytes: s.start, Hash: s.before}
}

// until returns the position after the last entry.
func (s *segment) until() Position {
	return Position{Sequence: s.first - 1 + s.count, Bytes: s.start + s.size, Hash: s.after}
}

// at returns the position of index point m.
func (s *segment) at(m uint64) Position { return s.place(m, s.points[m]) }

// place returns the position that an index point has as number m.
func (s *segment) place(m uint64, at indexPoint) Position {
	return Position{Sequence: s.first - 1 + m*indexInterval, Bytes: s.start + at.offset, Hash: at.before}
}

// add counts an entry of size bytes. after is the chain value after it.
func (s *segment) add(size int, after Hash) {
	if s.count%indexInterval == 0 {
		s.points = append(s.points, indexPoint{offset: s.size, before: s.after})
	}
	s.count++
	s.size += uint64(size)
	s.after = after
}

// segmentName returns the name of the file whose first entry is first.
func segmentName(first uint64, suffix string) string { return fmt.Sprintf("%020d%s", first, suffix) }

// parseName splits a file name. ok is false if the file does not belong to a journal.
func parseName(name string) (first uint64, ending string, ok bool) {
	if len(name) < 20 {
		return 0, "", false
	}
	first, err := strconv.ParseUint(name[:20], 10, 64)
	ending = name[20:]
	if ending != suffix && ending != fillSuffix && ending != damagedSuffix {
		return 0, "", false
	}
	return first, ending, err == nil && first > 0 && !strings.HasPrefix(name, "+")
}

// header is what the first bytes of a segment's file say.
type header struct {
	from       Position
	compressed uint64 // number of entries if the file is compressed, otherwise 0
}

// encodeHeader returns the header of a plain segment.
func encodeHeader(from Position) []byte { return header{from: from}.encode() }

func (h header) encode() []byte {
	from, version := h.from, uint32(plainVersion)
	if h.compressed > 0 {
		version = FormatVersion
	}
	b := make([]byte, headerLen)
	copy(b, magic)
	binary.LittleEndian.PutUint32(b[offVersion:], version)
	binary.LittleEndian.PutUint64(b[offCount:], h.compressed)
	binary.LittleEndian.PutUint64(b[offFirst:], from.Sequence+1)
	binary.LittleEndian.PutUint64(b[offStart:], from.Bytes)
	binary.LittleEndian.PutUint64(b[offHash:], from.Hash[0])
	binary.LittleEndian.PutUint64(b[offHash+8:], from.Hash[1])
	binary.LittleEndian.PutUint32(b[offCRC:], headerChecksum(b))
	return b
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func headerChecksum(b []byte) uint32 { return crc32.Checksum(b[:offCRC], castagnoli) }

// ErrNewerVersion: the journal was written by a newer program.
var ErrNewerVersion = errors.New("journal of a newer version")

func decodeHeader(b []byte) (h header, err error) {
	if len(b) < headerLen || string(b[:len(magic)]) != magic || binary.LittleEndian.Uint32(b[offCRC:]) != headerChecksum(b) {
		return h, errors.New("no segment header")
	}
	if v := binary.LittleEndian.Uint32(b[offVersion:]); v != plainVersion && v != FormatVersion {
		return h, fmt.Errorf("%w: format version %d, this program reads %d", ErrNewerVersion, v, FormatVersion)
	}
	first := binary.LittleEndian.Uint64(b[offFirst:])
	h.compressed = binary.LittleEndian.Uint64(b[offCount:])
	h.from = Position{
		Sequence: first - 1, Bytes: binary.LittleEndian.Uint64(b[offStart:]),
		Hash: Hash{binary.LittleEndian.Uint64(b[offHash:]), binary.LittleEndian.Uint64(b[offHash+8:])},
	}
	if !bytes.Equal(b[:headerLen], h.encode()) {
		return h, fmt.Errorf("%w: the segment's header has fields that this program does not know", ErrNewerVersion)
	}
	return h, nil
}
