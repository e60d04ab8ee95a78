package snapshots

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/ballastdb/ballast/fsm/page"
)

// Writer writes one snapshot. Pass every page of the state to Page, in order. Then call Commit, or
// Abort.
type Writer struct {
	store    *Store
	base     *Snapshot // source of unchanged pages; nil: none
	manifest *Manifest
	number   uint64
	pack     *packWriter // nil until a page is written
	place    uint32      // place of the new pack in manifest.packs
	fresh    *pack       // the new pack, once durable; nil before Prepare, or if no page is new
	prepared bool
	pace     func(int)          // see packWriter
	ended    func() error       // returns why writing must stop; nil: never
	room     func(uint64) error // see RaftConfig.Room
	written  uint64             // size of the pages in the new pack
	codec    codec
	// The new pack belongs to the staging area, so it stays on disk if this writer is aborted.
	staged bool
	slot   *bool // flag in the store that is true while this writer is open
	done   bool
}

// Begin starts a snapshot of the state at index and term. Only one can be written at a time;
// otherwise Begin fails with ErrBusy. It refuses a snapshot that is older than the newest one. A
// snapshot with the same index and term replaces it. The state's cluster version decides the
// format.
func (s *Store) Begin(index, term uint64, clusterVersion uint32) (*Writer, error) {
	return s.begin(index, term, formatAt(clusterVersion), &s.writing)
}

// writeWhole makes a writer that has no page yet reuse nothing of the newest snapshot. So all older
// packs are removed, with the replaced versions of pages that they contain.
func (w *Writer) writeWhole() error {
	base := w.base
	if base == nil {
		return nil
	}
	w.base = nil
	w.manifest.packs = nil
	w.place = 0
	return base.Close()
}

// beginStaged starts a snapshot that is prepared while others are taken, for as long as that takes.
// Call Prepare, and Commit when it is to be published. Until then, it keeps the packs that it
// builds on. Only one can be staged at a time; otherwise it fails with ErrBusy.
func (s *Store) beginStaged(like *Manifest) (*Writer, error) {
	return s.begin(like.Index, like.Term, like.format, &s.staging)
}

// begin returns a writer that occupies slot until it ends. mu guards the slot.
func (s *Store) begin(index, term uint64, format fileFormat, slot *bool) (*Writer, error) {
	base, err := s.Newest()
	if err != nil {
		return nil, err
	}
	m := &Manifest{Index: index, Term: term, format: format}
	if base != nil && m.before(base.Manifest) && !s.lenient {
		err := fmt.Errorf("snapshots: index %d, term %d is older than the newest snapshot's index %d, term %d",
			index, term, base.Index, base.Term)
		return nil, errors.Join(err, base.Close())
	}
	if base != nil && base.format != format { // all pages are written again
		if err := base.Close(); err != nil {
			return nil, err
		}
		base = nil
	}
	w := &Writer{store: s, base: base, manifest: m, slot: slot}
	if base != nil {
		m.packs = append(m.packs, base.packs...)
	}
	w.place = uint32(len(m.packs))
	s.mu.Lock()
	busy := *slot
	if !busy {
		w.number = s.next
		*slot, s.next = true, s.next+1
	}
	s.mu.Unlock()
	if busy && base != nil {
		return nil, errors.Join(ErrBusy, base.Close())
	}
	if busy {
		return nil, ErrBusy
	}
	return w, nil
}

// Changed reports whether a page with this index must come with its data, because the newest
// snapshot does not have it.
func (w *Writer) Changed(id page.ID, index uint64) bool {
	if w.base == nil {
		return true
	}
	i, ok := w.base.find(id)
	return !ok || w.base.pages[i].index != index || w.base.bad(i)
}

// has returns where the newest snapshot has exactly this page, which may be damaged.
func (w *Writer) has(id page.ID, ref pageRef) (here pageRef, ok bool) {
	if w.base == nil {
		return here, false
	}
	i, ok := w.base.find(id)
	if !ok {
		return here, false
	}
	here = w.base.pages[i]
	return here, here.index == ref.index && here.checksum == ref.checksum
}

