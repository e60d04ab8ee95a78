package logstore

import (
	"cmp"
	"time"

	"github.com/hashicorp/raft"
)

// Entries are weighed in blocks of neighbours. A log of 1 GiB of small entries then needs a few MiB
// of memory, and its size is known to within one block.
const (
	blockEntries = 64
	blockBytes   = 256 << 10
	// entryOverhead is the size of an entry besides its data, in bytes.
	entryOverhead = 64
)

// weigh returns the size that an entry counts for, in bytes.
func weigh(log *raft.Log) uint64 { return uint64(len(log.Data)+len(log.Extensions)) + entryOverhead }

// block is a group of neighbouring entries.
type block struct {
	first, count uint64
	bytes        uint64
	// oldest and newest are when the leader appended these entries; zero if that is unknown. After
	// take, and in blocks that were sampled at the start, oldest may be too late.
	oldest, newest time.Time
}

// take removes the oldest n entries and returns their weight. The block must have that many.
func (b *block) take(n uint64) uint64 {
	bytes := b.share(n)
	b.first, b.count, b.bytes = b.first+n, b.count-n, b.bytes-bytes
	b.oldest = b.newest
	return bytes
}

// share estimates the weight of n of the block's entries.
func (b *block) share(n uint64) uint64 {
	if n == b.count {
		return b.bytes
	}
	return uint64(float64(b.bytes) * float64(n) / float64(b.count))
}

// weights records the weight of a log, block by block without a gap. The zero value is an empty
// log.
type weights struct {
	blocks []block
	total  uint64
}

// add records the weight of the next entry.
func (w *weights) add(index, bytes uint64, at time.Time) {
	n := len(w.blocks)
	if n == 0 || w.blocks[n-1].count >= blockEntries || w.blocks[n-1].bytes+bytes > blockBytes {
		w.blocks = append(w.blocks, block{first: index})
		n++
	}
	b := &w.blocks[n-1]
	b.count++
	b.bytes += bytes
	w.total += bytes
	if b.oldest.IsZero() {
		b.oldest = at
	}
	if at.After(b.newest) {
		b.newest = at
	}
}

// dropBelow removes the entries below index.
func (w *weights) dropBelow(index uint64) {
	drop := 0
	for drop < len(w.blocks) && w.blocks[drop].first+w.blocks[drop].count <= index {
		w.total -= w.blocks[drop].bytes
		drop++
	}
	w.blocks = w.blocks[drop:]
	if len(w.blocks) > 0 && w.blocks[0].first < index {
		w.total -= w.blocks[0].take(index - w.blocks[0].first)
	}
}

// cutFrom removes the entries from index on.
func (w *weights) cutFrom(index uint64) {
	for n := len(w.blocks); n > 0; n-- {
		b := &w.blocks[n-1]
		if b.first >= index {
			w.total -= b.bytes
			w.blocks = w.blocks[:n-1]
			continue
		}
		if kept := index - b.first; kept < b.count {
			bytes := b.share(kept)
			w.total -= b.bytes - bytes
			b.count, b.bytes = kept, bytes
		}
		return
	}
}

// clear removes all entries.
func (w *weights) clear() { w.blocks, w.total = nil, 0 }

// prepend adds older blocks in front. They must reach at least up to these blocks. If both contain
// an entry, these win.
func (w *weights) prepend(older weights) {
	if len(w.blocks) > 0 {
		older.cutFrom(w.blocks[0].first)
	}
	w.blocks = append(older.blocks, w.blocks...)
	w.total += older.total
}

// from returns the weight of the entries from index on.
func (w *weights) from(index uint64) uint64 {
	bytes := w.total
	for i := range w.blocks {
		b := &w.blocks[i]
		if b.first+b.count > index {
			if b.first < index {
				bytes -= b.share(index - b.first)
			}
			break
		}
		bytes -= b.bytes
	}
	return bytes
}

// oldest returns when the oldest entries were appended; zero if that is unknown.
func (w *weights) oldest() time.Time {
	if len(w.blocks) == 0 {
		return time.Time{}
	}
	return w.blocks[0].oldest
}

// keep returns the lowest index that stays if the log may have at most limit bytes, and only
// entries appended at since or later. It drops whole blocks, but keeps the entry before the young
// ones: raft needs its term to send them. A zero limit or since does not limit anything.
func (w *weights) keep(limit uint64, since time.Time) (lowest uint64) {
	bytes := w.total
	for _, b := range w.blocks {
		switch {
		case limit > 0 && bytes > limit:
			lowest = b.first + b.count
		case !since.IsZero() && !b.newest.IsZero() && b.newest.Before(since):
			lowest = b.first + b.count - 1
		default:
			return cmp.Or(lowest, b.first)
		}
		bytes -= b.bytes
	}
	return lowest
}

// upTo returns the highest index, below limit, up to which the oldest entries weigh about bytes and
// are at most count. It is at least the oldest entry's index; the log must not be empty.
func (w *weights) upTo(limit, bytes, count uint64) uint64 {
	first := w.blocks[0].first
	end, found := first, uint64(0)
	for i := range w.blocks {
		b := &w.blocks[i]
		if end > first && found+b.bytes > bytes {
			break
		}
		found += b.bytes
		end = b.first + b.count
		if end >= limit || end-first >= count {
			break
		}
	}
	return min(end, limit, first+max(count, 1)) - 1
}
