package importer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

// spool stores the checked rows on disk. So they are sent exactly as they were parsed, even if the
// file changes. If the file has the newest rows first, they are sent in reverse.
type spool struct {
	file   *os.File
	out    *bufio.Writer
	blocks []block // rows are added to the last one, which may be empty
	record []byte
}

// block is a part of the file that is read at once.
type block struct {
	start, end int64
	rows       int
}

const spoolBlock = 256 << 10

func newSpool() (*spool, error) {
	file, err := temporary()
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file for the rows: %w (set TMPDIR to use another folder)", err)
	}
	return &spool{file: file, out: bufio.NewWriterSize(file, 64<<10), blocks: []block{{}}}, nil
}

func (s *spool) add(r *row) error {
	last := &s.blocks[len(s.blocks)-1]
	s.record = r.append(s.record[:0])
	length := binary.AppendUvarint(nil, uint64(len(s.record)))
	last.end += int64(len(length) + len(s.record))
	last.rows++
	if last.end-last.start >= spoolBlock {
		s.blocks = append(s.blocks, block{start: last.end, end: last.end})
	}
	_, err := s.out.Write(length)
	if err == nil {
		_, err = s.out.Write(s.record)
	}
	return err
}

// each calls do with every row, or from the last to the first if reversed is set.
func (s *spool) each(reversed bool, do func(*row) error) error {
	if err := s.out.Flush(); err != nil {
		return err
	}
	for i := range s.blocks {
		if reversed {
			i = len(s.blocks) - 1 - i
		}
		rows, err := s.read(s.blocks[i])
		if err != nil {
			return err
		}
		for j := range rows {
			if reversed {
				j = len(rows) - 1 - j
			}
			if err := do(&rows[j]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *spool) read(b block) ([]row, error) {
	data := make([]byte, b.end-b.start)
	if _, err := s.file.ReadAt(data, b.start); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	rows := make([]row, b.rows)
	for i := range rows {
		length, n := binary.Uvarint(data)
		if n <= 0 || length > uint64(len(data)-n) {
			return nil, errors.New("the rows kept on disk are damaged")
		}
		rows[i].decode(data[n : n+int(length)])
		data = data[n+int(length):]
	}
	return rows, nil
}

// close frees the space, because the file has no name.
func (s *spool) close() { _ = s.file.Close() }

// append encodes a row: numbers, then texts.
func (r *row) append(out []byte) []byte {
	flags := byte(0)
	if r.credit {
		flags |= 1
	}
	if r.hasExpect {
		flags |= 2
	}
	if r.isGrant {
		flags |= 4
	}
	if r.free {
		flags |= 8
	}
	if r.overrun {
		flags |= 16
	}
	if r.isTrial {
		flags |= 32
	}
	if r.isLastPeriod {
		flags |= 64
	}
	out = append(out, flags)
	for _, n := range []int64{
		int64(r.line), r.units, r.eventTime, r.expect, r.expires, r.priority, r.code, r.price, r.starts, r.perPeriod, r.rollover,
	} {
		out = binary.AppendVarint(out, n)
	}
	for _, text := range []string{r.id, r.legacyID, r.account, r.reference, r.statuses, r.currency, r.only, r.every, r.from, r.name} {
		out = append(binary.AppendUvarint(out, uint64(len(text))), text...)
	}
	return out
}

// decode reads what append wrote. The input is trusted, because the file has no name and nothing
// else can write to it.
func (r *row) decode(in []byte) {
	r.credit, r.hasExpect = in[0]&1 != 0, in[0]&2 != 0
	r.isGrant, r.free = in[0]&4 != 0, in[0]&8 != 0
	r.overrun = in[0]&16 != 0
	r.isTrial, r.isLastPeriod = in[0]&32 != 0, in[0]&64 != 0
	in = in[1:]
	line := int64(0)
	for _, n := range []*int64{
		&line, &r.units, &r.eventTime, &r.expect, &r.expires, &r.priority, &r.code, &r.price, &r.starts, &r.perPeriod, &r.rollover,
	} {
		value, length := binary.Varint(in)
		*n, in = value, in[length:]
	}
	r.line = int(line)
	text := string(in) // one allocation for all texts
	for _, t := range []*string{&r.id, &r.legacyID, &r.account, &r.reference, &r.statuses, &r.currency, &r.only, &r.every, &r.from, &r.name} {
		length, n := binary.Uvarint([]byte(text[:min(len(text), binary.MaxVarintLen64)]))
		*t, text = text[n:n+int(length)], text[n+int(length):]
	}
}
