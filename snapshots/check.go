package snapshots

import (
	"errors"
	"os"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
)

// Report is what Check found in a snapshot directory.
type Report struct {
	// Manifest is the path of the newest manifest, or empty if there is none.
	Manifest string
	// Description describes the newest snapshot, if its manifest can be read.
	Description
	// Meta is the owner's meta.
	Meta []byte
	// Checked is the number of pages checked. Damage lists all damage.
	Checked int
	Damage  []*DamagedError
	// Incomplete means that the manifest or a page cannot be read, so a repair needs other members.
	Incomplete bool
}

// Check checks a directory that no process has open, and changes nothing. It checks the newest
// manifest, the packs that it names and, if pages is set, every page. It fails if files cannot be
// read for another reason than damage.
func Check(fsys vfs.FS, dir string, pages bool) (r *Report, err error) {
	s, err := OpenDamaged(vfs.ReadOnly(fsys), dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if s.name == "" {
		return &Report{}, nil
	}
	r = &Report{Manifest: s.newestPath()}
	err = r.read(s, pages)
	for _, d := range s.damage {
		r.damaged(d)
	}
	return r, err
}

// read describes the newest snapshot of a lenient store, which collects the damage.
func (r *Report) read(s *Store, pages bool) error {
	sn, err := s.Newest()
	if err != nil || sn == nil {
		r.Incomplete = true
		return err
	}
	defer sn.Close()
	meta, err := decodeRaftMeta(sn.Meta)
	if err != nil {
		r.Incomplete = true
		return s.tolerate(readError(r.Manifest, err))
	}
	r.Description, r.Meta = sn.Describe(), meta.owner
	if _, err := s.checkManifest(sn.Manifest, true); s.tolerate(err) != nil {
		return err
	}
	buf := make([]byte, page.Size)
	for i, ref := range sn.pages {
		unfit := sn.openPacks.unfit(ref)
		if !pages && !unfit {
			continue
		}
		err := sn.openPacks.read(sn.id(i), ref, buf)
		r.Incomplete = r.Incomplete || err != nil
		if unfit { // the whole pack has been reported
			continue
		}
		r.Checked++
		if err := s.tolerate(err); err != nil {
			return err
		}
	}
	return nil
}

func (r *Report) damaged(d *DamagedError) {
	if errors.Is(d.Reason, os.ErrNotExist) {
		d = &DamagedError{File: d.File, Page: d.Page, Reason: errors.New("it is not there")}
	}
	r.Damage = append(r.Damage, d)
}
