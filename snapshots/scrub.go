package snapshots

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// scrubPages is how many pages Scrub reads in one call.
const scrubPages = 16

// Scrub reads the newest snapshot as a start would: the manifest, the length and header of each
// pack, and every page. It opens all files by name. If a newer snapshot is taken meanwhile, it
// continues there at the same place. It holds no reference to a snapshot between calls. Use it from
// one goroutine.
type Scrub struct {
	store *Store
	files int      // number of files that were checked
	last  *page.ID // last page checked; nil: none
	buf   []byte
}

// Scrub returns a scrub that starts at the beginning.
func (s *Store) Scrub() *Scrub { return &Scrub{store: s, buf: make([]byte, page.Size)} }

// Name returns the name of what is scrubbed.
func (c *Scrub) Name() string { return "packs" }

// Next reads some pages. more is false after the last one. The error is ctx's, a *DamagedError,
// after which the next call continues, or the reason why nothing can be read, which ends the pass.
func (c *Scrub) Next(ctx context.Context) (bytes int, more bool, err error) {
	sn, err := c.store.Newest()
	if err != nil || sn == nil {
		return 0, false, err
	}
	bytes, more, err = c.next(ctx, sn)
	more = more && (err == nil || vfs.IsDamage(err))
	if !more {
		c.files, c.last = 0, nil
	}
	return bytes, more, errors.Join(err, sn.Close())
}

func (c *Scrub) next(ctx context.Context, sn *Snapshot) (bytes int, more bool, err error) {
	for c.last == nil && c.files < manifestFiles+len(sn.packs) {
		n, err := c.checkFile(sn, c.files)
		c.files++
		bytes += max(n, packHeader)
		if err != nil {
			return bytes, true, err
		}
	}
	named := make(packSet, len(sn.openPacks))
	for i, p := range sn.openPacks {
		named[i] = packByName(c.store.fs, p.path, p.number, p.format)
	}
	place := 0
	if c.last != nil {
		place = sn.after(*c.last)
	}
	for range scrubPages {
		if place >= sn.Pages() {
			return bytes, false, nil
		}
		if err := ctx.Err(); err != nil {
			return bytes, true, err
		}
		ref, id := sn.pages[place], sn.id(place)
		c.last = &id
		bytes += int(ref.bytes())
		place++
		if sn.openPacks.unfit(ref) { // the whole pack has been reported
			continue
		}
		if err := named.read(id, ref, c.buf); err != nil {
			_ = sn.openPacks[ref.pack].damage(id, ref.offset, err) // for the next snapshot; err names the file
			return bytes, true, err
		}
	}
	return bytes, true, nil
}

// manifestFiles counts the manifest and its spare copy.
const manifestFiles = 2

// checkFile checks one of a snapshot's files without its pages: the manifests, then the packs.
func (c *Scrub) checkFile(sn *Snapshot, n int) (bytes int, err error) {
	if n < manifestFiles {
		return c.store.checkManifest(sn.Manifest, n > 0)
	}
	open := sn.openPacks[n-manifestFiles]
	again, err := openPack(c.store.fs, open.path, sn.packs[n-manifestFiles], sn.format)
	if err == nil {
		return packHeader, again.file.Close()
	}
	if vfs.IsDamage(err) {
		open.unfit.Store(true)
	}
	return 0, err
}

// after returns the place of the first page after id.
func (m *Manifest) after(id page.ID) int {
	first := 0
	for _, t := range m.tables {
		if t.id == id.Table {
			if id.Number < t.first {
				return first
			}
			return first + int(min(id.Number+1-t.first, t.count))
		}
		first += int(t.count)
	}
	return first
}

// checkManifest compares the manifest's file, or its spare copy, with m. m must be the newest
// manifest, or must have been a moment ago.
func (s *Store) checkManifest(m *Manifest, spare bool) (bytes int, err error) {
	path := filepath.Join(s.dir, manifestName(m))
	if spare {
		path = spareName(path)
	}
	b, err := vfs.ReadFile(s.fs, path, maxManifestSize)
	if err == nil && !slices.Equal(b, m.encode()) {
		err = errChanged
	}
	if err == nil || spare && errors.Is(err, fs.ErrNotExist) {
		return len(b), nil
	}
	return len(b), s.manifestError(m, path, err)
}

// manifestError describes why a file of m could not be read. It returns nil if the file was removed
// because there is a newer snapshot. It waits for a running commit, which may have replaced the
// file with one of the same name.
func (s *Store) manifestError(m *Manifest, path string, err error) error {
	s.committing.Lock()
	defer s.committing.Unlock()
	if s.newest != m {
		return nil
	}
	return readError(path, err)
}

var errChanged = errors.New("the data on disk differs from what was written")
