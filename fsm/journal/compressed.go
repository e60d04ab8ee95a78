package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/s2"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A compressed segment has the name of the plain one, and contains its index points:
//
//	header | row | row | ... | block | block | ...
//	row: index point | offset of its block in the file u64
//
// One more row says where the entries and the file end. Blocks have no checksum: as in a plain
// segment, the chain must lead from one index point to the next.
const rowLen = indexPointLen + 8

// row is where a block begins, in the journal and in its file.
type row struct {
	Position
	offset uint64
}

func rowOffset(m uint64) int64 { return int64(headerLen + m*rowLen) }

func appendRow(b []byte, seed uint32, point indexPoint, offset int64) []byte {
	b = append(b, make([]byte, indexPointLen)...)
	encodeIndexPoint(b[len(b)-indexPointLen:], seed, point)
	return binary.LittleEndian.AppendUint64(b, uint64(offset))
}

// decodeRow decodes row m, and reports whether it is intact and points into the file.
func (s *segment) decodeRow(b []byte, seed uint32, m uint64) (row, bool) {
	point, ok := decodeIndexPoint(b, seed)
	r := row{s.place(m, point), binary.LittleEndian.Uint64(b[indexPointLen:])}
	r.Sequence = min(r.Sequence, s.until().Sequence)
	return r, ok && r.offset <= s.stored
}

// compressed reports whether the segment's file is compressed.
func (s *segment) compressed() bool { return s.stored > 0 }

// describeCompressed returns the segment in a compressed file, from its header and its last row.
// unfit says why the file is not a valid segment.
func describeCompressed(file vfs.File, h header) (s *segment, unfit, err error) {
	size, err := file.Size()
	if err != nil {
		return nil, nil, err
	}
	s = newSegment(h.from)
	s.count, s.stored = h.compressed, uint64(size)
	if s.count > s.stored || s.first+s.count < s.first || rowOffset(s.blocks()+1) > size {
		return nil, fmt.Errorf("%w: %d bytes cannot hold %d entries", ErrCorrupt, size, s.count), nil
	}
	b := make([]byte, rowLen)
	_, err = file.ReadAt(b, rowOffset(s.blocks()))
	if err != nil {
		return nil, nil, err
	}
	end, ok := s.decodeRow(b, pointsSeed(h.from), s.blocks())
	if !ok || end.offset != s.stored {
		return nil, fmt.Errorf("%w: the segment file's size does not match its block table", ErrCorrupt), nil
	}
	s.size, s.after = end.Bytes-s.start, end.Hash
	s.synced = s.size // it was synced before it got its name
	return s, nil, nil
}

// expand reads the block of the open, compressed segment that contains an entry, and the next ones
// up to about this many bytes.
func (c *Cursor) expand(s *segment, sequence, about uint64) (_ block, err error) {
	defer func() {
		if err != nil {
			err = damageIf(fmt.Errorf("entry %d cannot be read: %w", sequence, err))
		}
	}()
	err = c.readRows(s, (sequence-s.first)/indexInterval, about)
	if err != nil {
		return block{}, err
	}
	first, last := c.rows[0], c.rows[len(c.rows)-1]
	stored, err := c.readBlock(int64(first.offset), int64(last.offset))
	if err != nil {
		return block{}, err
	}
	c.plain = c.plain[:0]
	for i, to := range c.rows[1:] {
		from := c.rows[i]
		c.plain, err = c.codec.expand(c.plain, stored[from.offset-first.offset:to.offset-first.offset], int(to.Bytes-from.Bytes))
		if err != nil {
			return block{}, err
		}
	}
	return block{from: first.Position, to: last.Position, data: c.plain}, nil
}

// readRows sets c.rows to the rows from m on: two, and more while they span at most about bytes.
func (c *Cursor) readRows(s *segment, m, about uint64) error {
	usual := max(s.size/s.blocks(), 1)
	n := 1 + min(max(about/usual, 1), s.blocks()-m)
	c.table = slices.Grow(c.table[:0], int(n*rowLen))[:n*rowLen]
	_, err := c.file.ReadAt(c.table, rowOffset(m))
	if err != nil {
		return err
	}
	c.rows = c.rows[:0]
	for i := range n {
		r, ok := s.decodeRow(c.table[i*rowLen:], c.seed, m+i)
		if !ok || i > 0 && !c.j.canBeBlock(c.rows[i-1], r) {
			return errors.New("the segment's block table is damaged")
		}
		if i > 1 && r.Bytes-c.rows[0].Bytes > about {
			break
		}
		c.rows = append(c.rows, r)
	}
	return nil
}

