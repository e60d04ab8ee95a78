package snapshots

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/fsm/page"
)

// probePages is how many pages Probe reads, spread evenly.
const probePages = 16

// Probe reads the start of the newest manifest's file, and some pages. It returns nil if these can
// be read, or if there is no snapshot. A leader calls it often, so its work does not grow with the
// state. The scrub reads the rest.
func (s *Store) Probe(ctx context.Context) error {
	sn, err := s.Newest()
	if err != nil || sn == nil {
		return err
	}
	path := filepath.Join(s.dir, manifestName(sn.Manifest))
	if err = s.probeManifest(sn.Manifest, path); err != nil {
		err = s.manifestError(sn.Manifest, path, err)
	}
	buf := make([]byte, page.Size)
	for k := 0; k < probePages && err == nil && sn.Pages() > 0; k++ {
		place := sn.Pages() * k / probePages
		ref := sn.pages[place]
		if err = ctx.Err(); err == nil {
			err = sn.openPacks.read(sn.id(place), ref, buf)
		}
	}
	return errors.Join(err, sn.Close())
}

func (s *Store) probeManifest(m *Manifest, path string) error {
	f, err := s.fs.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	want := m.appendHead(nil)
	head := make([]byte, len(want))
	size, err := f.Size()
	if err == nil && size == int64(m.encodedBytes()) {
		_, err = f.ReadAt(head, 0)
	}
	if err == nil && !bytes.Equal(head, want) {
		err = errChanged
	}
	return errors.Join(err, f.Close())
}