// Page adds a page, in order of table and number. If Data is nil, the page is unchanged and taken
// from the newest snapshot.
func (w *Writer) Page(p page.Page) error {
	if p.Data == nil {
		if w.Changed(p.ID, p.Index) {
			return fmt.Errorf("snapshots: no data was given for page %d of table %d at index %d, and the newest snapshot does not contain that page",
				p.Number, p.Table, p.Index)
		}
		i, _ := w.base.find(p.ID)
		return w.manifest.add(p.ID, uint32(p.RecordSize), w.base.pages[i])
	}
	ref, err := w.write(p)
	if err != nil {
		return err
	}
	return w.manifest.add(p.ID, uint32(p.RecordSize), ref)
}

// write writes a page, or a patch for it, to the new pack.
func (w *Writer) write(p page.Page) (ref pageRef, err error) {
	if len(p.Data) != page.Size {
		return pageRef{}, fmt.Errorf("snapshots: page %d of table %d has %d bytes, want %d", p.Number, p.Table, len(p.Data), page.Size)
	}
	ref = pageRef{index: p.Index, checksum: page.Checksum(p.ID, p.Data)}
	b, base := w.patchFor(p)
	if b != nil {
		ref.extent = base
		ref.patch, err = w.add(b)
	} else {
		b = w.codec.encode(w.manifest.format, p)
		ref.extent, err = w.add(b)
	}
	return ref, err
}

// add writes a part of a page to the new pack.
func (w *Writer) add(b []byte) (extent, error) {
	if w.pack == nil {
		pack, err := createPack(w.store.fs, filepath.Join(w.store.dir, packName(w.number)), w.number, w.manifest.format, w.store.steps, w.pace)
		if err != nil {
			return extent{}, err
		}
		w.pack = pack
	}
	if w.ended != nil {
		if err := w.ended(); err != nil {
			return extent{}, err
		}
	}
	at, err := w.pack.add(b)
	at.pack = w.place
	w.written += uint64(len(b))
	return at, err
}

// Commit makes the snapshot durable and the newest one. After an error, the previous snapshot is
// still the newest, and this one may be taken again. There are two exceptions: the store returns
// ErrReopen from then on, or the error is a LeftoverError.
func (w *Writer) Commit(digest page.Digest, meta []byte) error {
	if w.done {
		return errEnded
	}
	if len(meta) > maxMeta {
		return errors.Join(fmt.Errorf("snapshots: the metadata has %d bytes, but the limit is %d", len(meta), maxMeta), w.Abort())
	}
	if err := w.Prepare(); err != nil {
		return errors.Join(err, w.Abort())
	}
	w.manifest.Digest, w.manifest.Meta = digest, append([]byte(nil), meta...)
	err := w.store.commit(w.manifest, w.fresh)
	var left *LeftoverError
	if err == nil || errors.As(err, &left) {
		w.fresh = nil
		return errors.Join(err, w.end())
	}
	return errors.Join(err, w.Abort())
}

// errEnded: the writer has ended, and its new pages may have been removed.
var errEnded = errors.New("snapshots: this snapshot was already committed or aborted")

// Prepare makes everything but the manifest durable, after the last page. Commit calls it if
// necessary.
func (w *Writer) Prepare() error {
	if w.prepared {
		return nil
	}
	if err := w.rewriteSparse(); err != nil {
		return err
	}
	if w.pack != nil {
		ref := packRef{number: w.number, length: w.pack.offset}
		w.manifest.packs = append(w.manifest.packs, ref)
		pack := w.pack
		w.pack = nil
		if err := pack.finish(); err != nil {
			return err
		}
		var err error
		if w.fresh, err = openPack(w.store.fs, pack.path, ref, pack.format); err != nil {
			return err
		}
	}
	w.manifest.prune()
	w.prepared = true
	return nil
}

// Abort gives the snapshot up. It is harmless after Commit, and when called again.
func (w *Writer) Abort() error {
	var err error
	if w.pack != nil {
		err = w.pack.abort()
		w.pack = nil
	}
	if w.fresh != nil {
		err = errors.Join(err, w.fresh.file.Close())
		if w.store.unused() && !w.staged {
			err = errors.Join(err, w.store.fs.Remove(w.fresh.path))
		}
		w.fresh = nil
	}
	return errors.Join(err, w.end())
}

func (w *Writer) end() error {
	if w.done {
		return nil
	}
	w.done = true
	w.store.mu.Lock()
	*w.slot = false
	w.store.mu.Unlock()
	if w.base == nil {
		return nil
	}
	return w.base.Close()
}
