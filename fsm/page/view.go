package page

import (
	"encoding/binary"
	"fmt"
	"sync"
)

// View shows the state as it was when it was pinned. It costs memory for records that are changed
// before it has read them. Pinning takes constant time. Close ends it.
type View struct {
	space  *Space
	lock   sync.Locker
	index  uint64 // index of the newest change in the pinned state
	digest Digest
	stores []*viewStore
	ended  error // the reason given to Abandon
}

// viewStore is a view of one table or queue.
type viewStore struct {
	st         *store
	head, tail uint64
	// All pages below this number were read, so nothing more is preserved for them.
	read uint64
	kept *versionStore // nil: nothing has changed since
}

// Page is one page of a view.
type Page struct {
	ID
	// Index is the log index of the newest change to the page.
	Index uint64
	// RecordSize is the record size of its table in bytes. 0: unknown.
	RecordSize int
	// Data has Size bytes and is valid until the callback returns.
	Data []byte
}

// View pins the current state. The caller must have exclusive access, and again when it calls
// Close. lock gives shared access; Pages takes it for one page at a time. Every later change must
// have an index above NewestIndex.
func (s *Space) View(lock sync.Locker) *View {
	return s.view(lock, func(uint8) bool { return true })
}

// ViewOf returns a View of a single table or queue. Changes of others cost nothing.
func (s *Space) ViewOf(lock sync.Locker, table uint8) *View {
	return s.view(lock, func(id uint8) bool { return id == table })
}

func (s *Space) view(lock sync.Locker, in func(table uint8) bool) *View {
	s.mustBeWhole("View")
	v := &View{space: s, lock: lock, index: s.newest, digest: s.digest, stores: make([]*viewStore, len(s.stores))}
	for i, st := range s.stores {
		v.stores[i] = &viewStore{st: st}
		if in(st.id) { // the view shows and keeps nothing of other tables
			v.stores[i].head, v.stores[i].tail = st.head, st.tail
		}
	}
	s.views = append(s.views, v)
	return v
}

// Digest returns the digest of the pinned state.
func (v *View) Digest() Digest { return v.digest }

// Index returns the index of the newest change in the pinned state.
func (v *View) Index() uint64 { return v.index }

// Preserved returns how many bytes the view keeps of records that changed and of pages that queues
// dropped. The memory for it is slightly larger: 4 bytes for each record in a group of 64 pages if
// one of them changed, and some rounding.
func (v *View) Preserved() uint64 {
	n := uint64(0)
	for _, vs := range v.stores {
		if vs.kept != nil {
			n += vs.kept.count*vs.kept.size + vs.kept.whole*Size
		}
	}
	return n
}

// Memory returns how many bytes the view has allocated for its copies. They are not freed before
// the view ends. The caller needs shared access.
func (v *View) Memory() uint64 {
	n := uint64(0)
	for _, vs := range v.stores {
		if vs.kept != nil {
			n += vs.kept.memory
		}
	}
	return n
}

// ViewMemory returns the sum of Memory over all open views.
func (s *Space) ViewMemory() uint64 {
	n := uint64(0)
	for _, v := range s.views {
		n += v.Memory()
	}
	return n
}

// Abandon closes the view and frees its copies, even while it is being read. The read fails with
// the reason before its next page. The caller needs exclusive access.
func (v *View) Abandon(reason error) {
	v.Close()
	v.ended = reason
	for _, vs := range v.stores {
		vs.kept = nil
	}
}

// Close ends the view. Calling it again is harmless. The caller needs exclusive access.
func (v *View) Close() {
	for i, o := range v.space.views {
		if o == v {
			v.space.views = append(v.space.views[:i:i], v.space.views[i+1:]...)
			return
		}
	}
}

// Pages calls yield for every page of the pinned state, in order of declaration and number, and
// stops at its first error. It may be called only once. yield runs without the lock.
func (v *View) Pages(yield func(Page) error) error {
	return v.Changed(func(ID, uint64) bool { return true }, yield)
}