// canBeBlock bounds both lengths of a block, before memory is taken for it.
func (j *Journal) canBeBlock(from, to row) bool {
	size := to.Bytes - from.Bytes
	return size <= uint64(indexInterval*j.format.MaxSize()) && to.offset-from.offset <= uint64(s2.MaxEncodedLen(maxReduced(int(size))))
}

// scanCompressed reads a compressed segment up to the block with entry through, and copies the
// entries to plain. It returns the valid part, with fault set if that ends earlier.
func (j *Journal) scanCompressed(file vfs.File, s *segment, through uint64, plain io.Writer) (*segment, error) {
	c := Cursor{j: j, file: file, seed: pointsSeed(s.from())}
	found := newSegment(s.from())
	found.stored = s.stored
	for found.until().Sequence < through {
		grown := *found
		b, fault := c.expand(s, found.first+found.count, 0)
		if fault == nil {
			b.from = found.until()
			fault = j.walk(b, func(pos Position, entry []byte) { grown.add(len(entry), pos.Hash) })
		}
		if fault != nil && !errors.Is(fault, ErrCorrupt) {
			return nil, fault
		}
		if fault != nil {
			found.fault = fault
			break
		}
		*found = grown
		_, err := plain.Write(b.data)
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// writeCompressed writes the compressed form of a plain segment, whose index points are in memory,
// and returns its length. If check is not nil, it gets each block and its compressed form.
func (j *Journal) writeCompressed(to, from vfs.File, s *segment, check func(block, []byte) error) (uint64, error) {
	r := bufio.NewReaderSize(io.NewSectionReader(from, headerLen, int64(s.size)), scanBuffer)
	seed, at := pointsSeed(s.from()), rowOffset(s.blocks()+1)
	table := slices.Grow(header{s.from(), s.count}.encode(), int(at))
	var (
		c            codec
		plain, piece []byte
		entries      [][]byte
	)
	for m, point := range s.points {
		b, err := s.block(s.first + uint64(m)*indexInterval)
		if err != nil {
			return 0, err
		}
		plain, entries, err = j.readEntriesOf(b, r, plain[:0], entries[:0])
		if err != nil {
			return 0, damageIf(fmt.Errorf("after entry %d: %w", b.from.Sequence, err))
		}
		begin := len(piece)
		table = appendRow(table, seed, point, at+int64(begin))
		piece = c.compress(piece, entries)
		if check != nil {
			err = check(b, piece[begin:])
		}
		if err == nil && (uint64(len(piece)) >= j.piece || m == len(s.points)-1) {
			err = writePiece(to, piece, at)
			at += int64(len(piece))
			piece = piece[:0]
		}
		if err != nil {
			return 0, err
		}
	}
	return uint64(at), writePiece(to, appendRow(table, seed, indexPoint{s.size, s.after}, at), 0)
}

// readEntriesOf reads a plain block into buf, and appends each of its entries to entries.
func (j *Journal) readEntriesOf(b block, r io.Reader, buf []byte, entries [][]byte) ([]byte, [][]byte, error) {
	if !j.canBeBlock(row{Position: b.from}, row{Position: b.to}) {
		return nil, nil, errors.New("the segment's index points are too far apart")
	}
	size := int(b.to.Bytes - b.from.Bytes)
	buf = slices.Grow(buf, size)[:size]
	_, err := io.ReadFull(r, buf)
	if err != nil {
		return nil, nil, err
	}
	for rest := buf; len(rest) > 0; {
		n, err := j.format.Size(rest)
		if err != nil || n <= 0 || n > len(rest) {
			return nil, nil, errors.Join(errors.New("torn entry"), err)
		}
		entries = append(entries, rest[:n])
		rest = rest[n:]
	}
	return buf, entries, nil
}

// writePiece writes through to the device: see pieceBytes.
func writePiece(to vfs.File, piece []byte, at int64) error {
	_, err := to.WriteAt(piece, at)
	if err != nil {
		return err
	}
	return to.WriteBack(at, int64(len(piece)))
}
