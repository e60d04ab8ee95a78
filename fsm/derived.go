package fsm

import (
	"errors"
	"os"
	"path/filepath"
)

// derivedDir creates the directory for data derived from the journal. If that fails, everything
// still works, but more slowly.
func derivedDir(c *Config) string {
	dir := filepath.Join(c.Dir, "derived")
	if err := c.FS.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		c.Logger.Warn("cannot create the directory for the journal's indexes, so reads may be slower", "error", err)
	}
	return dir
}
