package sums

import (
	"hash/crc32"
	"slices"
)

const (
	// pieceRecords is the number of records after which a piece ends with its entry.
	pieceRecords = 1024
	pageBytes    = 4 << 10
	// groupBytes is how many bytes of pages lie together, so that a report reads them at once.
	groupBytes = 1 << 20
	// writeBytes is how much is written at once, and read at once from each part of a merge.
	writeBytes = 128 << 10
)

// summaryWriter encodes a summary from records in the order of their keys. Only its directory grows
// with the file.
type summaryWriter struct {
	write   func(b []byte, offset int64) error
	err     error  // of the first write that failed
	out     []byte // not written yet
	written uint64

	slot    uint32
	records []record // of the open piece
	before  piece    // the last piece of the open page
	page    []byte
	// group has the pages that wait to be written. The offsets in grouped count from its start.
	group     []byte
	grouped   []page
	directory []byte
}

func (w *summaryWriter) add(slot uint32, r *record) {
	if n := len(w.records); n > 0 && (slot != w.slot || n >= pieceRecords && r.sequence != w.records[n-1].sequence) {
		w.endPiece()
	}
	w.slot, w.records = slot, append(w.records, *r)
}

func (w *summaryWriter) offset() uint64 { return w.written + uint64(len(w.out)) }

func extentOf(offset uint64, b []byte) extent {
	return extent{offset, uint32(len(b)), crc32.Checksum(b, castagnoli)}
}

func (w *summaryWriter) endPiece() {
	if len(w.page) >= pageBytes {
		w.endPage(groupBytes)
	}
	p := piece{offset: w.offset(), slot: w.slot, net: w.records[0]}
	p.kinds = p.net.kinds()
	if len(w.records) > 1 {
		p.net = netOf(w.records)
		start, before := len(w.out), new(p.base())
		for i := range w.records {
			r := &w.records[i]
			p.kinds |= r.kinds()
			w.out, before = r.encode(w.out, before), r
		}
		p.extent = extentOf(p.offset, w.out[start:])
	}
	w.page = p.encode(w.page, &w.before)
	w.before, w.records = p, w.records[:0]
	if len(w.out) >= writeBytes {
		w.flush()
	}
}

// netOf returns the record that stands for consecutive records of an account: see piece.net.
func netOf(records []record) record {
	net := record{
		sequence: records[len(records)-1].sequence, previous: records[0].previous, booked: records[0].booked, column: Used,
	}
	var sum checked
	for i := range records {
		r := &records[i]
		net.booked = min(net.booked, r.booked)
		sum.subtract(&net.amount, r.column.change(r.amount))
		sum.subtract(&net.free, r.column.change(r.free))
		sum.add(&net.restricted, r.restricted)
		sum.add(&net.inGrants, r.inGrants)
		sum.add(&net.disputed, r.disputed)
		sum.add(&net.unpaid, r.unpaid)
		if net.deferred == 0 {
			net.currency = r.currency
		}
		sum.add(&net.deferred, r.deferred)
		if sum.err != nil || r.deferred != 0 && r.currency != net.currency {
			net.booked = 0
		}
	}
	return net
}

// endPage ends the open page, and also its group if that has at least so many bytes.
func (w *summaryWriter) endPage(least int) {
	w.grouped = append(w.grouped, page{extentOf(uint64(len(w.group)), w.page), w.before.last()})
	w.group = append(w.group, w.page...)
	w.page, w.before = w.page[:0], piece{}
	if len(w.group) < least {
		return
	}
	for _, p := range w.grouped {
		p.offset += w.offset()
		w.directory = p.encode(w.directory)
	}
	w.out = append(w.out, w.group...)
	w.group, w.grouped = w.group[:0], w.grouped[:0]
}

func (w *summaryWriter) flush() {
	for part := range slices.Chunk(w.out, 2*writeBytes) {
		if w.err == nil {
			w.err = w.write(part, int64(w.written))
		}
		w.written += uint64(len(part))
	}
	w.out = w.out[:0]
}

// finish writes the rest of a file that has at least one record.
func (w *summaryWriter) finish(of span, link uint64) error {
	w.endPiece()
	w.endPage(0)
	directory := extentOf(w.offset(), w.directory)
	w.out = append(append(w.out, w.directory...), footerStart(of, link)...)
	w.out = le.AppendUint32(le.AppendUint32(w.out, directory.length), directory.checksum)
	w.flush()
	return w.err
}
