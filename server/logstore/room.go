package logstore

import (
	"errors"
	"io/fs"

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
	return errors.As(err, &at) && (at.Op == "write" || at.Op == "openat") && vfs.NoSpace(at.Err)
}
