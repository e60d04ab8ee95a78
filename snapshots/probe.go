package snapshots

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm/page"
)

// probePages is how many pages Probe reads, spread evenly.
const probePages = 16

// Probe reads the newest manifest's file and some pages, as sending the snapshot to another member
// would. It returns nil if these can be read, or if there is no snapshot.
func (s *Store) Probe(ctx context.Context) error {
	sn, err := s.Newest()
	if err != nil || sn == nil {
		return err
	}
	_, err = s.checkManifest(sn.Manifest, false)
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
