package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A directory that holds the data from before a recovery is named keptPrefix and the epoch. It ends
// in keptSuffix while it is being made.
const (
	keptPrefix = "before-recovery-"
	keptSuffix = ".incomplete"
)

// reservePrefix starts the names of files that only reserve disk space (internal/resources). They
// are not copied: a copy would only take more space.
const reservePrefix = "reserve"

// Kept is the directory in which KeepAside saves the data from before the recovery to epoch.
func (d *Dir) Kept(epoch uint64) string {
	return filepath.Join(d.root, fmt.Sprint(keptPrefix, epoch))
}

// KeepAside copies all data durably into Kept(epoch). That directory appears only when it is
// complete. Snapshot files never change, so they are linked. What earlier recoveries saved is not
// copied again, and their unfinished copies are removed.
func (d *Dir) KeepAside(epoch uint64) (err error) {
	unfinished, err := filepath.Glob(filepath.Join(d.root, keptPrefix+"*"+keptSuffix))
	if err != nil {
		return err
	}
	for _, path := range unfinished {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	to := d.Kept(epoch) + keptSuffix
	defer func() {
		if err != nil { // the disk may be full: keep no part of the copy
			err = errors.Join(err, os.RemoveAll(to))
		}
	}()
	if err := durable.Mkdir(to, dirMode); err != nil {
		return err
	}
	entries, err := os.ReadDir(d.root)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !worthCopying(e.Name()) {
			continue
		}
		copyOne := copyFile
		if e.Name() == snapshotName {
			copyOne = linkFile
		}
		if err := copyTree(filepath.Join(d.root, e.Name()), filepath.Join(to, e.Name()), copyOne); err != nil {
			return fmt.Errorf("keep a copy of %s: %w", e.Name(), err)
		}
	}
	if err := durable.SyncDir(to); err != nil {
		return err
	}
	return durable.Rename(to, d.Kept(epoch))
}

// worthCopying reports whether a copy of a data directory needs the file or folder with this name.
func worthCopying(name string) bool {
	return name != vfs.LostFound && name != derivedName && !strings.HasPrefix(name, reservePrefix) && !strings.HasPrefix(name, keptPrefix)
}

// SetEpoch durably makes this the data directory of a recovered cluster. From then on the member
// ignores members of earlier epochs.
func (d *Dir) SetEpoch(epoch uint64) error {
	identity := d.identity
	identity.RecoveryEpoch = epoch
	if err := writeIdentity(d.Layout, identity, d.format); err != nil {
		return err
	}
	d.identity = identity
	return nil
}

// copyTree durably copies a file, or a directory and everything below it.
func copyTree(from, to string, copyOne func(from, to string) error) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		below, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		target := filepath.Join(to, below)
		switch {
		case e.IsDir() && e.Name() == vfs.LostFound:
			return filepath.SkipDir
		case e.IsDir():
			if err := os.Mkdir(target, dirMode); err != nil {
				return err
			}
		case e.Type().IsRegular():
			if err := copyOne(path, target); err != nil {
				return err
			}
		default:
			return fmt.Errorf("%s is neither a file nor a directory", path)
		}
		return durable.SyncDir(filepath.Dir(target))
	})
}

// linkFile is copyFile for files that never change. It copies the file if that directory is on
// another file system.
func linkFile(from, to string) error {
	err := os.Link(from, to)
	if errors.Is(err, syscall.EXDEV) {
		return copyFile(from, to)
	}
	return err
}

func copyFile(from, to string) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fileMode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if _, err := io.Copy(out, in); err != nil {
		return err
	}
	return out.Sync()
}
