// Package vfs is the file system for code that must survive a power cut. There is the real one, and
// one in memory that loses what was not synced.
//
// Such code takes an FS. In production, that is OS. A test uses a Mem: it lets single calls fail
// (Mem.Inject), cuts the power at any call, takes what a disk could contain afterwards (Mem.Crash),
// and opens that again.
package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// FS is what such code needs from a file system. Names are paths, and errors are those of package
// os.
type FS interface {
	// OpenFile opens a file with the flags of package os.
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	// Rename atomically replaces newname with oldname. It is durable only after SyncDir.
	Rename(oldname, newname string) error
	// Remove removes a file or an empty directory. It is durable only after SyncDir.
	Remove(name string) error
	// Mkdir makes a directory. It is durable only after SyncDir of its parent.
	Mkdir(name string, perm fs.FileMode) error
	// ReadDir returns the sorted names in a directory, without LostFound.
	ReadDir(name string) ([]string, error)
	// SyncDir makes all changes of the directory's entries durable: new, renamed and removed names.
	SyncDir(name string) error
}

// File is an open file.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.WriterAt
	io.Closer
	// Sync makes the content durable, but not the name. After an error, the content is unknown:
	// never continue writing.
	Sync() error
	// WriteBack sends the written data in a range to the device and waits for that. This does not
	// make it durable. Sync is still needed, but has less to do. After an error, the content is
	// unknown, as after a failed Sync.
	WriteBack(offset, length int64) error
	// Truncate sets the length.
	Truncate(size int64) error
	// Size returns the length in bytes.
	Size() (int64, error)
}

// LostFound is the directory that mkfs makes at the root of a file system. If a file system is
// mounted as one of our directories, it contains this name, which is not our data.
const LostFound = "lost+found"

// OS is the real file system.
type OS struct{}

type osFile struct{ *os.File }

// Size implements File.
func (f osFile) Size() (int64, error) {
	st, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return st.Size(), nil
}

// OpenFile implements FS.
func (OS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := os.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// Rename implements FS.
func (OS) Rename(oldname, newname string) error { return os.Rename(oldname, newname) }

// Remove implements FS.
func (OS) Remove(name string) error { return os.Remove(name) }

// Mkdir implements FS.
func (OS) Mkdir(name string, perm fs.FileMode) error { return os.Mkdir(name, perm) }

// ReadDir implements FS.
func (OS) ReadDir(name string) ([]string, error) {
	entries, err := os.ReadDir(name)
	if err != nil {
		return nil, err
	}
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		if e.Name() != LostFound {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// SyncDir implements FS.
func (OS) SyncDir(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// ReadFile reads a whole file of at most limit bytes. If the file is longer, it returns an error
// without reading it.
func ReadFile(fsys FS, name string, limit int64) ([]byte, error) {
	f, err := fsys.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, &fs.PathError{Op: "read", Path: name, Err: syscall.EFBIG}
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(f, b); err != nil {
		return nil, &fs.PathError{Op: "read", Path: name, Err: err}
	}
	return b, nil
}

// WriteFile durably replaces the file name with data, or leaves the old content. It writes a
// temporary file beside it, syncs that, renames it, and syncs the directory. The change takes
// effect with the rename. After an error before it, nothing has changed. After an error at or after
// it, the file may have either content.
func WriteFile(fsys FS, name string, data []byte, perm fs.FileMode) error {
	tmp := name + TempSuffix
	f, err := fsys.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, fsys.Remove(tmp))
	}
	if err := fsys.Rename(tmp, name); err != nil {
		return errors.Join(err, fsys.Remove(tmp))
	}
	return fsys.SyncDir(filepath.Dir(name))
}

// TempSuffix ends the names of incomplete files. Any code that opens a directory may remove them.
const TempSuffix = ".tmp"

// allocator is a file that can reserve blocks without writing them.
type allocator interface {
	Allocate(size int64) error
}

// Allocate extends a file to size bytes. The new part is zeros with space reserved on the disk. It
// never shortens a file. If the file system cannot reserve space, it writes the zeros.
func Allocate(f File, size int64) error {
	have, err := f.Size()
	if err != nil || have >= size {
		return err
	}
	if a, ok := f.(allocator); ok {
		if err := a.Allocate(size); !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	zeros := make([]byte, 1<<20)
	for at := have; at < size; at += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(int64(len(zeros)), size-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// Preallocate extends an empty file to size bytes. It reserves the space only if the file system
// can do that and has enough, and otherwise leaves a hole.
func Preallocate(f *os.File, size int64) error {
	if a, ok := File(osFile{f}).(allocator); ok {
		if err := a.Allocate(size); !NoSpace(err) && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	return errors.Join(f.Truncate(0), f.Truncate(size)) // a part may have been reserved
}
