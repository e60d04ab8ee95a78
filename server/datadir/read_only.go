package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/ballastdb/ballast/internal/vfs"
)

// ReadOnly reports whether a directory is on a read-only file system. It tries to create a file,
// because a file system that has stopped writing after an error may still be mounted for writing.
func ReadOnly(fsys vfs.FS, dir string) bool {
	name := filepath.Join(dir, ".probe.tmp")
	f, err := fsys.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		_ = errors.Join(f.Close(), fsys.Remove(name)) // the next start removes temporary files
	}
	return errors.Is(err, syscall.EROFS)
}
