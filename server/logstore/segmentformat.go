package logstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// A segment of raft-wal is a header, followed by frames. An append writes a frame for each entry,
// and then a commit frame with the checksum of the append. The append that seals a segment also has
// an index frame. These sizes are unexported in raft-wal's segment/format.go and codec.go.
const (
	segmentHeader = 32
	frameHeader   = 8 // the kind in the first byte, the length of an entry in the last four
	indexSlot     = 4 // where an entry's frame begins
	timeBytes     = 15
	smallestFrame = frameHeader + 5 + timeBytes // of an entry
)

// segmentNamed returns what a file's name says about a segment, or false if it names none.
func segmentNamed(name string) (info types.SegmentInfo, ok bool) {
	_, err := fmt.Sscanf(name, "%020d-%016x.wal", &info.BaseIndex, &info.ID)
	return info, err == nil && name == segment.FileName(info)
}

// readPiece is how much of a segment is read at a time.
const readPiece = 1 << 20

// readSegment returns a segment without most of the unused space at its end. It takes maxZeros
// bytes of zeros in a row for that space.
func readSegment(file io.ReaderAt, maxZeros int) (data []byte, _ error) {
	piece := make([]byte, readPiece)
	for offset := 0; offset-len(data) < maxZeros; offset += readPiece {
		n, err := file.ReadAt(piece, int64(offset))
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if !isZero(piece[:n]) {
			data = append(append(data, make([]byte, offset-len(data))...), piece[:n]...)
		}
		if n < readPiece {
			break
		}
	}
	return data, nil
}

func isZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }

func isFrame(data []byte, at int) bool {
	return at+frameHeader <= len(data) && data[at] >= segment.FrameEntry && data[at] <= segment.FrameCommit && isZero(data[at+1:at+4])
}

func padded(size int) int { return (size + frameHeader - 1) / frameHeader * frameHeader }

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

// decodeWALEntry decodes the entry at the start of b and returns its size, or nil if there is none.
// The entry refers to b. Its time has no checksum and decides nothing, so it may be damaged.
func decodeWALEntry(b []byte) (*raft.Log, int) {
	var numbers [5]uint64 // index, term, type, and the lengths of the two fields
	var fields [2][]byte
	at := 0
	for i := range numbers {
		number, size := binary.Uvarint(b[at:])
		if size <= 0 || i == 0 && number == 0 || i >= 3 && number > uint64(len(b)-at-size) {
			return nil, 0
		}
		numbers[i], at = number, at+size
		if i >= 3 && number > 0 {
			fields[i-3] = slices.Clip(b[at : at+int(number)])
			at += int(number)
		}
	}
	log := &raft.Log{Index: numbers[0], Term: numbers[1], Type: raft.LogType(numbers[2]), Data: fields[0], Extensions: fields[1]}
	end := min(at+timeBytes, len(b))
	_ = log.AppendedAt.UnmarshalBinary(b[at:end])
	return log, end
}
