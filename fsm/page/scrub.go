package page

import "fmt"

// MemoryError means that a page in memory differs from what was written to it. Nothing read or
// computed from it can be trusted, and the original contents are unknown.
type MemoryError struct {
	ID
	// Recorded is the digest of the page's records when they were written, and Found their current
	// digest. They are equal if the change is in a place that holds no record.
	Recorded, Found Digest
}

// Error implements error.
func (e *MemoryError) Error() string {
	if e.Recorded == e.Found {
		return fmt.Sprintf("page %d of table %d was changed in memory where it holds no record", e.Number, e.Table)
	}
	return fmt.Sprintf("page %d of table %d was changed in memory: expected records of digest %v, as they were written, found %v",
		e.Number, e.Table, e.Recorded, e.Found)
}

// Cursor is the place that a series of CheckNext calls has reached. The zero value is the
// beginning.
type Cursor struct {
	store int
	page  uint64 // number of the next page
}

// CheckNext checks the next page: its records must be exactly those that were written, and the rest
// must be zero. It reads one page. After the last page, more is false and the cursor is back at the
// beginning.
//
// The caller needs shared access, but may release it between calls. Pages that are added meanwhile
// at the end of a table are checked too, and removed ones are skipped. The error is a *MemoryError,
// and the next call continues after it.
func (s *Space) CheckNext(c *Cursor) (more bool, err error) {
	s.mustBeWhole("CheckNext")
	for c.store < len(s.stores) {
		st := s.stores[c.store]
		c.page = max(c.page, st.base)
		if c.page-st.base < uint64(len(st.pages)) {
			c.page++
			return true, st.check(c.page - 1)
		}
		c.store, c.page = c.store+1, 0
	}
	*c = Cursor{}
	return false, nil
}

// check compares a page with its recorded digest.
func (st *store) check(number uint64) error {
	p := &st.pages[number-st.base]
	found := st.recompute(number)
	if found != p.sum || !st.restIsZero(number) {
		return &MemoryError{Table: st.id, Number: number, Recorded: p.sum, Found: found}
	}
	return nil
}

// recompute returns the current digest of a page's live records.
func (st *store) recompute(number uint64) (d Digest) {
	for pos := max(number*st.perPage, st.head); pos < min((number+1)*st.perPage, st.tail); pos++ {
		d.add(hashRecord(st.id, pos, st.at(pos)))
	}
	return d
}

// restIsZero reports whether a page is zero before and after its live records.
func (st *store) restIsZero(number uint64) bool {
	data, first := st.data(number), number*st.perPage
	from := max(first, st.head) - first
	until := max(min(first+st.perPage, st.tail), first+from) - first
	return allZero(data[:from*st.size]) && allZero(data[until*st.size:])
}

func allZero(b []byte) bool {
	for _, v := range b {
		if v != 0 {
			return false
		}
	}
	return true
}
