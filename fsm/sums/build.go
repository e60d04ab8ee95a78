package sums

import (
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/vfs"
)

var errUnreadablePart = errors.New("a summary cannot be read for a merge")

// builder fills one summary file.
type builder struct {
	*view
	writer summaryWriter
}

// write writes a summary of about so many bytes, and adds it to the catalog. The file is not
// synced, because readers check it.
func (s *Store) write(ctx context.Context, of span, bytes uint64, fill func(*builder) error) error {
	if disk := s.cfg.Disk(s.catalog.dir); disk.Low != 0 && disk.Free < 2*disk.Low+bytes {
		return errNoRoom
	}
	link, err := s.machine.LinkAt(of.last)
	if err == nil {
		err = os.MkdirAll(s.catalog.dir, 0o700)
	}
	if err != nil {
		return err
	}
	path := s.catalog.pathOf(of)
	file, err := vfs.OS{}.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer file.Close() // after a panic
	b := builder{view: s.openView(s.machine.OpenReader, summaryHolds)}
	defer func() { _ = b.close() }() // it only read
	s.machine.ReadIndexed(func(state *ledger.State, index uint64) { b.see(state, index, "") })
	work := pace.Slices{Job: pace.Summaries}
	b.goOn = func() error {
		work.Rest()
		return errors.Join(ctx.Err(), b.writer.err)
	}
	b.writer.write = func(part []byte, offset int64) error { return s.writeThrough(file, part, offset) }
	if err = fill(&b); err == nil {
		err = b.writer.finish(of, link)
	}
	if err == nil && s.catalog.outdated() {
		err = fsm.ErrChanged
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = os.Rename(path+".tmp", path)
	}
	if err != nil {
		return err // tidy removes the temporary file
	}
	return s.catalog.load(of)
}

// writeThrough sends a part of a file to the device at once. Otherwise the kernel would write half
// a minute of summaries in one go, and the raft log's fsyncs would have to wait for that.
func (s *Store) writeThrough(file vfs.File, part []byte, offset int64) error {
	if disk := s.cfg.Disk(s.catalog.dir); disk.Free < disk.Clear() {
		return errNoRoom
	}
	if _, err := file.WriteAt(part, offset); err != nil {
		return err
	}
	return file.WriteBack(offset, int64(len(part)))
}

// placed says where a record of an account is encoded in a buffer.
type placed struct{ slot, offset uint32 }

// fromJournal passes the records of some entries to the writer. They wait for their turn in encoded
// form, which takes a fifth of the memory.
func (b *builder) fromJournal(of span) error {
	var e format.Entry
	var slots []uint32
	encoded, order := make([]byte, 0, 48*of.entries()), make([]placed, 0, 2*of.entries())
	base := record{sequence: of.after, booked: b.LogTime}
	for sequence := of.after + 1; sequence <= of.last; sequence++ {
		if err := cmp.Or(b.step(1), b.reader.Read(sequence, &e)); err != nil {
			return err
		}
		b.codes.note(&e)
		code, err := b.codes.of(&e)
		if err != nil {
			return err
		}
		code.unknown = code.source != 0 // see record.expireCode
		slots = appendSlots(slots[:0], &e)
		for _, slot := range slots {
			records := b.recordsOf(&e, slot, code)
			for i := range records {
				order = append(order, placed{slot, uint32(len(encoded))})
				encoded = records[i].encode(encoded, &base)
			}
		}
	}
	order, err := b.sortBySlot(order)
	for i := 0; err == nil && i < len(order); i++ {
		r := base
		r.decodeNext(&numbers{rest: encoded[order[i].offset:]})
		b.writer.add(order[i].slot, &r)
		err = b.step(1)
	}
	return err
}

// sortBySlot is a stable radix sort. Unlike the library's sorts, it rests on its way.
func (b *builder) sortBySlot(list []placed) (_ []placed, err error) {
	const digitBits, digits = 11, 1 << 11
	sorted := make([]placed, len(list))
	for shift := 0; shift < 32 && err == nil; shift += digitBits {
		var starts [digits + 1]int
		for _, p := range list {
			starts[p.slot>>shift%digits+1]++
		}
		for digit := range digits {
			starts[digit+1] += starts[digit]
		}
		for _, p := range list {
			start := &starts[p.slot>>shift%digits]
			sorted[*start] = p
			*start++
		}
		list, sorted = sorted, list
		err = b.goOn()
	}
	return list, err
}

// merge passes the records of consecutive summaries to the writer.
func (b *builder) merge(parts []*summary) error {
	cursors, heads := make([]cursor, len(parts)), make([]*piece, len(parts))
	ok := true
	for i := 0; ok && i < len(parts); i++ {
		cursors[i] = cursor{catalog: &b.store.catalog, ahead: writeBytes}
		defer cursors[i].Close()
		if ok = cursors[i].use(parts[i]); ok {
			heads[i], ok = cursors[i].seek(key{})
		}
	}
	for ok {
		first := -1
		for i, p := range heads {
			if p != nil && (first < 0 || p.slot < heads[first].slot) {
				first = i
			}
		}
		if first < 0 {
			return nil
		}
		c, p := &cursors[first], heads[first]
		records, readable := c.read(p, c.span, false)
		if !readable {
			break
		}
		for i := range records {
			b.writer.add(p.slot, &records[i])
		}
		if err := b.step(len(records)); err != nil {
			return err
		}
		heads[first], ok = c.next()
	}
	return errUnreadablePart
}
