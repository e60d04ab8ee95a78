package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/ballastdb/ballast/internal/stopwatch"
)

// WatchReads returns a file system that measures how read-only files are opened and read at an
// offset. Mapped memory is not measured.
func WatchReads(fsys FS, reads *stopwatch.Meter) FS { return watchedFS{fsys, reads} }

type watchedFS struct {
	FS
	reads *stopwatch.Meter
}

// OpenFile implements FS.
func (w watchedFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	if flag != os.O_RDONLY {
		return w.FS.OpenFile(name, flag, perm)
	}
	defer w.reads.Start().Stop(false) // a missing file or descriptor is no fault of the disk
	f, err := w.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return watchedFile{f, w.reads}, nil
}

type watchedFile struct {
	File
	reads *stopwatch.Meter
}

// ReadAt implements File.
func (w watchedFile) ReadAt(b []byte, offset int64) (int, error) {
	read := w.reads.Start()
	n, err := w.File.ReadAt(b, offset)
	read.Stop(err != nil && !errors.Is(err, io.EOF))
	return n, err
}

// unwrap returns the file of the underlying file system, which may have further methods.
func unwrap(f File) File {
	if w, ok := f.(watchedFile); ok {
		return w.File
	}
	return f
}
