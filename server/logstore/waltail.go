package logstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal takes the first invalid frame of its newest segment, or a last append with a wrong
// checksum, for a torn write, and drops everything from there on. But a torn write is the last one
// in the file, and it only lacks whole sectors, which read as zeros. Anything else is damage.

const sectorBytes = 512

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
	file, err := disk.OpenReader(dir, segment.FileName(tail))
	if errors.Is(err, fs.ErrNotExist) { // a new segment is listed before its file is made
		return tail.BaseIndex - 1, nil, nil
	}
	if err != nil {
		return 0, nil, err
	}
	defer file.Close()
	data, err := readSegment(file, readPiece) // reading all of the unused space would slow appends down
	if err != nil {
		return 0, nil, err
	}
	end, damage = scanTail(data, tail.BaseIndex)
	return end, damage, nil
}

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
