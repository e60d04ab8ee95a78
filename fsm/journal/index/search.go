package index

import (
	"cmp"
	"runtime"
	"slices"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Hit is an entry that may have a key. The caller must read the entry and compare the id or
// reference in full.
type Hit struct {
	Key      int // position in the list of searched keys
	Sequence uint64
}

// Range is entries After+1 to Until.
type Range struct{ After, Until uint64 }

// Found is the result of a search.
type Found struct {
	// Hits are sorted by Key, then by Sequence.
	Hits []Hit
	// Dense lists stretches in which more entries have a reference than the index keeps. The caller
	// must read the journal there. A search for ids has none.
	Dense []Range
	// Unknown lists the parts of history that are not indexed, oldest first, because their entries
	// are missing here or not indexed yet.
	Unknown []Range
	// Through is the newest entry that was searched. Beginning is the newest expired entry: it and
	// everything before it cannot be found.
	Through, Beginning uint64
}

// IDs finds operations' entries by the keys of their ids.
func (x *Index) IDs(keys []uint64) Found {
	mine := make([]uint64, len(keys))
	for i, key := range keys {
		mine[i] = idKey(key)
	}
	return x.search(mine)
}

// Reference finds the entries that have a reference.
func (x *Index) Reference(key uint64) Found { return x.search([]uint64{referenceKey(key)}) }

// view is everything that can be searched at one moment.
type view struct {
	runs    []*run
	tails   []*tail
	n       []int // number of keys in each tail
	covered []Range
	end     uint64
}

// view returns the current view. The caller must release its runs.
func (x *Index) view() view {
	x.mu.Lock()
	defer x.mu.Unlock()
	v := view{end: x.end, covered: x.covered()}
	for _, r := range x.runs {
		if r.limit > 0 {
			r.users++
			v.runs = append(v.runs, r)
		}
	}
	for _, t := range x.tails {
		v.tails, v.n = append(v.tails, t), append(v.n, t.n)
	}
	return v
}

// covered returns the ranges that runs and tails cover, sorted by start. The caller holds mu.
func (x *Index) covered() (list []Range) {
	for _, r := range x.runs {
		if r.limit > 0 {
			list = append(list, Range{r.from.Sequence, r.limit})
		}
	}
	for _, t := range x.tails {
		list = append(list, Range{t.from, t.until})
	}
	slices.SortFunc(list, func(a, b Range) int { return cmp.Compare(a.After, b.After) })
	return list
}

// gaps returns the parts between two entries that no range covers. The ranges are sorted by start.
func gaps(covered []Range, after, until uint64) (list []Range) {
	for _, c := range covered {
		if c.After > after && after < until {
			list = append(list, Range{after, min(c.After, until)})
		}
		after = max(after, c.Until)
	}
	if after < until {
		list = append(list, Range{after, until})
	}
	return list
}

func (x *Index) search(keys []uint64) (found Found) {
	v := x.view()
	defer x.release(v.runs)
	found.Through, found.Beginning = v.end, x.journal.Beginning().Sequence
	for i, t := range v.tails {
		t.find(keys, v.n[i], func(i int, sequence uint64) { found.Hits = append(found.Hits, Hit{i, sequence}) })
	}
	s := runSearch{runs: v.runs, errs: make([]error, len(v.runs)), keys: keys, found: &found}
	for first := 0; first < len(keys); first += together {
		s.findGroup(first, keys[first:min(first+together, len(keys))])
	}
	if s.rereads > 0 {
		x.pressure.add(clock(), s.rereads)
	}
	for i, r := range v.runs {
		if err := s.errs[i]; err != nil {
			v.covered = slices.DeleteFunc(v.covered, func(c Range) bool { return c.After == r.from.Sequence })
			x.discard(r, err)
		}
	}
	found.Hits = slices.DeleteFunc(found.Hits, func(h Hit) bool { return h.Sequence <= found.Beginning })
	found.Dense = slices.DeleteFunc(found.Dense, func(r Range) bool { return r.Until <= found.Beginning })
	for i := range found.Dense {
		found.Dense[i].After = max(found.Dense[i].After, found.Beginning)
	}
	slices.SortFunc(found.Hits, func(a, b Hit) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Sequence, b.Sequence)) })
	found.Hits = slices.Compact(found.Hits)
	found.Unknown = gaps(v.covered, found.Beginning, v.end)
	return found
}

