package snapshots

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/vfs"
)

// A manifest has a spare copy, because only the manifest says where pages lie on this disk. No
// other member could tell. The copy is written after the commit, so it may be missing.
const spareSuffix = ".spare"

// maxSplices bounds the attempts to make one good manifest of two damaged copies.
const maxSplices = 256

func spareName(manifest string) string {
	return strings.TrimSuffix(manifest, manifestSuffix) + spareSuffix
}

// fromSpare returns the manifest s.name, whose file has the damaged bytes, or nil if it is lost. If
// the spare copy is damaged too, it joins the beginning of one copy to the end of the other.
func (s *Store) fromSpare(damaged []byte) (*Manifest, error) {
	path := filepath.Join(s.dir, spareName(s.name))
	spare, err := vfs.ReadFile(s.fs, path, maxManifestSize)
	if err != nil && !vfs.IsDamage(err) {
		return nil, readError(path, err)
	}
	joints := []int{0} // and every place where the copies begin to differ
	for at := 1; at < min(len(damaged), len(spare)) && len(joints) < maxSplices; at++ {
		if damaged[at] != spare[at] && damaged[at-1] == spare[at-1] {
			joints = append(joints, at)
		}
	}
	for _, at := range joints {
		for _, copies := range [][2][]byte{{damaged, spare}, {spare, damaged}} {
			if m, err := decodeNamed(slices.Concat(copies[0][:at], copies[1][at:]), s.name); err == nil {
				return m, nil
			}
		}
	}
	return nil, nil
}

// removeManifest removes both copies of a manifest, if they exist.
func (s *Store) removeManifest(name string) error {
	for _, name := range []string{spareName(name), name} {
		if err := s.fs.Remove(filepath.Join(s.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
