package snapshots

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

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
}

// Check checks a directory that no process has open, and changes nothing. It checks the newest
// manifest, the packs that it names and, if pages is set, every page. It fails only if the
// directory cannot be read at all.
func Check(fsys vfs.FS, dir string, pages bool) (*Report, error) {
	fsys = vfs.ReadOnly(fsys)
	names, err := fsys.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, manifestSuffix) })
	r := &Report{}
	if len(names) == 0 {
		return r, nil
	}
	// names are fixed-width hex, so the last is the newest.
	r.Manifest = filepath.Join(dir, slices.Max(names))
	m, err := readManifestFile(fsys, r.Manifest)
	if err != nil {
		r.damaged(&DamagedError{File: r.Manifest, Reason: err})
		return r, nil
	}
	meta, err := decodeRaftMeta(m.Meta)
	if err != nil {
		r.damaged(&DamagedError{File: r.Manifest, Reason: err})
		return r, nil
	}
	r.Description, r.Meta = m.Describe(), meta.owner
	return r, r.checkPacks(fsys, dir, m, pages)
}

func readManifestFile(fsys vfs.FS, path string) (*Manifest, error) {
	b, err := vfs.ReadFile(fsys, path, maxManifestSize)
	if err != nil {
		return nil, err
	}
	m, err := decode(b)
	if err == nil && manifestName(m) != filepath.Base(path) {
		err = fmt.Errorf("it is that of index %d, term %d", m.Index, m.Term)
	}
	return m, err
}

// checkPacks opens the packs and reads their pages.
func (r *Report) checkPacks(fsys vfs.FS, dir string, m *Manifest, pages bool) (err error) {
	packs := make(packSet, len(m.packs))
	for i, ref := range m.packs {
		path := filepath.Join(dir, packName(ref.number))
		p, opened := openPack(fsys, path, ref, m.format)
		var damaged *DamagedError
		if errors.As(opened, &damaged) {
			r.damaged(damaged)
			packs[i] = &pack{file: missingFile{reason: opened}}
			continue
		}
		if opened != nil {
			return opened
		}
		packs[i] = p
		defer func() { err = errors.Join(err, p.file.Close()) }()
	}
	if !pages {
		return nil
	}
	buf := make([]byte, page.Size)
	for i, ref := range m.pages {
		if packs.lost(ref) {
			continue // the whole pack has been reported
		}
		r.Checked++
		var damaged *DamagedError
		if err := packs.read(m.id(i), ref, buf); errors.As(err, &damaged) {
			r.damaged(damaged)
		} else if err != nil {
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
