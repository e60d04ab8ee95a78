package page

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// ErrLoad is wrapped by every error of Load and Loaded. It means that the pages do not belong to a
// state with these tables.
var ErrLoad = errors.New("cannot load the pages of the state")

// Load copies a page of Size bytes into an empty space, which must declare the same tables as the
// page's original space. The pages of a table must come in order of number. Call Loaded after the
// last page.
func (s *Space) Load(p Page) error {
	st := s.byID[p.Table]
	if st == nil {
		return fmt.Errorf("%w: page %d belongs to table %d, but this version has no such table", ErrLoad, p.Number, p.Table)
	}
	if len(p.Data) != Size {
		return fmt.Errorf("%w: page %d of table %d has %d bytes, want %d", ErrLoad, p.Number, p.Table, len(p.Data), Size)
	}
	switch next := st.base + uint64(len(st.pages)); {
	case len(st.pages) == 0 && (st.queue || p.Number == 0):
		st.base = p.Number
	case len(st.pages) == 0 || p.Number != next:
		return fmt.Errorf("%w: page %d of table %d is out of order: expected page %d", ErrLoad, p.Number, p.Table, next)
	}
	copy(st.addPage(), p.Data)
	st.pages[p.Number-st.base].index = p.Index
	s.newest = max(s.newest, p.Index)
	return nil
}

// Loaded completes a series of Load, or of Put and Share. It finds the live records of every table
// and computes the digest from them. A queue that was empty has no pages and stays at position 0:
// see Queue.Reset.
func (s *Space) Loaded(crew Crew) error {
	s.mustBeWhole("Loaded")
	s.digest, s.ownBlocks = Digest{}, map[*block]bool{}
	for _, st := range s.stores {
		if len(st.pages) == 0 {
			continue
		}
		if err := st.bound(); err != nil {
			return err
		}
		if err := crew.Do((len(st.pages)+jobPages-1)/jobPages, st.verify); err != nil {
			return err
		}
		for _, p := range st.pages {
			s.digest.add(p.sum[0], p.sum[1])
		}
	}
	return nil
}

// bound finds head and tail. Live records have an index, and everything before and after them is
// zero.
func (st *store) bound() error {
	for i := range st.pages {
		if st.pages[i].index == 0 {
			return fmt.Errorf("%w: page %d of table %d is missing", ErrLoad, st.base+uint64(i), st.id)
		}
	}
	first, last := st.base*st.perPage, (st.base+uint64(len(st.pages)))*st.perPage
	st.head, st.tail = first, last
	index := func(pos uint64) uint64 { return binary.LittleEndian.Uint64(st.at(pos)) }
	for st.tail > first && index(st.tail-1) == 0 {
		st.tail--
	}
	for st.queue && st.head < st.tail && index(st.head) == 0 {
		st.head++
	}
	if st.tail <= last-st.perPage || st.head >= first+st.perPage {
		return fmt.Errorf("%w: the first or last page of table %d holds no record", ErrLoad, st.id)
	}
	return nil
}

// jobPages is the number of pages in one part of verify.
const jobPages = 64

// verify is a Job that computes the digests of pages, and checks the indexes of their records.
func (st *store) verify(part int, _ YieldFunc) error {
	for i := part * jobPages; i < min((part+1)*jobPages, len(st.pages)); i++ {
		p, number := &st.pages[i], st.base+uint64(i)
		p.sum = st.recompute(number)
		for pos := number * st.perPage; pos < (number+1)*st.perPage; pos++ {
			live := pos >= st.head && pos < st.tail
			if at := le.Uint64(st.at(pos)); live != (at != 0) || at > p.index {
				return fmt.Errorf("%w: the record at position %d of table %d has the invalid log index %d (its page has log index %d)",
					ErrLoad, pos, st.id, at, p.index)
			}
		}
	}
	return nil
}

// Reset sets the next position of an empty queue after loading, because an empty queue has no page
// that shows its position.
func (q *Queue) Reset(pos uint64) error {
	if q.st.head == pos && q.st.tail == pos {
		return nil
	}
	if q.Len() != 0 || len(q.st.pages) != 0 {
		return fmt.Errorf("%w: queue %d holds positions %d to %d and cannot start at %d", ErrLoad, q.st.id, q.st.head, q.st.tail, pos)
	}
	q.st.head, q.st.tail = pos, pos
	return nil
}
