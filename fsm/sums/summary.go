package sums

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/ballastdb/ballast/fsm"
)

// A summary has the records of a range of entries, sorted by account and cut into pieces. Pages
// list the pieces, and a directory lists the pages. fsm/sums/README.md has the layout.
const (
	summaryMagic   = "BALLASTU"
	summaryVersion = 4
	summaryName    = "%020d-%020d.summary"
	footerBytes    = 36 // magic 8 | version 4 | first entry 8 | link 8 | directory's length 4 | CRC-32C 4
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errDamaged = errors.New("the summary file is damaged, has another format version, or belongs to another history")
)

// span is the entries above after and up to last.
type span struct{ after, last uint64 }

func (s span) entries() uint64 { return s.last - s.after }

func (s span) overlaps(other span) bool { return s.after < other.last && other.after < s.last }

func (s span) fileName() string { return fmt.Sprintf(summaryName, s.after+1, s.last) }

// key orders the records of a summary.
type key struct {
	slot     uint32
	sequence uint64
}

func (k key) compare(other key) int {
	return cmp.Or(cmp.Compare(k.slot, other.slot), cmp.Compare(k.sequence, other.sequence))
}

// extent is a part of a file.
type extent struct {
	offset           uint64
	length, checksum uint32
}

func (x extent) end() uint64 { return x.offset + uint64(x.length) }

// summary is what stays in memory of a file. It never changes.
type summary struct {
	span
	size  uint64
	pages []page
}

type page struct {
	extent
	last key
}

// piece describes consecutive entries of one account.
type piece struct {
	// The extent has the records. It is empty if net is the only record.
	extent
	slot  uint32
	kinds fsm.Kinds
	// net stands for all records: it has the last entry, the link of the first, the earliest
	// booking, and the sums of the changes. Its booking is 0 if the changes cannot be added up.
	net record
}

func (p *piece) last() key { return key{p.slot, p.net.sequence} }

// base returns what the piece's first record is encoded against.
func (p *piece) base() record {
	return record{sequence: p.net.previous, booked: p.net.booked}
}

func (p *piece) encode(b []byte, before *piece) []byte {
	b = appendFields(b, uint64(p.slot-before.slot), uint64(p.kinds^before.kinds), p.offset-before.end(), uint64(p.length), uint64(p.checksum))
	return p.net.encode(b, &before.net)
}

// decodeNext turns a piece into the piece that follows it on its page.
func (p *piece) decodeNext(n *numbers) {
	var f [5]uint64
	n.fields(f[:])
	p.slot += uint32(f[0])
	p.kinds ^= fsm.Kinds(f[1])
	p.extent = extent{p.end() + f[2], uint32(f[3]), uint32(f[4])}
	p.net.decodeNext(n)
}

func (p *page) encode(b []byte) []byte {
	return appendFields(b, p.offset, uint64(p.length), uint64(p.checksum), uint64(p.last.slot), p.last.sequence)
}

func (p *page) decodeNext(n *numbers) {
	var f [5]uint64
	n.fields(f[:])
	*p = page{extent{f[0], uint32(f[1]), uint32(f[2])}, key{uint32(f[3]), f[4]}}
}

// footerStart returns the part of the footer that says what a file is. link is that of the span's
// last entry.
func footerStart(of span, link uint64) []byte {
	return le.AppendUint64(le.AppendUint64(le.AppendUint32([]byte(summaryMagic), summaryVersion), of.after+1), link)
}

// readSummary reads the directory of a file.
func readSummary(file io.ReaderAt, size int64, of span, link uint64) (_ *summary, err error) {
	footer := make([]byte, footerBytes)
	if _, err := file.ReadAt(footer, size-footerBytes); err != nil || !bytes.HasPrefix(footer, footerStart(of, link)) {
		return nil, errors.Join(errDamaged, err)
	}
	s := &summary{span: of, size: uint64(size)}
	length := le.Uint32(footer[footerBytes-8:])
	directory := extent{s.size - footerBytes - uint64(length), length, le.Uint32(footer[footerBytes-4:])}
	s.pages, err = readList(&window{file: file, size: s.size}, directory, nil, page{}, (*page).decodeNext)
	return s, err
}

// window reads parts of a file. It reads at least ahead bytes at once.
type window struct {
	file            io.ReaderAt
	size, ahead, at uint64
	buf             []byte
}

// read returns a checked part of the file, which is valid until the next call.
func (w *window) read(x extent) ([]byte, error) {
	if x.offset > w.size || x.end() > w.size {
		return nil, errDamaged
	}
	if x.offset < w.at || x.end() > w.at+uint64(len(w.buf)) {
		length := int(min(max(uint64(x.length), w.ahead), w.size-x.offset))
		w.at, w.buf = x.offset, slices.Grow(w.buf[:0], length)[:length]
		if _, err := w.file.ReadAt(w.buf, int64(w.at)); err != nil {
			return nil, errors.Join(errDamaged, err)
		}
	}
	b := w.buf[x.offset-w.at:][:x.length]
	if crc32.Checksum(b, castagnoli) != x.checksum {
		return nil, errDamaged
	}
	return b, nil
}

// readList decodes the items of an extent into the memory of list. Each item is encoded against the
// item before, and the first against base. No list is empty.
func readList[T any](w *window, x extent, list []T, base T, decodeNext func(*T, *numbers)) ([]T, error) {
	b, err := w.read(x)
	if err != nil {
		return nil, err
	}
	n := numbers{rest: b}
	for list = append(list[:0], base); ; list = append(list, list[len(list)-1]) {
		decodeNext(&list[len(list)-1], &n)
		if n.bad {
			return nil, errDamaged
		}
		if len(n.rest) == 0 {
			return list, nil
		}
	}
}
