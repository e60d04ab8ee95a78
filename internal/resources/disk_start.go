package resources

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/vfs"
)

// StartFileName is the name of a small file beside the reserve. Only a start deletes it: a running
// member can live without free space, but a starting one must write a little.
const StartFileName = "reserve.start"

// startBytes is its size. Most of what a start writes replaces existing data.
const startBytes = 1 << 20

// Started makes the next checks reserve space for the next start, as soon as twice as much is free.
func (k *DiskMonitor) Started() {
	k.checking.Lock()
	defer k.checking.Unlock()
	k.keepsStart = true
}

func (k *DiskMonitor) startPath() string { return filepath.Join(k.cfg.Dir, StartFileName) }

// spend releases the space for a start, and reports whether there was any.
func (k *DiskMonitor) spend() (spent bool, err error) {
	err = k.cfg.FS.Remove(k.startPath())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, errors.Join(err, k.cfg.FS.SyncDir(k.cfg.Dir))
}

// save reserves space for the next start, if there is none yet and enough is free. It tries again
// until it succeeds.
func (k *DiskMonitor) save(free uint64) (err error) {
	if !k.keepsStart || free < 2*startBytes {
		return nil
	}
	f, err := k.cfg.FS.OpenFile(k.startPath(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err = vfs.Allocate(f, startBytes); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close(), k.cfg.FS.SyncDir(k.cfg.Dir)); err == nil {
		k.keepsStart = false // it stays until a start releases it
	}
	return err
}
