package journal

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"os"
	"slices"

	"github.com/ballastdb/ballast/internal/vfs"
)

// remains reads the intact entries of a segment's file, however damaged the rest is. The header,
// the table and the index points only say where to look. The chain alone decides what is intact.
type remains struct {
	j     *Journal
	file  vfs.File
	size  int64
	first uint64

	header header
	intact bool // the header is intact
	known  bool // header.from is right, even if the header is damaged
	// located means that header.from.Bytes is right, so that an entry's offset can be computed.
	located bool

	offsets    map[uint64]int64 // of compressed blocks, by number, as found without the table
	buf, plain []byte
	codec      codec
}

// openRemains opens a file whose name says that it begins with entry first.
func (j *Journal) openRemains(path string, first uint64) (*remains, error) {
	file, err := j.fs.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	r := &remains{j: j, file: tolerantFile{file}, first: first, offsets: map[uint64]int64{}}
	r.size, err = file.Size()
	b, unread := r.read(0, headerLen)
	if err = errors.Join(err, unread); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	h, unfit := decodeHeader(b)
	if unfit == nil {
		r.header, r.intact = h, true
		r.first = h.from.Sequence + 1
		r.offsets[0] = rowOffset(r.rows())
		r.assume(h.from)
	}
	return r, nil
}

// close closes the file. An error does not matter, because the file was only read.
func (r *remains) close() { _ = r.file.Close() }

// assume takes a position as the file's beginning, if the position is right before the first entry.
func (r *remains) assume(from Position) {
	if from.Sequence+1 == r.first {
		r.header.from = from
		r.known, r.located = true, true
	}
}

// rows returns the number of rows in the table, going by the header.
func (r *remains) rows() uint64 { return (r.header.compressed+indexInterval-1)/indexInterval + 1 }

// read returns up to n bytes of the file, which are valid until the next call.
func (r *remains) read(offset int64, n int) ([]byte, error) {
	if offset < 0 || offset >= r.size {
		return nil, nil
	}
	n = int(min(int64(n), r.size-offset))
	r.buf = slices.Grow(r.buf[:0], n)[:n]
	_, err := r.file.ReadAt(r.buf, offset)
	return r.buf, err
}

// following returns intact entries that follow a position, and where they end: at most maxBytes,
// but at least one entry if the file has it. The entries are valid until the next call.
func (r *remains) following(at Position, maxBytes uint64) (entries []byte, until Position, err error) {
	if at.Sequence+1 < r.first {
		return nil, at, nil
	}
	if !r.known {
		r.assume(at)
	}
	for _, read := range []func(Position) ([]byte, error){r.readCompressed, r.readPlain} {
		b, err := read(at)
		if err != nil {
			return nil, at, err
		}
		until = at
		// The walk fails where the intact entries end.
		_ = r.j.walk(block{from: at, data: b}, func(pos Position, _ []byte) {
			if pos.Bytes-at.Bytes <= maxBytes || until == at {
				until = pos
			}
		})
		if until != at {
			return b[:until.Bytes-at.Bytes], until, nil
		}
	}
	return nil, at, nil
}

// readPlain returns unchecked bytes from a position on, if the file may be plain.
func (r *remains) readPlain(at Position) ([]byte, error) {
	if r.header.compressed > 0 {
		return nil, nil
	}
	// Without a header, the place is found by the end of the previous entry.
	for offset := int64(headerLen); !r.located; offset += scanBuffer {
		b, err := r.read(offset, scanBuffer+endLen)
		if err != nil || len(b) == 0 {
			return nil, err
		}
		for n := endLen; n <= len(b) && !r.located; n++ {
			if r.j.format.Ends(b[:n], at.Hash) {
				r.header.from.Bytes, r.located = at.Bytes+headerLen-uint64(offset)-uint64(n), true
			}
		}
	}
	return r.read(int64(headerLen+at.Bytes-r.header.from.Bytes), scanBuffer)
}

// readCompressed returns unchecked bytes from a position to the end of its block, if the file may
// be compressed. A block begins where its row says, and also where the previous block ended.
func (r *remains) readCompressed(at Position) ([]byte, error) {
	if r.intact && r.header.compressed == 0 {
		return nil, nil
	}
	m, skip := (at.Sequence+1-r.first)/indexInterval, (at.Sequence+1-r.first)%indexInterval
	row, err := r.read(rowOffset(m), rowLen)
	if err != nil || len(row) < rowLen {
		return nil, err
	}
	for _, offset := range []int64{int64(binary.LittleEndian.Uint64(row[indexPointLen:])), r.offsets[m]} {
		b, stored, err := r.unpack(offset)
		if err != nil {
			return nil, err
		}
		if stored == 0 {
			continue
		}
		r.offsets[m+1] = offset + int64(stored)
		for range skip {
			n, _ := r.j.format.Size(b) // the chain finds a wrong length
			b = b[min(max(n, 0), len(b)):]
		}
		return b, nil
	}
	return nil, nil
}

// unpack expands the block at an offset. stored is its length in the file, or 0 if it is malformed.
func (r *remains) unpack(offset int64) (entries []byte, stored int, err error) {
	maxSize := indexInterval * r.j.format.MaxSize()
	b, err := r.read(offset, binary.MaxVarintLen32)
	if err == nil {
		b, err = r.read(offset, maxStored(b, maxSize))
	}
	if err != nil {
		return nil, 0, err
	}
	r.plain, stored = r.codec.expandFirst(r.plain[:0], b, maxSize)
	return r.plain, stored, nil
}

// points returns the file's beginning and its intact index points, in order. These are the places
// from which the chain can be followed again after damage.
func (r *remains) points() ([]Position, error) {
	if !r.known {
		return nil, nil
	}
	s, seed := newSegment(r.header.from), pointsSeed(r.header.from)
	list := []Position{s.from()}
	collect := func(from io.Reader, stride int) error {
		b := make([]byte, stride)
		for m := uint64(0); ; m++ {
			_, err := io.ReadFull(from, b)
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				return nil
			} else if err != nil {
				return err
			}
			if point, ok := decodeIndexPoint(b, seed); ok && m > 0 {
				list = append(list, s.place(m, point))
			}
		}
	}
	end := r.size
	if r.intact {
		end = min(end, rowOffset(r.rows()-1))
	}
	err := collect(bufio.NewReader(io.NewSectionReader(r.file, headerLen, max(end-headerLen, 0))), rowLen)
	if err != nil || len(list) > 1 || r.j.pointsDir == "" {
		return list, err
	}
	marks, err := vfs.ReadFile(r.j.fs, r.j.pointsPath(r.first), math.MaxInt32)
	if err != nil && !vfs.IsDamage(err) {
		return nil, err
	}
	err = collect(bytes.NewReader(marks), indexPointLen)
	return list, err
}

// sectorLen is how much of a file a disk loses at once.
const sectorLen = 4096

// tolerantFile reads zeros where the disk cannot read a sector, so that the sector counts as wrong
// bytes and the rest of the file stays readable.
type tolerantFile struct{ vfs.File }

// ReadAt implements vfs.File.
func (f tolerantFile) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(b, offset)
	if err == nil || errors.Is(err, io.EOF) || !vfs.IsDamage(err) {
		return n, err
	}
	head := int(sectorLen - offset%sectorLen)
	if head >= len(b) {
		clear(b)
		return len(b), nil
	}
	n, err = f.ReadAt(b[:head], offset)
	for n < len(b) && err == nil {
		head, err = f.ReadAt(b[n:min(n+sectorLen, len(b))], offset+int64(n))
		n += head
	}
	return n, err
}
