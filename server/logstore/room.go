package logstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/vfs"
)

// withRoom does a write, and repeats it while the disk has no space and Options.Room allows it.
// After a failed write, both libraries return to the state before it.
func (d *disk) withRoom(do func() error) error {
	err := do()
	for d.room != nil && foundNoSpace(err) {
		if refused := d.room(err); refused != nil {
			return errors.Join(err, refused)
		}
		err = do()
	}
	return err
}

// foundNoSpace reports whether a write failed for lack of space. A failed sync does not count,
// because the contents of the disk are then unknown.
func foundNoSpace(err error) bool {
	var at *fs.PathError
	return errors.As(err, &at) && (at.Op == "write" || at.Op == "open") && vfs.NoSpace(at.Err)
}

// create makes a segment's file. If the disk has no space for the whole segment, create reserves
// none, and each append finds its own. Otherwise raft-wal, which makes the file in the background,
// would stop taking appends.
func (s segmentFiles) create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := s.FS.Create(dir, name, size)
	if !vfs.NoSpace(err) {
		return f, err
	}
	if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if f, err = s.FS.Create(dir, name, 0); err != nil {
		return nil, err
	}
	if own, ok := f.(*walfs.File); ok {
		err = own.Truncate(int64(size)) // a segment has less than 4 GiB
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
