package index

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/pace"
	"github.com/ballastdb/ballast/internal/vfs"
)

// item is a key and the entry that has it.
type item struct{ key, sequence uint64 }

// source appends to into the items whose keys begin with the width bits of prefix. It is called
// with ascending prefixes.
type source func(prefix uint64, width uint, into []item) ([]item, error)

// mostAlike is how many entries with one reference a run keeps. At this number there may be more
// after the last one, and a search reads the journal itself, where they are close together. So
// using one reference for everything does no harm.
const mostAlike = 32

// isReference marks keys of references. Keys of ids lack it, and none of them may be left out.
const isReference = 1 << (64 - keyBits)

func idKey(key uint64) uint64        { return key >> (65 - keyBits) << (65 - keyBits) }
func referenceKey(key uint64) uint64 { return idKey(key) | isReference }

// writer writes a run. It spreads keys over blocks but never sorts them, which keeps the cost to a
// few nanoseconds a key.
type writer struct {
	run     *run
	file    vfs.File
	blocks  stream
	records stream

	items, spread []item
	starts        []uint32
}

// stream is a part of the file that is written from start to end. Each piece goes to the device at
// once, because the raft log's fsyncs would wait for one large write.
type stream struct {
	file vfs.File
	at   int64
	b    []byte
}

const streamBytes = 128 << 10

func (s *stream) flush(least int) error {
	if len(s.b) < least || len(s.b) == 0 {
		return nil
	}
	_, err := s.file.WriteAt(s.b, s.at)
	if err == nil {
		err = s.file.WriteBack(s.at, int64(len(s.b)))
	}
	s.at += int64(len(s.b))
	s.b = s.b[:0]
	return err
}

// write writes a run of at most count items. It asks items for one prefix of width bits after the
// other. sync makes the run durable.
func write(
	fsys vfs.FS, path string, seed, count uint64, from journal.Position, ends []journal.Position, width uint, items source, sync bool,
) (written *run, err error) {
	f, err := fsys.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() {
		if written == nil && err == nil { // after a panic, each try would leave another file
			_, _ = f.Close(), fsys.Remove(path)
		}
	}()
	r := &run{path: path, seed: seed, from: from, ends: thin(ends), shift: 64 - blocksFor(count)}
	r.tie()
	w := &writer{run: r, file: f}
	w.blocks = stream{file: f, at: headerLen}
	w.records = stream{file: f, at: int64(headerLen + r.blocks()*blockLen)}
	err = w.write(min(width, 64-r.shift), items)
	if err == nil {
		_, err = f.WriteAt(r.encodeHeader(), 0)
	}
	if err == nil && sync {
		err = f.Sync()
	}
	switch err = errors.Join(err, f.Close()); {
	case errors.Is(err, context.Canceled): // a shutdown must not wait for the pauses of Free
		return nil, errors.Join(err, fsys.Remove(path))
	case err != nil:
		return nil, errors.Join(err, vfs.Free(fsys, path, vfs.FreeStep))
	}
	return openRun(fsys, path)
}

func (w *writer) write(width uint, items source) (err error) {
	work := pace.Slices{Job: pace.Indexing}
	for prefix := range uint64(1) << width {
		work.Rest()
		if w.items, err = items(prefix, width, w.items[:0]); err != nil {
			return err
		}
		w.distribute(64 - w.run.shift - width)
		from := uint32(0)
		for i, start := range w.starts {
			if err := w.block(prefix<<(64-w.run.shift-width)+uint64(i), w.spread[from:start]); err != nil {
				return err
			}
			from = start
		}
	}
	return errors.Join(w.blocks.flush(0), w.records.flush(0))
}

// distribute spreads items over the 1<<bits blocks of their prefix. Afterwards starts holds the end
// of each block.
func (w *writer) distribute(bits uint) {
	n := 1 << bits
	w.starts = slices.Grow(w.starts[:0], n)[:n]
	clear(w.starts)
	for i := range w.items {
		w.starts[w.items[i].key>>w.run.shift&uint64(n-1)]++
	}
	sum := uint32(0)
	for i, count := range w.starts {
		w.starts[i] = sum
		sum += count
	}
	w.spread = slices.Grow(w.spread[:0], len(w.items))[:len(w.items)]
	for _, it := range w.items {
		at := &w.starts[it.key>>w.run.shift&uint64(n-1)]
		w.spread[*at] = it
		*at++
	}
}

// block writes block n and its records.
func (w *writer) block(n uint64, items []item) error {
	if len(items) > 2*perBlock {
		items = fewAlike(items)
	}
	start := len(w.records.b)
	w.blocks.b = append(w.blocks.b, make([]byte, blockLen)...)
	b := (*[blockLen]byte)(w.blocks.b[len(w.blocks.b)-blockLen:])
	for _, it := range items {
		w.records.b = le.AppendUint64(w.records.b, uint64(uint32(it.key>>(64-keyBits)))|(it.sequence-w.run.from.Sequence)<<32)
		setBits(b, it.key)
	}
	le.PutUint32(b[:], uint32(w.run.count))
	le.PutUint32(b[4:], uint32(len(items)))
	le.PutUint32(b[12:], checkRecords(w.run.salt+n, w.records.b[start:]))
	le.PutUint32(b[8:], checkBlock(w.run.salt+n, b))
	w.run.count += uint64(len(items))
	return errors.Join(w.blocks.flush(streamBytes), w.records.flush(streamBytes))
}

// fewAlike drops the surplus items of references that many entries have.
func fewAlike(items []item) []item {
	slices.SortFunc(items, func(a, b item) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.sequence, b.sequence)) })
	kept, alike := items[:0], 0
	for i, it := range items {
		if alike++; i == 0 || it.key != items[i-1].key {
			alike = 0
		}
		if alike < mostAlike || it.key&isReference == 0 {
			kept = append(kept, it)
		}
	}
	return kept
}

// thin drops ends so that their distance from the last one doubles each time. A run may have been
// merged from thousands, and if the journal is cut, the run is cut at one of the remaining ends.
func thin(ends []journal.Position) []journal.Position {
	last, kept := ends[len(ends)-1].Sequence, []journal.Position(nil)
	least := uint64(0)
	for _, end := range slices.Backward(ends) {
		if distance := last - end.Sequence; distance >= least && len(kept) < mostEnds {
			kept = append(kept, end)
			least = 2 * distance
		}
	}
	slices.Reverse(kept)
	return kept
}
