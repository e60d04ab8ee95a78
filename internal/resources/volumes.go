package resources

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// volumeDepth is how deep FindVolumes looks: one level more than a member's own folders have. The
// limit also ends loops of symbolic links.
const volumeDepth = 3

// Volumes maps the folders of a data directory to their volumes. The name of a volume is the first
// of its topmost folders.
type Volumes map[string]string

// Of returns the volume that has a path. The path need not exist yet.
func (v Volumes) Of(path string) string {
	for v[path] == "" && filepath.Dir(path) != path {
		path = filepath.Dir(path)
	}
	return v[path]
}

// names returns each volume once.
func (v Volumes) names() []string { return slices.Compact(slices.Sorted(maps.Values(v))) }

// FindVolumes follows mounts and symbolic links below dir. It leaves out folders that this process
// may not write to, because they cannot hold up a write. After an error, the result is incomplete.
func FindVolumes(dir string) (Volumes, error) {
	found, known, folders := Volumes{dir: dir}, []volume(nil), []string{dir}
	var errs error
	for depth := range volumeDepth + 1 {
		var deeper []string
		for _, folder := range folders {
			v, ok := volumeAt(folder)
			if !ok {
				continue
			}
			if i := slices.IndexFunc(known, v.same); i >= 0 {
				v = known[i]
			} else {
				known = append(known, v)
			}
			found[folder] = v.name
			if depth < volumeDepth {
				below, err := subfolders(folder)
				deeper, errs = append(deeper, below...), errors.Join(errs, err)
			}
		}
		folders = deeper
	}
	return found, errs
}

// volume tells file systems apart.
type volume struct {
	name           string
	device, blocks uint64
}

// same compares sizes too, because a folder with a project quota has its own size on a shared
// device. The comparison is loose, because the size of a ZFS dataset changes all the time.
func (v volume) same(other volume) bool {
	return v.device == other.device && min(v.blocks, other.blocks) >= max(v.blocks, other.blocks)/64*63
}

// volumeAt returns false unless path is a folder that this process may write to.
func volumeAt(path string) (volume, bool) {
	var file unix.Stat_t
	var system unix.Statfs_t
	ok := unix.Stat(path, &file) == nil && file.Mode&unix.S_IFMT == unix.S_IFDIR &&
		unix.Access(path, unix.W_OK) == nil && unix.Statfs(path, &system) == nil
	return volume{path, uint64(file.Dev), system.Blocks}, ok //nolint:unconvert // it is an int32 on macOS
}

// subfolders returns the folders and the symbolic links in dir.
func subfolders(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	for _, e := range entries {
		if e.Type()&(fs.ModeDir|fs.ModeSymlink) != 0 {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}