// together is how many keys are searched for at once. Their pages must stay cached until they are
// used.
const together = 128

// runSearch is a search of runs.
type runSearch struct {
	loader
	runs  []*run
	errs  []error // for each run
	keys  []uint64
	found *Found
	// candidates are the keys that a run's filter has let through.
	candidates []candidate
}

// candidate has the positions of a run and of a key.
type candidate struct{ run, key int }

// findGroup finds the keys from a position on. It loads their blocks in all runs, and then the
// records that it needs, so it waits for the disk twice at most.
func (s *runSearch) findGroup(first int, keys []uint64) {
	s.now, s.candidates = clock(), s.candidates[:0]
	for _, r := range s.runs {
		for i := 0; i < len(keys) && !r.blocksRegion.trusted(s.now); i++ {
			s.need(r, &r.blocksRegion, headerLen+keys[i]>>r.shift*blockLen)
		}
	}
	s.wait()
	for i := range s.runs {
		s.try(i, func() error { return s.filter(i, first, keys) })
	}
	s.wait()
	for _, c := range s.candidates {
		s.try(c.run, func() error { return s.runs[c.run].findOne(c.key, s.keys[c.key], s.found) })
	}
}

// try reads from a run, unless that has failed before.
func (s *runSearch) try(run int, read func() error) {
	if s.errs[run] == nil {
		s.errs[run] = s.runs[run].guarded(read)
	}
}

// filter notes the keys that a run may have, and starts loading their records. It first touches the
// blocks of all keys, so that the processor loads them from memory in parallel.
func (s *runSearch) filter(run, first int, keys []uint64) error {
	r, touched := s.runs[run], byte(0)
	for _, key := range keys {
		touched |= r.data[headerLen+key>>r.shift*blockLen]
	}
	runtime.KeepAlive(touched)
	for i, key := range keys {
		if r.lacks(key) {
			continue
		}
		b, err := r.block(key >> r.shift)
		if err != nil {
			return err
		}
		s.candidates = append(s.candidates, candidate{run, first + i})
		at, end := r.recordsAt(b)
		for ; at < min(end, uint64(len(r.data))); at += vfs.PageBytes - at%vfs.PageBytes {
			s.need(r, &r.recordsRegion, at)
		}
	}
	return nil
}

func (r *run) findOne(i int, key uint64, found *Found) error {
	before := len(found.Hits)
	err := r.find(key, func(sequence uint64) { found.Hits = append(found.Hits, Hit{i, sequence}) })
	if err != nil {
		return err
	}
	if key&isReference != 0 && len(found.Hits)-before >= mostAlike {
		found.Dense = append(found.Dense, Range{found.Hits[len(found.Hits)-1].Sequence, r.limit})
	}
	return nil
}

// release ends the use of runs and drops those that are not needed any more.
func (x *Index) release(runs []*run) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, r := range runs {
		r.users--
		x.drop(r)
	}
}

// drop schedules a removed run for deletion once it has no users. The caller holds mu.
func (x *Index) drop(r *run) {
	if r.removed && r.users == 0 {
		x.dead = append(x.dead, r)
		x.wakeMerger()
	}
}

// deleteDropped closes and deletes dropped runs, which may take a while.
func (x *Index) deleteDropped() {
	x.mu.Lock()
	dead := x.dead
	x.dead = nil
	x.mu.Unlock()
	for _, r := range dead {
		_ = r.unmap()                            // it was only read
		_ = vfs.Free(x.fs, r.path, vfs.FreeStep) // if it stays, the next start finds that it is not needed
	}
}

// discard removes a damaged run. Its entries are indexed again.
func (x *Index) discard(r *run, reason error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if r.removed {
		return
	}
	x.logger.Warn("rebuilding a part of an index of the history", "from", r.from.Sequence+1, "to", r.until().Sequence, "reason", reason)
	x.remove(r)
	x.changed()
}

// remove removes a run from the index. The caller holds mu.
func (x *Index) remove(r *run) {
	r.removed = true
	x.runs = slices.DeleteFunc(slices.Clone(x.runs), func(other *run) bool { return other == r })
	x.drop(r)
}