// Changed does the same as Pages, but pages for which want returns false come without data. want
// gets the page's index when it was pinned, and runs under the lock.
func (v *View) Changed(want func(id ID, index uint64) bool, yield func(Page) error) error {
	buf := make([]byte, Size)
	for _, vs := range v.stores {
		if vs.tail == vs.head {
			continue
		}
		for n := vs.head / vs.st.perPage; n*vs.st.perPage < vs.tail; n++ {
			p := Page{ID: ID{vs.st.id, n}, RecordSize: int(vs.st.size)}
			changed, old := false, pageVersions{}
			err := func() error {
				v.lock.Lock()
				defer v.lock.Unlock()
				if v.ended != nil {
					return v.ended
				}
				if p.Index = vs.pinnedIndex(n, v.index); want(p.ID, p.Index) {
					p.Data, changed, old = vs.copyPage(n, v.index, buf)
				} else {
					vs.kept.takeWhole(n) // not needed any more
				}
				vs.read = n + 1
				return nil
			}()
			if err != nil {
				return err
			}
			if changed { // nothing more will be kept of this page, so no lock is needed
				vs.restore(n, v.index, &old, p.Data)
			}
			if err := yield(p); err != nil {
				return err
			}
		}
	}
	return nil
}

// Record copies a record of a table into buf as it was when it was pinned, and returns that part of
// buf. Do not use it together with Pages or Changed, because the view keeps nothing of the pages
// that they have read. The caller needs shared access, and the view must be open.
func (v *View) Record(t *Table, slot uint64, buf []byte) []byte {
	st := t.st
	rec := append(buf[:0], st.get(slot)...)
	if binary.LittleEndian.Uint64(rec) > v.index {
		old := v.of(st).kept.of(st.number(slot))
		copy(rec, old.record(uint64(old.places[slot%st.perPage]-1)))
	}
	return rec
}

// preserve copies a record that is about to change. It does nothing if the record has already
// changed since the view was pinned, is newer than the view, or is on a page that was read.
func (v *View) preserve(st *store, pos uint64, rec []byte) {
	vs, n := v.of(st), st.number(pos)
	if binary.LittleEndian.Uint64(rec) > v.index || n < vs.read || pos < vs.head || pos >= vs.tail {
		return
	}
	vs.versionStore().keep(n, pos-n*st.perPage, rec)
}

// preservePage copies page n of a queue before its oldest record is dropped, unless the page is
// newer than the view or was read.
func (v *View) preservePage(st *store, n uint64, data []byte) {
	vs := v.of(st)
	if n < vs.read || n*st.perPage >= vs.tail || vs.head == vs.tail {
		return
	}
	vs.versionStore().keepWhole(n, data)
}

// preserveIndex keeps a page's index before it rises.
func (v *View) preserveIndex(st *store, number, index, to uint64) {
	vs := v.of(st)
	if to <= v.index {
		panic(fmt.Sprintf("page: table %d changed at index %d, which a view of index %d shows", st.id, to, v.index))
	}
	if index > v.index || number < vs.read || number*st.perPage >= vs.tail {
		return
	}
	vs.versionStore().keepIndex(number, index)
}

func (v *View) of(st *store) *viewStore { return v.stores[st.order] }

// versionStore returns the view's versionStore. The first change creates it.
func (vs *viewStore) versionStore() *versionStore {
	if vs.kept == nil {
		st := vs.st
		vs.kept = newVersionStore(st, vs.head/st.perPage, (vs.tail+st.perPage-1)/st.perPage-vs.head/st.perPage)
	}
	return vs.kept
}

// pinnedIndex returns the index that page n had when it was pinned.
func (vs *viewStore) pinnedIndex(n, pinned uint64) uint64 {
	if st := vs.st; n >= st.base && st.pages[n-st.base].index <= pinned {
		return st.pages[n-st.base].index
	}
	return vs.kept.index(n)
}

// copyPage copies the current page n into buf, or returns the page as it was kept when its first
// record was dropped. If changed is true, the pinned page was different, and restore rebuilds it
// with old.
func (vs *viewStore) copyPage(n, pinned uint64, buf []byte) (data []byte, changed bool, old pageVersions) {
	if whole := vs.kept.takeWhole(n); whole != nil {
		return whole, true, vs.kept.of(n)
	}
	st := vs.st
	p := st.pages[n-st.base]
	copy(buf, st.data(n))
	if p.index <= pinned {
		return buf, false, pageVersions{}
	}
	return buf, true, vs.kept.of(n)
}

// restore turns page n back into what it was when it was pinned.
func (vs *viewStore) restore(n, pinned uint64, old *pageVersions, buf []byte) {
	st := vs.st
	record := func(pos uint64) []byte {
		off := pos % st.perPage * st.size
		return buf[off : off+st.size]
	}
	old.restore(buf, st.size)
	for pos := n * st.perPage; pos < (n+1)*st.perPage; pos++ {
		rec := record(pos)
		if pos < vs.head || pos >= vs.tail {
			clear(rec)
		} else if at := binary.LittleEndian.Uint64(rec); at == 0 || at > pinned {
			panic(fmt.Sprintf("page: table %d position %d changed without being preserved", st.id, pos))
		}
	}
}
