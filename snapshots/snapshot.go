package snapshots

import (
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

// Snapshot is an open snapshot. Several goroutines may read it. It stays readable when newer ones
// are taken.
type Snapshot struct {
	*Manifest
	store     *Store
	openPacks packSet
	closed    bool
}

// ErrNoPage is wrapped by the error of ReadPage if the state does not have the page.
var ErrNoPage = errors.New("snapshots: the state has no such page")

// ReadPage reads a page into buf, which has page.Size bytes, and checks it. It returns the index of
// the page's newest change.
func (s *Snapshot) ReadPage(id page.ID, buf []byte) (uint64, error) {
	i, ok := s.find(id)
	if !ok {
		return 0, fmt.Errorf("%w: page %d of table %d at index %d", ErrNoPage, id.Number, id.Table, s.Index)
	}
	ref := s.pages[i]
	return ref.index, s.openPacks.read(id, ref, buf)
}

// bad reports whether the page at a place was found damaged.
func (s *Snapshot) bad(i int) bool { return s.openPacks.damaged(s.pages[i]) }

// Walk reads and checks every page in order, and stops at the first error. The data is valid until
// yield returns.
func (s *Snapshot) Walk(yield func(page.Page) error) error { return s.walk(0, s.Pages(), yield) }

// walk does the same as Walk for a range of places.
func (s *Snapshot) walk(from, to int, yield func(page.Page) error) error {
	buf := make([]byte, page.Size)
	for i := from; i < to; i++ {
		ref, id := s.pages[i], s.id(i)
		if err := s.openPacks.read(id, ref, buf); err != nil {
			return err
		}
		if err := yield(page.Page{ID: id, Index: ref.index, RecordSize: s.recordSize(id.Table), Data: buf}); err != nil {
			return err
		}
	}
	return nil
}

// Verify reads and checks every page.
func (s *Snapshot) Verify() error { return s.Walk(func(page.Page) error { return nil }) }

// Close ends the reading, and removes packs that are not needed any more. Calling it again is
// harmless.
func (s *Snapshot) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	return s.store.release(s.openPacks)
}
