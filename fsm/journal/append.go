package journal

import (
	"errors"
	"fmt"
	"os"
)

// Append adds entries after the newest one. hashes has the chain's hash after each of them, as
// computed by the owner's state. The entries are readable when Append returns, and durable after
// the next Sync. After a failure the process must end: the contents of the disk are unknown, and
// the owner's state may have entries that the journal lacks.
func (j *Journal) Append(entries []byte, hashes [][2]uint64) error {
	given := &givenChain{format: j.format, hashes: hashes}
	if err := j.appendAll(entries, given.chain); err != nil {
		return err
	}
	if given.used != len(hashes) {
		return j.fail(fmt.Errorf("%d entries were appended to the journal, but %d were expected: the state and its journal differ",
			given.used, len(hashes)))
	}
	return nil
}

// Import appends count entries that come from another member. It checks all of them. The parameter
// after is the hash that the chain must have after the last entry. Finished segments are
// compressed at once, so that the copy needs no more disk than its source.
func (j *Journal) Import(entries []byte, count int, after Hash) error {
	from := j.End()
	if err := j.appendAll(entries, j.format.Chain); err != nil {
		return err
	}
	if to := j.End(); to.Sequence-from.Sequence != uint64(count) || to.Hash != after {
		return j.fail(fmt.Errorf("cannot import into the journal: the %d entries after entry %d end with hash %016x, "+
			"want %d entries and hash %016x",
			to.Sequence-from.Sequence, from.Sequence, to.Hash, count, after))
	}
	return j.compressAll()
}

// chainFunc returns the hash after an entry. It is a Format's Chain, or givenChain's, which trusts
// most hashes that it was given.
type chainFunc func(before Hash, sequence uint64, entry []byte) (Hash, error)

// givenChain holds the hashes of entries that their owner has just chained. Hashing all of them
// again would cost as much as making them. So it checks only the first, which ties them to what
// precedes, and the last.
type givenChain struct {
	format Format
	hashes [][2]uint64
	used   int
}

func (g *givenChain) chain(before Hash, sequence uint64, entry []byte) (Hash, error) {
	if g.used == len(g.hashes) {
		return Hash{}, fmt.Errorf("cannot append entry %d, because only %d new entries were announced: the state and its journal differ",
			sequence, g.used)
	}
	after := Hash(g.hashes[g.used])
	end := g.used == 0 || g.used == len(g.hashes)-1
	g.used++
	if !end {
		return after, nil
	}
	found, err := g.format.Chain(before, sequence, entry)
	if err == nil && found != after {
		err = fmt.Errorf("entry %d has the chain hash %016x, want %016x: the state and its journal differ", sequence, found, after)
	}
	return after, err
}

func (j *Journal) appendAll(entries []byte, chain chainFunc) error {
	if err := j.broken(); err != nil {
		return err
	}
	j.writing.Lock()
	defer j.writing.Unlock()
	if err := j.decideAt(j.end); err != nil {
		return j.fail(fmt.Errorf("cannot append to the journal: %w", err))
	}
	after, all := j.end.Sequence, entries
	for len(entries) > 0 {
		n, err := j.appendSome(entries, chain)
		if err != nil {
			return j.fail(fmt.Errorf("cannot append to the journal after sequence %d: %w", j.end.Sequence, err))
		}
		entries = entries[n:]
	}
	j.listener.Appended(after, j.end.Sequence, all)
	return nil
}

// appendSome appends as many entries as fit into one segment and returns their length.
func (j *Journal) appendSome(entries []byte, chain chainFunc) (n int, err error) {
	s, err := j.segmentFor(entries)
	if err != nil {
		return 0, err
	}
	grown, n, err := j.measure(s, entries, chain)
	if err != nil {
		return 0, err
	}
	if err := j.write(s, entries[:n], int64(headerLen+s.size)); err != nil {
		return 0, err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	s.take(&grown)
	j.end = s.until()
	j.notifyGrown(s.size, uint64(n))
	return n, nil
}

// measure counts and chains as many entries as fit into segment s. n is their length. It does not
// change s.
func (j *Journal) measure(s *segment, entries []byte, chain chainFunc) (grown segment, n int, err error) {
	grown = segment{first: s.first, start: s.start, count: s.count, size: s.size, after: s.after}
	for n < len(entries) {
		size, err := j.format.Size(entries[n:])
		if err != nil {
			return grown, 0, fmt.Errorf("%w: after sequence %d: %w", ErrCorrupt, grown.until().Sequence, err)
		}
		if size <= 0 || size > len(entries)-n {
			return grown, 0, fmt.Errorf("%w: torn entry after sequence %d", ErrCorrupt, grown.until().Sequence)
		}
		if !grown.fits(size, j.limit) {
			break
		}
		after, err := chain(grown.after, grown.until().Sequence+1, entries[n:n+size])
		if err != nil {
			return grown, 0, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		grown.add(size, after)
		n += size
	}
	return grown, n, nil
}

// fits reports whether an entry of this size goes into the segment instead of the next one.
func (s *segment) fits(size int, limit uint64) bool {
	return !s.compressed() && (s.size == 0 || s.size+uint64(size) <= limit)
}

// take adds measured entries to the segment. If the segment is already part of a journal, the
// caller holds the journal's mu.
func (s *segment) take(grown *segment) {
	s.count, s.size, s.after, s.points = grown.count, grown.size, grown.after, append(s.points, grown.points...)
}

// segmentFor returns the segment for the first of the entries: the newest one if it has room,
// otherwise a new one. The choice depends only on the entries, so that a replay creates the same
// files. The caller holds writing.
func (j *Journal) segmentFor(entries []byte) (*segment, error) {
	if n := len(j.segments); n > 0 {
		size, err := j.format.Size(entries)
		if err != nil {
			return nil, err
		}
		s := j.segments[n-1]
		if s.file != nil && s.fits(size, j.limit) {
			return s, nil
		}
		j.savePoints(s)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.beginSegment(j.end)
}

// beginSegment appends an empty segment, and waits for room if need be. The caller holds writing
// and mu.
func (j *Journal) beginSegment(from Position) (s *segment, err error) {
	err = j.withRoom(func() (err error) {
		s, err = j.createSegment(from)
		return err
	})
	return s, err
}

// createSegment does the same as beginSegment without waiting. A failure leaves no file.
func (j *Journal) createSegment(from Position) (s *segment, err error) {
	s = newSegment(from)
	s.file, err = j.fs.OpenFile(j.path(s.first), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	_, err = s.file.WriteAt(encodeHeader(from), 0)
	if err != nil {
		return nil, errors.Join(err, s.rest(), j.fs.Remove(j.path(s.first)))
	}
	if n := len(j.segments); n > 0 {
		j.segments[n-1].points = nil // they are in their file, or can be found again
	}
	j.segments, j.end, j.dirty = append(j.segments, s), from, true
	return s, nil
}
