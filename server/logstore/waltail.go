package logstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal takes the first invalid frame of its newest segment, or a last append with a wrong
// checksum, for a torn write, and drops everything from there on. But a torn write is the last one
// in the file, and it only lacks whole sectors, which read as zeros. Anything else is damage.

const (
	sectorBytes = 512
	// tailPiece is how much of a segment is read at a time. A piece of zeros ends the reading.
	tailPiece = 1 << 20
)

// checkTail fails with a *DamagedError if raft-wal would drop entries that were synced.
func checkTail(dir string, meta types.MetaStore, disk types.VFS) error {
	end, damage, err := findEnd(dir, meta, disk)
	if err != nil {
		return err
	}
	if damage != nil {
		return &DamagedError{end + 1, damage}
	}
	record, err := meta.GetStable([]byte(endKey))
	if err != nil || len(record) == 0 {
		return err
	}
	noted, err := decodeMarker(endKey, record, 1)
	if err != nil {
		return &DamagedError{Reason: err}
	}
	return reaches(end, noted[0])
}

// findEnd returns the index of the last entry that raft-wal would find. damage is why the bytes
// after that entry are not a torn write.
func findEnd(dir string, meta types.MetaStore, disk types.VFS) (end uint64, damage, err error) {
	state, err := meta.Load(dir)
	if err != nil || len(state.Segments) == 0 {
		return 0, nil, err
	}
	tail := state.Segments[len(state.Segments)-1]
	if !tail.SealTime.IsZero() {
		return tail.MaxIndex, nil, nil
	}
	data, err := readWritten(dir, segment.FileName(tail), disk)
	if err != nil {
		return 0, nil, err
	}
	end, damage = scanTail(data, tail.BaseIndex)
	return end, damage, nil
}

// readWritten reads a segment without most of its unused space. It may not have been made yet.
func readWritten(dir, name string, disk types.VFS) (data []byte, _ error) {
	file, err := disk.OpenReader(dir, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	for piece := make([]byte, tailPiece); ; {
		n, err := file.ReadAt(piece, int64(len(data)))
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if isZero(piece[:n]) {
			return data, nil
		}
		data = append(data, piece[:n]...)
	}
}

func isZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }

// scanTail does the work of findEnd for the bytes of a segment whose first entry is base.
func scanTail(data []byte, base uint64) (end uint64, damage error) {
	return scanAppends(data, 0, base-1)
}

// scanAppends is scanTail from the append at start on, which follows the entry before.
func scanAppends(data []byte, start int, before uint64) (end uint64, damage error) {
	var last walAppend
	next := readAppend(data, start)
	for end = before; next.complete; next = readAppend(data, next.end) {
		if next.intact && next.entries > 0 && next.first != end+1 {
			return end, fmt.Errorf("found entry %d at that position instead", next.first)
		}
		last, end = next, end+next.entries
	}
	if last.complete && !last.intact { // earlier appends are checked entry by entry, when they are read
		next, end = last, end-last.entries
	}
	switch {
	case next.invalid:
		return end, fmt.Errorf("there is no valid frame at byte %d of the newest segment", next.end)
	case next.complete && !lacksSector(data, next.start, next.end):
		return end, errChecksum
	case hasWrongLength(data, next.start):
		return end, errors.New("a frame does not have the length of its entry")
	}
	for at := max(next.start, segmentHeader) + frameHeader; at < len(data); at += frameHeader {
		if later := readAppend(data, at); later.intact && later.entries > 0 && later.first > end {
			return end, fmt.Errorf("that entry cannot be read, although the later entry %d is intact", later.first)
		}
	}
	return end, nil
}

// walAppend is what one write has added to a segment.
type walAppend struct {
	start, end     int
	first, entries uint64
	// complete: its frames lead to a checksum. intact: that checksum is right. invalid: its frames
	// lead to bytes that are neither a frame nor zeros.
	complete, intact, invalid bool
}

// readAppend follows the frames of an append. The first append includes the segment's header.
func readAppend(data []byte, start int) walAppend {
	a := walAppend{start: start, end: max(start, segmentHeader)}
	for a.end+frameHeader <= len(data) {
		header, rest := data[a.end:a.end+frameHeader], data[a.end+frameHeader:]
		number := binary.LittleEndian.Uint32(header[4:])
		switch header[0] {
		case segment.FrameCommit:
			a.complete, a.intact = true, a.end > start && number == crc32.Checksum(data[start:a.end], castagnoli())
			a.end += frameHeader
			return a
		case segment.FrameEntry:
			a.entries++
			if a.entries == 1 {
				a.first, _ = binary.Uvarint(rest)
			}
		case segment.FrameIndex:
		default:
			a.invalid = !isZero(header)
			return a
		}
		a.invalid = number > segment.MaxEntrySize
		if a.invalid {
			return a
		}
		a.end += frameHeader + padded(int(number))
	}
	return a
}

// hasWrongLength reports whether an intact entry of the append at start has a frame of another
// length. That would otherwise look like a torn write, because the frame leads into zeros.
func hasWrongLength(data []byte, start int) bool {
	for at := max(start, segmentHeader); at+frameHeader < len(data) && data[at] == segment.FrameEntry; {
		log, size := decodeWALEntry(data[at+frameHeader:])
		if log == nil || !hasChecksum(log) || stripChecksum(log) != nil || at+frameHeader+size == len(data) {
			return false
		}
		length := int(binary.LittleEndian.Uint32(data[at+4:]))
		if padded(length) != padded(size) && length != size+1 { // the time has one more byte in some zones
			return true
		}
		at += frameHeader + padded(length)
	}
	return false
}

// lacksSector reports whether a whole sector within a range is zeros.
func lacksSector(data []byte, start, end int) bool {
	start = min((start+sectorBytes-1)/sectorBytes*sectorBytes, end)
	for sector := range slices.Chunk(data[start:end], sectorBytes) {
		if len(sector) == sectorBytes && isZero(sector) {
			return true
		}
	}
	return false
}
