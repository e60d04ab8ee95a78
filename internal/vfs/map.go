package vfs

import (
	"io"

	"golang.org/x/sys/unix"
)

// mapper is a file that can be mapped into memory.
type mapper interface {
	mmap(size int64) ([]byte, error)
}

// Map returns the content of a file as memory. The kernel reads it from the disk when it is used.
// Call unmap at the end. If the file system cannot map files, Map reads the whole file. A disk
// error, or a truncated file, causes a fault where the memory is used.
func Map(f File) (b []byte, unmap func() error, err error) {
	size, err := f.Size()
	if err != nil || size == 0 {
		return nil, func() error { return nil }, err
	}
	if m, ok := unwrap(f).(mapper); ok {
		b, err = m.mmap(size)
		return b, func() error { return unix.Munmap(b) }, err
	}
	b = make([]byte, size)
	_, err = io.ReadFull(io.NewSectionReader(f, 0, size), b)
	return b, func() error { return nil }, err
}

func (f osFile) mmap(size int64) ([]byte, error) {
	return unix.Mmap(int(f.Fd()), 0, int(size), unix.PROT_READ, unix.MAP_SHARED)
}
