package page

import (
	"fmt"
)

// Reserve makes room for count pages of an empty table, starting with page number first. Put and
// Share then fill them in any order, and Loaded completes them. recordSize must be the table's, or
// 0 if unknown. The caller must limit count.
func (s *Space) Reserve(table uint8, recordSize int, first, count uint64) error {
	st := s.byID[table]
	switch {
	case st == nil:
		return fmt.Errorf("%w: this version has no table %d", ErrLoad, table)
	case recordSize != 0 && uint64(recordSize) != st.size:
		return fmt.Errorf("%w: table %d declares records of %d bytes, but this version expects %d", ErrLoad, table, recordSize, st.size)
	case len(st.pages) > 0:
		return fmt.Errorf("%w: table %d appears twice", ErrLoad, table)
	case !st.queue && first != 0 || first+count < first || first+count > (1<<64-1)/st.perPage:
		return fmt.Errorf("%w: table %d has an invalid page range (first page %d, %d pages)", ErrLoad, table, first, count)
	}
	st.base = first
	if count > 0 {
		st.extend(count)
	}
	return nil
}

// reserved returns the place of a page that has not been filled yet.
func (s *Space) reserved(id ID) (*slab, error) {
	st := s.byID[id.Table]
	if st == nil || id.Number < st.base || id.Number-st.base >= uint64(len(st.pages)) {
		return nil, fmt.Errorf("%w: page %d is outside the reserved range of table %d", ErrLoad, id.Number, id.Table)
	}
	p := &st.pages[id.Number-st.base]
	if p.index != 0 {
		return nil, fmt.Errorf("%w: page %d of table %d appears twice", ErrLoad, id.Number, id.Table)
	}
	return p, nil
}

// Put fills a reserved page with a copy of its data, which is Size bytes long. Several goroutines
// may put different pages at once.
func (s *Space) Put(p Page) error {
	to, err := s.reserved(p.ID)
	if err != nil {
		return err
	}
	if len(p.Data) != Size {
		return fmt.Errorf("%w: page %d of table %d has %d bytes, want %d", ErrLoad, p.Number, p.Table, len(p.Data), Size)
	}
	s.putting.Lock()
	data := s.byID[p.Table].ownData(p.Number)
	s.newest = max(s.newest, p.Index)
	s.putting.Unlock()
	copy(data, p.Data)
	to.index = p.Index
	return nil
}

// Peek returns the current page, or false if there is none. Data aliases the page. Only read it,
// and only under the shared access that the caller has for this call.
func (s *Space) Peek(id ID) (Page, bool) {
	st := s.byID[id.Table]
	if st == nil || id.Number < st.base || id.Number-st.base >= uint64(len(st.pages)) {
		return Page{}, false
	}
	p := st.pages[id.Number-st.base]
	if p.index == 0 {
		return Page{}, false
	}
	return Page{ID: id, Index: p.index, RecordSize: int(st.size), Data: st.data(id.Number)}, true
}

// Share fills a reserved page with from's page itself, so both spaces use the same memory. After
// that, the page must not be changed in either space until one of them is given up. SharedWith
// checks this. If Put fills any page of the same block, this space gets a copy instead.
func (s *Space) Share(from *Space, id ID) error {
	to, err := s.reserved(id)
	if err != nil {
		return err
	}
	other := from.byID[id.Table]
	if other == nil || other.size != s.byID[id.Table].size || id.Number < other.base || id.Number-other.base >= uint64(len(other.pages)) {
		return fmt.Errorf("%w: there is no page %d of table %d to share", ErrLoad, id.Number, id.Table)
	}
	s.byID[id.Table].shareData(other, id.Number)
	*to = other.pages[id.Number-other.base]
	s.newest = max(s.newest, to.index)
	s.shared = append(s.shared, id)
	return nil
}

// SharedWith returns an error if from has changed a page since it was shared. It compares indexes
// and does not read pages.
func (s *Space) SharedWith(from *Space) error {
	for _, id := range s.shared {
		mine, _ := s.Peek(id)
		theirs, ok := from.Peek(id)
		if !ok || theirs.Index != mine.Index {
			return fmt.Errorf("page %d of table %d has changed since it was shared at index %d (its index is now %d)",
				id.Number, id.Table, mine.Index, theirs.Index)
		}
	}
	return nil
}

// Unshare ends the sharing, once the other space has been given up.
func (s *Space) Unshare() { s.shared = nil }
