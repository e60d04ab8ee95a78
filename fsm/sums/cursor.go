package sums

import (
	"errors"
	"os"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/fsm"
)

// cursor reads summaries, and implements fsm.AccountIndex. It keeps one file open.
type cursor struct {
	catalog *catalog
	ahead   uint64 // see window

	*summary            // nil: no file is open
	failed     *summary // the last summary that could not be read
	file       *os.File
	ofPages    window
	ofRecords  window
	pageNumber int
	pieces     []piece // of that page; empty: none is read
	at         int     // place of the piece that was returned last
	records    []record
}

// Close implements fsm.AccountIndex.
func (c *cursor) Close() {
	if c.file != nil {
		_ = c.file.Close() // it was only read
	}
	c.summary, c.file = nil, nil
}

// open opens the summary that has an entry, and reports whether there is one.
func (c *cursor) open(sequence uint64) bool {
	if c.summary != nil && c.after < sequence && sequence <= c.last {
		return true
	}
	s := c.catalog.find(sequence)
	return s != nil && s != c.failed && c.use(s)
}

func (c *cursor) use(s *summary) bool {
	c.Close()
	file, err := os.Open(c.catalog.pathOf(s.span))
	c.summary, c.file = s, file
	c.pieces = c.pieces[:0]
	for _, w := range []*window{&c.ofPages, &c.ofRecords} {
		*w = window{file: file, size: s.size, ahead: c.ahead, buf: w.buf[:0]}
	}
	return c.check(err)
}

// check reports whether err is nil. Otherwise it gives up the open summary.
func (c *cursor) check(err error) bool {
	if err == nil {
		return true
	}
	if errors.Is(err, errDamaged) || errors.Is(err, os.ErrNotExist) {
		c.catalog.discard(c.summary, err)
	}
	c.failed = c.summary
	c.Close()
	return false
}

// seek returns the open summary's first piece that ends at a key or later, or nil if there is none.
// The piece is valid until the next call. ok is false if the summary cannot be read.
func (c *cursor) seek(k key) (_ *piece, ok bool) {
	number := sort.Search(len(c.pages), func(i int) bool { return c.pages[i].last.compare(k) >= 0 })
	if number == len(c.pages) {
		return nil, true
	}
	if len(c.pieces) == 0 || number != c.pageNumber {
		var err error
		c.pageNumber = number
		if c.pieces, err = readList(&c.ofPages, c.pages[number].extent, c.pieces, piece{}, (*piece).decodeNext); !c.check(err) {
			return nil, false
		}
	}
	c.at = sort.Search(len(c.pieces)-1, func(i int) bool { return c.pieces[i].last().compare(k) >= 0 })
	return &c.pieces[c.at], true
}

// next is like seek, for the piece after the one that was returned last.
func (c *cursor) next() (_ *piece, ok bool) {
	c.at++
	if c.at < len(c.pieces) {
		return &c.pieces[c.at], true
	}
	last := c.pages[c.pageNumber].last
	return c.seek(key{last.slot, last.sequence + 1})
}

// pieceWith returns the piece that has an entry of an account, or nil if no summary has it.
func (c *cursor) pieceWith(slot uint32, sequence uint64) *piece {
	if !c.open(sequence) {
		return nil
	}
	if p, _ := c.seek(key{slot, sequence}); p != nil && p.slot == slot {
		return p
	}
	return nil
}

// read returns the records of a piece that lie in a span, oldest first. They are valid until the
// next call. With netSuffices, it returns the net record of a piece that lies wholly in the span.
func (c *cursor) read(p *piece, in span, netSuffices bool) (_ []record, ok bool) {
	var err error
	if p.length == 0 || netSuffices && max(c.after, p.net.previous) >= in.after && p.net.sequence <= in.last {
		c.records = append(c.records[:0], p.net)
	} else {
		c.records, err = readList(&c.ofRecords, p.extent, c.records, p.base(), (*record).decodeNext)
	}
	upTo := func(sequence uint64) int {
		return sort.Search(len(c.records), func(i int) bool { return c.records[i].sequence > sequence })
	}
	return c.records[upTo(min(in.after, in.last)):upTo(in.last)], c.check(err)
}

// Forward implements fsm.AccountIndex.
func (c *cursor) Forward(slot uint32, kinds fsm.Kinds, after uint64) (found []uint64, through uint64) {
	if !c.open(after + 1) {
		return nil, after
	}
	p, ok := c.seek(key{slot, after + 1})
	switch {
	case !ok:
		return nil, after
	case p == nil || p.slot != slot:
		return nil, c.last
	case !kinds.Selects(p.kinds):
		return nil, p.net.sequence
	}
	records, ok := c.read(p, span{after, c.last}, false)
	if !ok {
		return nil, after
	}
	return entriesOf(records, kinds), p.net.sequence
}

// Backward implements fsm.AccountIndex.
func (c *cursor) Backward(slot uint32, kinds fsm.Kinds, from, floor uint64) (found []uint64, next uint64) {
	p := c.pieceWith(slot, from)
	if p == nil {
		return nil, from
	}
	records, _ := c.read(p, span{floor, from}, !kinds.Selects(p.kinds))
	if len(records) == 0 {
		return nil, from
	}
	found = entriesOf(records, kinds)
	slices.Reverse(found)
	return found, records[0].previous
}

func entriesOf(records []record, kinds fsm.Kinds) (found []uint64) {
	for i := range records {
		if kinds.Selects(records[i].kinds()) {
			found = append(found, records[i].sequence)
		}
	}
	return slices.Compact(found)
}
