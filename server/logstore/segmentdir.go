package logstore

import (
	"errors"
	"io/fs"
	"os"

	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/vfs"
)

// segmentDir is the open directory of a wal. It ignores the path that raft-wal passes, so the log
// can stay open while the directory is renamed.
type segmentDir struct {
	root *os.Root
}

// ListDir implements types.VFS.
func (d segmentDir) ListDir(string) (names []string, _ error) {
	files, err := fs.ReadDir(d.root.FS(), ".")
	for _, file := range files {
		if !file.IsDir() {
			names = append(names, file.Name())
		}
	}
	return names, err
}

// Create implements types.VFS. If the disk has no space for the whole segment, each append finds
// its own. Otherwise raft-wal, which makes the file in the background, would stop taking appends.
func (d segmentDir) Create(_, name string, size uint64) (types.WritableFile, error) {
	f, err := d.root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := vfs.Preallocate(f, int64(size)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	segment := &segmentFile{File: f, dir: d, size: int64(size)}
	segment.readExactly()
	return segment, nil
}

// OpenWriter implements types.VFS.
func (d segmentDir) OpenWriter(_, name string) (types.WritableFile, error) {
	f, err := d.root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &segmentFile{File: f, dir: d, size: info.Size(), left: true, synced: true}, nil // by openBackend
}

// OpenReader implements types.VFS.
func (d segmentDir) OpenReader(_, name string) (types.ReadableFile, error) { return d.root.Open(name) }

// Delete implements types.VFS. It does not sync, because one write may delete all segments. If a
// power cut brings a file back, the next start deletes it again.
func (d segmentDir) Delete(_, name string) error { return d.root.Remove(name) }

func (d segmentDir) sync() error {
	dir, err := d.root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
