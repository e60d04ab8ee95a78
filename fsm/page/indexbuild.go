package page

import (
	"math/bits"
	"slices"

	"github.com/ballastdb/ballast/internal/prefault"
)

// An index of millions of keys is much larger than the processor's cache, so each Insert waits for
// memory. Build sorts the entries by the top bits of their hashes first. It then makes each segment
// once, in its final size, and no two jobs write to the same one.
const (
	batchLen     = 8192 // records that one job reads
	maxGroupBits = 8    // how many bits of the hash a batch is sorted by
	groupsPerJob = 4    // they share a buffer
	// builtMax is the most entries of a built segment. It leaves room for a fifth more.
	builtMax = segmentMax * 2 / 3
)

// NoLocator is what a KeyFunc returns for a record that does not belong into the index.
const NoLocator = MaxLocator + 1

// KeyFunc returns the hash and the locator of record i. Several goroutines may call it at once.
type KeyFunc func(i uint64) (hash, locator uint64, err error)

// batch has the entries of consecutive records. Those of group g are entries[from[g]:from[g+1]].
type batch struct {
	entries []uint64
	from    [1<<maxGroupBits + 1]uint16
}

// Build replaces all entries by those of n records. Meanwhile it needs 8 more bytes for each.
func (x *Index) Build(crew Crew, n uint64, key KeyFunc) error {
	depth := uint32(min(bits.Len64(n/batchLen), maxGroupBits))
	batches := make([]batch, (n+batchLen-1)/batchLen)
	err := crew.Do(len(batches), func(i int, _ YieldFunc) error {
		first := uint64(i) * batchLen
		return batches[i].read(first, min(first+batchLen, n), depth, key)
	})
	if err != nil {
		return err
	}
	groups := make([][]segment, 1<<depth)
	err = crew.Do((len(groups)+groupsPerJob-1)/groupsPerJob, func(i int, yield YieldFunc) (err error) {
		entries := make([]uint64, 0, n>>depth*9/8)
		for g := i * groupsPerJob; g < min((i+1)*groupsPerJob, len(groups)) && err == nil; g++ {
			entries = entries[:0]
			for j := range batches {
				b := &batches[j]
				entries = append(entries, b.entries[b.from[g]:b.from[g+1]]...)
			}
			groups[g], err = appendSegments(nil, entries, depth, yield)
		}
		return err
	})
	if err == nil {
		x.setSegments(slices.Concat(groups...))
	}
	return err
}

// read takes the entries of some records, and groups them by their first depth bits.
func (b *batch) read(first, end uint64, depth uint32, key KeyFunc) error {
	entries := make([]uint64, 0, batchLen)
	for i := first; i < end; i++ {
		hash, locator, err := key(i)
		if err != nil {
			return err
		}
		if locator != NoLocator {
			entries = append(entries, entryOf(hash, locator))
			b.from[hash>>(64-depth)+1]++
		}
	}
	for g := range 1 << depth {
		b.from[g+1] += b.from[g]
	}
	b.entries = make([]uint64, len(entries))
	prefault.Ahead(b.entries)
	next := b.from
	for _, e := range entries {
		g := e >> (64 - depth)
		b.entries[next[g]] = e
		next[g]++
	}
	return nil
}

// appendSegments makes the segments for entries that share their first depth bits, in the order of
// the directory. It reorders the entries.
func appendSegments(to []segment, entries []uint64, depth uint32, yield YieldFunc) ([]segment, error) {
	switch {
	case len(entries) <= builtMax:
		return append(to, resized(entries, depth, min(len(entries), (segmentMax-1)*4/7))), nil
	case depth == maxDepth:
		return append(to, resized(entries, depth, len(entries))), nil
	case len(entries) > batchLen:
		if err := yield(); err != nil {
			return nil, err
		}
	}
	low := 0
	for i, e := range entries { // without a branch, which would be mispredicted half of the time
		entries[i], entries[low] = entries[low], e
		low += int(^e << depth >> 63)
	}
	to, err := appendSegments(to, entries[:low], depth+1, yield)
	if err != nil {
		return nil, err
	}
	return appendSegments(to, entries[low:], depth+1, yield)
}

// setSegments makes the directory for segments that cover all hashes, in order.
func (x *Index) setSegments(segments []segment) {
	x.depth, x.count = 0, 0
	for _, s := range segments {
		x.depth = max(x.depth, uint(s.depth))
		x.count += int(s.used)
	}
	x.dir = make([]segment, 1<<x.depth)
	first := 0
	for _, s := range segments {
		places := 1 << (x.depth - uint(s.depth))
		x.put(first, places, s)
		first += places
	}
}
